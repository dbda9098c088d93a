import Compiler
import RecordModel

extension SourceRun {
  /// Returns the commits to apply, oldest first.
  ///
  /// - Throws: `ReconcileError.rewritten`, `ahead` or `lostHead` if the branch lacks the commit
  ///   that the store holds, unless the options accept that.
  func commits() async throws -> [CommitID] {
    guard let head = actual.head else { return try await firstCommits() }
    if let mismatch: ReconcileError = directoryMismatch {
      // The live commit's settings are in the other directory, so they can't be enforced.
      guard options.acceptsRewrite, options.acceptsLostHead, tip != head else { throw mismatch }
      return [tip]
    }
    if let proven: CommitID = actual.provenCommit, !options.acceptsRewrite,
      try await !source.isAncestor(proven, of: tip)
    {
      throw ReconcileError.rewritten(head: proven, tip: tip)
    }
    if let commits = try await source.commits(after: head, to: tip) { return commits }
    guard options.acceptsRewrite else {
      throw try await isAhead(head)
        ? ReconcileError.ahead(head: head, tip: tip) : .rewritten(head: head, tip: tip)
    }
    guard try await source.holds(head) || options.acceptsLostHead else {
      throw ReconcileError.lostHead(head)
    }
    return [tip]
  }

  /// The error if the live commit was read from another directory than this run reads; otherwise nil.
  var directoryMismatch: ReconcileError? {
    guard let record: CommitRecord = actual.headRecord, record.directory != source.directory
    else { return nil }
    return .otherDirectory(source: actual.source, live: record.directory, given: source.directory)
  }

  /// Commits that are searched from the store's head back to the tip of the branch.
  private static let aheadLimit = 100

  /// Returns true if the store's commit comes after the tip of the branch and was never fetched: it
  /// was applied from a clone and not pushed.
  ///
  /// If it was fetched, it was on the branch, and a rewrite has removed it.
  private func isAhead(_ head: CommitID) async throws -> Bool {
    guard try await !source.hasFetched(head) else { return false }
    var next: CommitID? = head
    for _ in 0..<SourceRun.aheadLimit {
      guard let commit = next else { return false }
      if commit == tip { return true }
      // The source lacks these commits, but the store's record of each names its parents.
      next = try await reader.record(of: commit)?.facts.parents.first
    }
    return false
  }

  /// Returns the tip, or the commits from the last one that the rules accept. An empty store may replace one that has
  /// refused a change, which an unrelated commit must not publish.
  private func commitsSinceLastAccepted() async throws -> [CommitID] {
    let tree: SourceTree = try await source.tree(of: tip)
    guard !options.lacksHistory, let settings: Settings = readSettings(tree),
      settings.hasOwners || settings.looksBack && compileValues(tree, cache: cache).keySpace != nil
    else { return [tip] }
    var oldest: CommitID = tip
    for _ in 0..<CommitJudge.historySearch {
      guard let parent: CommitID = try await source.facts(of: oldest).parents.first,
        try await source.holds(parent)
      else { break }
      oldest = parent
    }
    guard
      let live: CommitID = try await CommitReview(of: source, cache: cache, cut: [oldest])
        .liveCommit(at: tip), live != tip,
      let later: [CommitID] = try await source.commits(after: live, to: tip)
    else { return [tip] }
    return [live] + later
  }

  private func firstCommits() async throws -> [CommitID] {
    switch options.history {
    case .head: return try await commitsSinceLastAccepted()
    case .full: return try await source.firstParents(from: tip, until: nil).reversed()
    case .since(let revision):
      let first = try await source.resolve(revision)
      let later = try await source.firstParents(from: tip, until: first)
      if first == tip { return [tip] }
      guard let oldest = later.last, try await source.facts(of: oldest).parents.first == first
      else { throw ReconcileError.unknownCommit(revision) }
      return [first] + later.reversed()
    }
  }
}
