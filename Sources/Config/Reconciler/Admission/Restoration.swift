import Compiler
import RecordModel

/// The finding that a change only returns keys to recently live values.
struct Restoration {
  /// Nil if the values don't come from undoing whole revisions.
  var undoing: Undoing?
  /// The commits whose values return, if only Git's ancestry says that they were live.
  var assumedCommits: [CommitID] = []

  init() {}

  init(_ undoing: Undoing) {
    self.undoing = undoing
    if undoing.reachesGap, let step = undoing.steps.last { assumedCommits = [step.to.commit] }
  }

  /// Returns true if the change says that it is a rollback. A squash lists all messages of its branch, so a claim
  /// below the title counts only for the revision that it names.
  func confirms(_ claim: RevertClaim) -> Bool { claim.isInTitle || undoing != nil }
}

extension LiveHistory {
  /// Returns nil if the change gives any key a value that was not live recently.
  func restoration(
    completing start: RollbackSearch, claimedBy claim: RevertClaim?, in files: FileHistory
  )
    async throws -> Restoration?
  {
    if let found = try await undoing(
      from: start.liveTree, to: start.desired, claimedBy: claim, in: files)
    {
      return Restoration(found)
    }
    var search = start
    var found = Restoration()
    try await forEachChange(in: files, gap: .unknown) { state in
      state.mayChange(search.pending.contains)
    } visit: { change in
      var next = search
      next.step(over: change.keys)
      if next.pending != search.pending, try await wasLive(before: change, in: files) {
        search = next
        found.assumedCommits += [change.assumedParent].compactMap(\.self)
      }
      return !search.pending.isEmpty
    }
    return search.pending.isEmpty ? found : nil
  }
}

extension FileHistory {
  /// Checks an earlier commit against its parent, without owners; nil for a revert, which may have had any excuse.
  func admission(ofPast commit: CommitID, excusedBy excuse: Excuse? = nil) async throws
    -> Admission?
  {
    let facts = try await source.facts(of: commit)
    guard !facts.claimsRevert else { return nil }
    var earlier: SourceTree?
    if let parent = facts.parents.first { earlier = try await tree(of: LiveFiles(parent)) }
    var history = CommitHistory(of: facts) { [earlier] ago in ago == 1 ? earlier : nil }
    history.authors = nil
    return Admission(
      of: try await source.tree(of: commit), after: history, excusedBy: excuse, cache: cache)
  }
}
