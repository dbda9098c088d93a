import Compiler
import RecordModel

/// The changes of rejected commits and failed rollouts, which no later commit may carry.
struct HoldList {
  /// The contents of files, by path. A missing file is empty.
  typealias Texts = [String: ValuePart]

  struct Hold {
    let commit: CommitID
    let rejection: RejectionRecord
    /// The commit that it changed, and the states of both.
    let base: CommitID?
    var before: PublishedState
    var state: PublishedState
    /// The held keys that the commit changed, sorted.
    var subjects: [MarkSubject]
    /// The staged ones among them.
    var staged: Set<MarkSubject> = []
    /// The commit's edits that no key shows: those of configsync.yaml, access.yaml and files that don't parse.
    var edits: [String: ValueEdit] = [:]

    /// A signal that failed a rollout would fail the next one too, so any edit of the change may be the fix. An
    /// operator saw harm that no signal showed, so every part of it stays suspect.
    func covers(_ later: PublishedState, _ texts: Texts) -> Bool {
      guard rejection.isByOperator else {
        return !subjects.isEmpty && remaining(in: later).count == subjects.count
      }
      return !remaining(in: later).isEmpty || !remaining(in: texts).isEmpty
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

    /// Returns the paths of the files that still have the change, sorted.
    func remaining(in texts: Texts) -> [String] {
      edits.filter { $1.statuses(in: texts[$0]).contains(.present) }.keys.sorted()
    }
  }

  /// The holds that are in force after the last commit, oldest first.
  var all: [Hold] = []
  /// The last commit that compiled, whether or not it was held.
  private var latest: (commit: CommitID?, state: PublishedState)?

  /// The paths of the files whose text is held.
  var files: Set<String> { Set(all.flatMap(\.edits.keys)) }

  /// Lifts the holds that an operator has ended with this commit.
  mutating func reach(_ commit: CommitID) {
    all.removeAll { $0.rejection.retriedFrom == commit }
  }

  /// Returns the hold of a rejected commit's staged changes, and ends the holds that the commit has fixed.
  ///
  /// - Parameter base: the last valid commit before it.
  mutating func stagedPart(
    of commit: CommitID, _ rejection: RejectionRecord, with state: PublishedState, _ texts: Texts,
    after base: (commit: CommitID?, state: PublishedState), under settings: RolloutSettings
  ) -> Hold {
    all.removeAll { !$0.covers(state, texts) }
    // A held commit answers only for its own changes. Any other was tried with all that it carries.
    let before: (commit: CommitID?, state: PublishedState) = all.isEmpty ? base : latest ?? base
    let subjects: [MarkSubject] = state.changes(since: before.state).filter {
      settings.stagedFolder(of: $0) != nil
    }
    latest = (commit, state)
    return Hold(
      commit: commit, rejection: rejection, base: before.commit, before: before.state, state: state,
      subjects: subjects, staged: Set(subjects))
  }

  /// Adds the hold of a rejected commit, unless it holds nothing.
  ///
  /// - Parameters:
  ///   - staged: the result of `stagedPart`.
  ///   - own: the changes from its parent, if an operator has rejected it.
  mutating func add(staged: Hold?, own: Hold?) {
    guard var hold: Hold = staged ?? own else { return }
    if staged != nil, let own {
      let others: [MarkSubject] = own.subjects.filter { !hold.staged.contains($0) }
      let earlier = others.compactMap(\.key).sorted().map { (key: $0, value: own.before.keys[$0]) }
      hold.before.keys = KeySpace(items: hold.before.keys.items.applying(earlier))
      hold.subjects = (hold.subjects + others).sorted {
        $0.liveKey.lexicographicallyPrecedes($1.liveKey)
      }
      hold.edits = own.edits
    }
    if !hold.subjects.isEmpty || !hold.edits.isEmpty { all.append(hold) }
  }

  /// Passes a valid commit, and returns the error if it is held.
  ///
  /// - Parameter isWayBack: true if its staged keys are as they are live, or as they recently were.
  mutating func pass(
    _ commit: CommitID, with state: PublishedState, _ texts: Texts, isWayBack: Bool
  ) -> Diagnostic? {
    latest = (commit, state)
    for index in all.indices where isWayBack {
      let staged: Set<MarkSubject> = all[index].staged
      all[index].subjects.removeAll(where: staged.contains)
      all[index].staged = []
    }
    all.removeAll { !$0.covers(state, texts) }
    guard let hold: Hold = all.first else { return nil }
    let names: [String] =
      hold.remaining(in: state).map { String(decoding: $0.liveKey, as: UTF8.self) }
      + hold.remaining(in: texts)
    let release: String =
      hold.staged.isEmpty ? "reject --undo \(hold.commit.short)" : "rollout retry"
    return Diagnostic(
      .rolloutHeld, at: SourceSpan(file: Settings.fileName),
      "this commit still contains the change to '\(names[0])'\(countOfOthers(in: names)) from the rejected commit \(hold.commit.short)",
      hint:
        "revert or fix \(hold.commit.short); for a false alarm, run 'configsync \(release) --reason TEXT'"
    )
  }
}
