import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

extension RollbackPlanner {
  /// The change in Git that a request means.
  struct Choice {
    /// Nil if the request repeats a rollback that still waits.
    var goal: Rollback.Goal?
    let commit: CommitID
    var wasLive: Bool = false
    var notes: [String] = []
    var restoredRevision: Int64?
    /// The last revision whose changes all are part of the restored state.
    var lastSharedRevision: Int64?
    /// The revisions that are undone as a whole; nil if only a commit of one is.
    var undoneRevisions: ClosedRange<Int64>?
  }

  /// Asks the timeline what the request means. Git's parents decide only for a commit without a
  /// revision of its own.
  func choose(below tip: CommitID) async throws -> Choice {
    switch request.point {
    case .name(let name), .commit(let name):
      let commit: CommitID = try repository.resolve(name)
      try checkIsKnown(commit, below: tip)
      let choice: Choice = try await choose(commit, isHead: ["HEAD", "@"].contains(name))
      guard
        try choice.wasLive || source == nil || request.isForced
          || repository.isAncestor(commit, of: tip)
      else {
        throw OperationError(
          .unknown,
          "\(branchLabel) does not contain commit \(commit.short), which was never live; pick one from 'configsync log'"
        )
      }
      return choice
    case .revision, .time, nil:
      guard let source else {
        throw OperationError(
          .unknown, "the store has no source for this repository; pass its name with --source")
      }
      if request.point == nil { try source.checkIsCaughtUp() }
      let revision: Int64? = try await source.revision(namedBy: request, in: nil)
      let target = try await RollbackTarget(
        of: request, at: revision, in: source.timeline(through: revision), only: cache.only)
      // A mistyped number must not pass for the live state.
      if let revision, target.undone == nil, revision != target.restored.revision,
        try await source.records.entries(at: [revision])[revision]?.correction == nil
      {
        throw RollbackTarget.noCommit(at: revision)
      }
      var choice: Choice = choice(of: target)
      if request.isRestore { choice.restoredRevision = revision }
      try checkIsKnown(choice.commit, below: tip)
      return choice
    }
  }

  private func choose(_ commit: CommitID, isHead: Bool) async throws -> Choice {
    var own = Choice(
      goal: request.isRestore ? .restore(LiveFiles(commit)) : .revert(LiveFiles(commit)),
      commit: commit)
    guard let source else { return own }
    if request.isRestore, !request.isForced, try await rejections()[commit] != nil {
      throw OperationError(
        .refused,
        "nothing was written, because commit \(commit.short) was rejected and never live. Pick one from 'configsync log', or add --force"
      )
    }
    guard let state: SourceTimeline.State = try await firstState(with: commit, of: source) else {
      if isHead, !request.isRestore, try await isRollback(commit) { own.goal = nil }
      return own
    }
    own.wasLive = true
    if state.lostCommits.contains(commit) { return own }
    own.lastSharedRevision = state.commit == commit ? state.revision : state.revision - 1
    let record: CommitRecord? = try await source.records.entries(at: [state.revision])[
      state.revision]?.applied
    let shared: [IncludedCommit] = record?.includes?.filter { $0.fate == nil } ?? []
    // Returning to a commit inside a revision undoes the later ones of that revision too.
    if request.isRestore, shared.contains(where: { $0.facts.commit == commit }) {
      if !request.isForced { try await checkValuesWereLive(of: commit, in: state, of: source) }
      return own
    }
    let reader: TimelineReader = source.timeline(through: state.revision)
    // Before the first record, only Git knows the history.
    guard try await reader.state(age: 1) != nil else { return own }
    let target = try await RollbackTarget(
      of: request, at: state.revision, in: reader, only: cache.only)
    let whole: Choice = choice(of: target)
    if request.isRestore
      || state.commit == commit && (isHead || state.files.isAhead || !state.lostCommits.isEmpty)
    {
      return whole
    }
    guard let parent: CommitID = try repository.facts(of: commit).parents.first,
      LiveFiles(parent) != target.restored.files || state.commit != commit
    else { return whole }
    if try await onlyRestores(
      target.restored.files, undoing: commit, after: parent, in: state.files)
    {
      if try !repository.changes(from: target.restored.files.commit, to: parent).isEmpty
        || state.commit != commit
      {
        own.notes = [
          "revision \(state.revision) also has other commits; 'configsync rollback \(state.revision)' undoes all of it"
        ]
      }
      return own
    }
    if state.commit == commit, shared.allSatisfy({ $0.keys == [] }) { return whole }
    return try await choice(
      taking: own, outOf: state, after: target.restored.files, in: reader, or: whole)
  }

  /// Returns the keys of one commit to their values before its revision, since its parent's were never live.
  private func choice(
    taking part: Choice, outOf state: SourceTimeline.State, after before: LiveFiles,
    in timeline: TimelineReader, or whole: Choice
  ) async throws -> Choice {
    let commit: CommitID = part.commit
    var own: Choice = part
    let without: LiveFiles = state.files.adding(
      LiveFiles.Rollback(emergencyFrom: state.files, to: before, part: commit))
    let isSeparate: Bool =
      try await history.files(undoing: commit, in: state.files, after: before) != nil
    if !isSeparate, try await !onlyBringsBack(without, from: state.files, liveIn: timeline) {
      try await checkSecretsStay(undoing: state, after: before, for: commit)
      var all: Choice = whole
      all.notes = [
        "the change of \(commit.short) can't be kept apart from the other commits of revision \(state.revision), so this undoes all of them"
      ]
      return all
    }
    own.goal = .revert(state.files, previous: without)
    own.notes = [
      "\(commit.short) went live with other commits, so \(isSeparate ? "its keys" : "the definitions that it edited") return to their values before revision \(state.revision)"
    ]
    return own
  }

  /// The most revisions that are searched for the values that a rollback brings back.
  private static let searchedRevisions: Int = 200

  /// Returns true if each key that changes is removed, or gets a value that was live in some earlier revision.
  ///
  /// Another commit of the revision may have removed an override, so that undoing a default can't bring back its value.
  private func onlyBringsBack(
    _ result: LiveFiles, from files: LiveFiles, liveIn timeline: TimelineReader
  ) async throws -> Bool {
    guard let old: KeySpace = try await history.keys(of: files),
      let new: KeySpace = try await history.keys(of: result)
    else { return false }
    var unseen: [KeySpaceDiff.Change] = KeySpaceDiff(from: old, to: new).changes.filter {
      $0.new != nil
    }
    // An older secret may have been replaced because it leaked.
    guard !unseen.contains(where: { $0.new?.secret != nil }) else { return false }
    for age in 1...Self.searchedRevisions where !unseen.isEmpty {
      guard let state: SourceTimeline.State = try await timeline.state(age: age),
        let earlier: KeySpace = try await history.keys(of: state.files)
      else { break }
      unseen.removeAll { earlier[$0.key].hasValue(of: $0.new) }
    }
    return unseen.isEmpty
  }

  /// Refuses to undo a revision in place of one commit if another commit may have rotated a secret in it.
  private func checkSecretsStay(
    undoing state: SourceTimeline.State, after before: LiveFiles, for commit: CommitID
  ) async throws {
    guard let old: KeySpace = try await history.keys(of: before),
      let new: KeySpace = try await history.keys(of: state.files),
      let change = KeySpaceDiff(from: old, to: new).changes.first(where: {
        $0.new.hasSecret(replacing: $0.old)
      })
    else { return }
    throw OperationError(
      .refused,
      "nothing was written, because the change of \(commit.short) can't be kept apart from the other commits of revision \(state.revision), "
        + "which replaced the secret of \(change.key). To undo all of them, name that revision")
  }

  /// Refuses a commit inside a revision if it has a value that was live neither before nor with that revision.
  private func checkValuesWereLive(
    of commit: CommitID, in state: SourceTimeline.State, of source: StoredSource
  ) async throws {
    guard let wanted: KeySpace = try await history.keys(of: LiveFiles(commit)),
      let after: KeySpace = try await history.keys(of: state.files),
      let previous: SourceTimeline.State = try await source.timeline().state(
        at: state.revision - 1),
      let before: KeySpace = try await history.keys(of: previous.files)
    else { return }
    let changed = Set(KeySpaceDiff(from: before, to: wanted).changes.map(\.key))
    let drafts: [ConfigPath] = KeySpaceDiff(from: after, to: wanted).changes.map(\.key).filter(
      changed.contains)
    guard !drafts.isEmpty else { return }
    throw OperationError(
      .refused,
      "nothing was written, because commit \(commit.short) has values that were never live: \(shortList(of: drafts.map(\.text))). "
        + "It is part of revision \(state.revision). Return to the one before it with --to \(previous.revision), or add --force"
    )
  }

  private func choice(of target: RollbackTarget) -> Choice {
    // Before a catch-up, services had its previous commit, and not the values of the backup.
    let restored: LiveFiles =
      target.undone?.lostCommits.last.map { LiveFiles($0) } ?? target.restored.files
    return Choice(
      goal: target.undone.map { .revert($0.files, previous: restored) } ?? .restore(restored),
      commit: (target.undone ?? target.restored).commit, wasLive: true,
      restoredRevision: target.undone == nil ? target.restored.revision : nil,
      lastSharedRevision: target.restored.revision,
      undoneRevisions: target.undone.map { $0.revision...$0.revision }
        ?? (target.restored.revision + 1)...Int64.max)
  }

  /// Returns the state with which a commit went live; nil if it has not.
  private func firstState(with commit: CommitID, of source: StoredSource) async throws
    -> SourceTimeline
    .State?
  {
    let nearest: CommitID =
      request.isRestore ? try DirectoryHistory(of: repository).nearest(to: commit) : commit
    if let revision: Int64 = try await HistoryResolver(
      records: source.records, source: source.status.name, meaning: request.aspect
    ).ownRevision(ofCommit: nearest.text) {
      return try await source.timeline(through: revision).state(age: 0)
    }
    // Records name only those merged commits whose values went live.
    var first: SourceTimeline.State?
    let reader: TimelineReader = source.timeline()
    for age in 0..<SourceTimeline.limit {
      guard let state: SourceTimeline.State = try await reader.state(age: age),
        try repository.isAncestor(nearest, of: state.files.commit)
      else { return first }
      first = state
    }
    return nil
  }

  /// Returns true if undoing one commit of a revision only brings back values from before that revision.
  private func onlyRestores(
    _ before: LiveFiles, undoing commit: CommitID, after parent: CommitID, in files: LiveFiles
  ) async throws -> Bool {
    guard let old: KeySpace = try await history.keys(of: before),
      let new: KeySpace = try await history.keys(of: files),
      let without: KeySpace = try await history.keys(
        of: files.adding(LiveFiles.Rollback(commit: parent, parent: commit)))
    else { return false }
    if files.commit != commit,
      let earlier: KeySpace = try await history.keys(of: LiveFiles(parent)),
      let own: KeySpace = try await history.keys(of: LiveFiles(commit)),
      KeySpaceDiff(from: earlier, to: own).changes.contains(where: {
        $0.new?.secret == nil
          && ValueEdit($0).statuses(in: new.part(at: $0.key)).contains(.conflicting)
      })
    {
      // A plain revert would conflict with a later commit of the revision.
      return false
    }
    let match = RollbackMatch(from: new, to: without) { _ in true }
    // The first parent of a `git pull` may differ only in code.
    let isMerge: Bool = try repository.facts(of: commit).parents.count > 1
    return match.onlyRestores(old) && !(isMerge && match.isComplete)
  }

  /// After a force push, the state to restore may no longer be on the branch.
  private func checkIsKnown(_ commit: CommitID, below tip: CommitID) throws {
    if try request.isRestore ? repository.holds(commit) : repository.isAncestor(commit, of: tip) {
      return
    }
    let fetch: String =
      try repository.shallowCommits().isEmpty
      ? "pull" : "this clone is shallow, so run 'git fetch --unshallow'"
    throw OperationError(
      .unknown,
      "\(branchLabel) does not contain commit \(commit.short); \(fetch), or find the live commit with 'configsync log'"
    )
  }
}
