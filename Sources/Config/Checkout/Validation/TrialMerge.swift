import Compiler
package import GitSource
import Reconciler
package import RecordModel

/// A pull request, and the commit that stands for its merge.
package struct TrialMerge: Sendable {
  let source: GitConfigSource
  /// The merge commit, or the pull request's head if that directly follows the target.
  let result: CommitID
  let head: CommitID
  /// The latest commit of the branch to merge into.
  let target: CommitID
  let request: PullRequestFacts
  /// False if the result is a real commit, whose merger and method are settled.
  let isOpen: Bool

  package init(
    source: GitConfigSource, result: CommitID, head: CommitID, target: CommitID,
    request: PullRequestFacts, isOpen: Bool = true
  ) {
    self.source = source
    self.result = result
    self.head = head
    self.target = target
    self.request = request
    self.isOpen = isOpen
  }

  var repository: GitRepository { source.repository }

  /// Returns the pull request's commits, oldest first.
  func commits() throws -> [CommitFacts] {
    try repository.commits(reachableFrom: head, butNotFrom: target).map(repository.facts)
  }

  /// The commits that the pull request's trailers approve. A shallow clone may lack some of its commits.
  var approvals: [Approval] { Approval.all(in: ((try? commits()) ?? []).flatMap(\.trailers)) }

  /// Returns true if the source's history skips the merge, because it only changes other directories.
  func isSkipped() async throws -> Bool {
    try await source.resolve(result.text) == source.resolve(target.text)
  }

  /// Returns true if the pull request changes no input of the source, and none of its messages addresses configsync.
  func leavesSourceAlone(cache: CompileCache) throws -> Bool {
    // A shallow clone may lack some of the commits.
    guard let commits: [CommitFacts] = try? commits() + [repository.facts(of: result)],
      !commits.contains(where: \.addressesReconciler)
    else { return false }
    let old: SourceTree = try repository.tree(of: target)
    let new: SourceTree = try repository.tree(of: result)
    let changed: [String] = new.changes(since: old).map(\.path)
    guard old.enclosure?.attributes.map(\.objectID) == new.enclosure?.attributes.map(\.objectID)
    else {
      return false
    }
    return changed.isEmpty
      || [new, old].allSatisfy {
        !changed.contains(where: SourceInputs(of: $0, cache: cache).contains)
      }
  }
}

extension CommitFacts {
  fileprivate var addressesReconciler: Bool {
    claimsRevert
      || (trailers + consentsInTitle).contains { $0.key.lowercased().hasPrefix("configsync-") }
  }
}
