import Compiler
import RecordModel

/// The staged changes of rejected commits, which no later commit may carry.
struct HoldList {
  struct Hold {
    var commit: CommitID
    var rejection: RejectionRecord
    var change: SuspectChange
    /// The staged keys that the commit changed, sorted; never empty.
    var subjects: [MarkSubject]

    var state: PublishedState { change.after }

    /// A signal that failed a rollout would fail the next one too, so any change may be the fix. An
    /// operator saw harm that no signal showed, so every value stays suspect.
    func covers(_ later: PublishedState) -> Bool {
      remaining(in: later).count >= (rejection.isByOperator ? 1 : subjects.count)
    }

    func remaining(in later: PublishedState) -> [MarkSubject] {
      subjects.filter {
        rejection.isByOperator
          ? change.isCarried(by: later, in: $0) : later.agrees(with: state, on: $0)
      }
    }
  }

  /// The holds that are in force after the last commit, oldest first.
  var all: [Hold] = []
  /// The state of the last commit that compiled, whether or not it was held.
  private var latest: PublishedState?

  /// Lifts the holds that an operator has ended with this commit.
  mutating func reach(_ commit: CommitID) {
    all.removeAll { $0.rejection.retriedFrom == commit }
  }

  /// Adds a rejected commit.
  ///
  /// - Parameter base: the state of the last valid commit before it.
  mutating func add(
    _ rejection: RejectionRecord, of commit: CommitID, with state: PublishedState,
    after base: PublishedState, under settings: RolloutSettings
  ) {
    all.removeAll { !$0.covers(state) }
    // A held commit answers only for its own changes. Any other was tried with all that it carries.
    let before: PublishedState = all.isEmpty ? base : latest ?? base
    let subjects: [MarkSubject] = state.changes(since: before).filter {
      settings.stagedFolder(of: $0) != nil
    }
    latest = state
    guard !subjects.isEmpty else { return }
    all.append(
      Hold(
        commit: commit, rejection: rejection, change: SuspectChange(before: before, after: state),
        subjects: subjects))
  }

  /// Passes a valid commit, and returns the error if it is held.
  mutating func pass(_ state: PublishedState, isWayBack: Bool) -> Diagnostic? {
    latest = state
    all.removeAll { isWayBack || !$0.covers(state) }
    guard let hold: Hold = all.first else { return nil }
    let subjects: [MarkSubject] = hold.remaining(in: state)
    let key: String = String(decoding: subjects[0].liveKey, as: UTF8.self)
    let more: String = subjects.count > 1 ? " (and \(subjects.count - 1) more)" : ""
    return Diagnostic(
      .rolloutHeld, at: SourceSpan(file: Settings.fileName),
      "this commit still contains the change to '\(key)'\(more) from the rejected commit \(hold.commit.short)",
      hint:
        "revert or fix \(hold.commit.short); for a false alarm, run 'configsync rollout retry --reason TEXT'"
    )
  }
}
