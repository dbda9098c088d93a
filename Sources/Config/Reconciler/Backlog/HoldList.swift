import Compiler
import RecordModel

/// The staged changes of rejected commits, which no later commit may carry.
struct HoldList {
  struct Hold {
    let commit: CommitID
    let rejection: RejectionRecord
    /// The commit that it changed, and the states of both.
    let base: CommitID?
    var before: PublishedState
    var state: PublishedState
    /// The staged keys that the commit changed, sorted.
    let subjects: [MarkSubject]

    /// A signal that failed a rollout would fail the next one too, so any edit of the change may be the fix. An
    /// operator saw harm that no signal showed, so every part of it stays suspect.
    func covers(_ later: PublishedState) -> Bool {
      remaining(in: later).count >= (rejection.isByOperator ? 1 : subjects.count)
    }

    /// Returns the keys in which a later state still has the change.
    func remaining(in later: PublishedState) -> [MarkSubject] {
      subjects.filter { subject in
        if later.agrees(with: state, on: subject) { return true }
        guard case .key(let path) = subject else { return false }
        var values: [ValuePart?] = [before, state, later].map { $0.part(at: path) }
        if rejection.isByOperator, values[0]?.normalized != values[1]?.normalized {
          values = values.map { $0?.normalized }
        }
        let found = Set(ValueEdit(from: values[0], to: values[1]).statuses(in: values[2]))
        return rejection.isByOperator ? found.contains(.present) : found == [.present]
      }
    }
  }

  /// The holds that are in force after the last commit, oldest first.
  var all: [Hold] = []
  /// The last commit that compiled, whether or not it was held.
  private var latest: (commit: CommitID?, state: PublishedState)?

  /// Lifts the holds that an operator has ended with this commit.
  mutating func reach(_ commit: CommitID) {
    all.removeAll { $0.rejection.retriedFrom == commit }
  }

  /// Adds a rejected commit.
  ///
  /// - Parameter base: the last valid commit before it.
  mutating func add(
    _ rejection: RejectionRecord, of commit: CommitID, with state: PublishedState,
    after base: (commit: CommitID?, state: PublishedState), under settings: RolloutSettings
  ) {
    all.removeAll { !$0.covers(state) }
    // A held commit answers only for its own changes. Any other was tried with all that it carries.
    let before: (commit: CommitID?, state: PublishedState) = all.isEmpty ? base : latest ?? base
    let subjects: [MarkSubject] = state.changes(since: before.state).filter {
      settings.stagedFolder(of: $0) != nil
    }
    latest = (commit, state)
    guard !subjects.isEmpty else { return }
    all.append(
      Hold(
        commit: commit, rejection: rejection, base: before.commit, before: before.state,
        state: state,
        subjects: subjects))
  }

  /// Passes a valid commit, and returns the error if it is held.
  mutating func pass(_ commit: CommitID, with state: PublishedState, isWayBack: Bool) -> Diagnostic?
  {
    latest = (commit, state)
    all.removeAll { isWayBack || !$0.covers(state) }
    guard let hold: Hold = all.first else { return nil }
    let subjects: [MarkSubject] = hold.remaining(in: state)
    let key = String(decoding: subjects[0].liveKey, as: UTF8.self)
    return Diagnostic(
      .rolloutHeld, at: SourceSpan(file: Settings.fileName),
      "this commit still contains the change to '\(key)'\(countOfOthers(in: subjects)) from the rejected commit \(hold.commit.short)",
      hint:
        "revert or fix \(hold.commit.short); for a false alarm, run 'configsync rollout retry --reason TEXT'"
    )
  }
}
