import Compiler
import RecordModel

/// Lists the commits of the branch that the store lacks.
struct BranchReader {
  let inputs: RunInputs
  let store: SourceStore

  /// Returns the commits to apply, oldest first.
  ///
  /// - Throws: `ReconcileError.rewritten`, `ahead` or `lostHead` if the branch lacks the commit
  ///   that the store holds, unless the options accept that.
  func commits() async throws -> [CommitID] {
    guard let head = store.actual.head else { return try await firstCommits() }
    if let mismatch: ReconcileError = store.directoryMismatch {
      // The live commit's settings are in the other directory, so they can't be enforced.
      guard inputs.options.acceptsRewrite, inputs.options.acceptsLostHead, inputs.tip != head else {
        throw mismatch
      }
      return [inputs.tip]
    }
    if let proven: CommitID = store.actual.provenCommit, !inputs.options.acceptsRewrite,
      try await !inputs.source.isAncestor(proven, of: inputs.tip)
    {
      throw ReconcileError.rewritten(head: proven, tip: inputs.tip)
    }
    if let commits = try await inputs.source.commits(after: head, to: inputs.tip) { return commits }
    guard inputs.options.acceptsRewrite else {
      throw try await isAhead(head)
        ? ReconcileError.ahead(head: head, tip: inputs.tip)
        : .rewritten(head: head, tip: inputs.tip)
    }
    guard try await inputs.source.holds(head) || inputs.options.acceptsLostHead else {
      throw ReconcileError.lostHead(head)
    }
    return [inputs.tip]
  }

  /// Commits that are searched from the store's head back to the tip of the branch.
  private static let aheadLimit = 100

  /// Returns true if the store's commit comes after the tip of the branch and was never fetched: it
  /// was applied from a clone and not pushed.
  ///
  /// If it was fetched, it was on the branch, and a rewrite has removed it.
  private func isAhead(_ head: CommitID) async throws -> Bool {
    guard try await !inputs.source.hasFetched(head) else { return false }
    var next: CommitID? = head
    for _ in 0..<Self.aheadLimit {
      guard let commit = next else { return false }
      if commit == inputs.tip { return true }
      // The source lacks these commits, but the store's record of each names its parents.
      next = try await store.reader.record(of: commit)?.facts.parents.first
    }
    return false
  }

  private func firstCommits() async throws -> [CommitID] {
    switch inputs.options.history {
    case .head: return [inputs.tip]
    case .full:
      return try await inputs.source.sinceAdoption(
        inputs.source.firstParents(from: inputs.tip, until: nil).reversed())
    case .since(let revision):
      let first = try await inputs.source.resolve(revision)
      let later = try await inputs.source.firstParents(from: inputs.tip, until: first)
      if first == inputs.tip { return [inputs.tip] }
      guard let oldest = later.last,
        try await inputs.source.facts(of: oldest).parents.first == first
      else { throw ReconcileError.unknownCommit(revision) }
      return [first] + later.reversed()
    }
  }
}

extension ConfigSource {
  /// Drops the commits, given oldest first, before the one that added configsync.yaml. If none has it, all stay.
  func sinceAdoption(_ commits: [CommitID]) async throws -> [CommitID] {
    for index in commits.indices where try await tree(of: commits[index]).hasSettings {
      return Array(commits[index...])
    }
    return commits
  }
}
