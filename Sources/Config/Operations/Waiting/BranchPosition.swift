package import GitSource
import RecordModel
package import Records

/// The relation of a commit to the branch that a source follows, as the user's clone shows it.
package enum BranchPosition: Equatable, Sendable {
  case merged
  /// Only the clone's own branch of that name has the commit.
  case unpushed(branch: String)
  case unmerged(branch: String)

  /// Returns nil if the clone is of another repository, or doesn't know the branch.
  package init?(of name: String, for source: SourceStatus, in clone: GitRepository?) {
    guard let clone, let commit: CommitID = try? clone.resolve(name),
      let head: CommitID = source.head?.commit,
      (try? clone.holds(head)) == true, let branch: String = source.followedBranch(in: clone)
    else { return nil }
    func has(_ reference: String) -> Bool? {
      try? clone.isAncestor(commit, of: clone.resolve(reference))
    }
    let local: Bool? = has("refs/heads/" + branch)
    let remote: String = source.repository.flatMap(clone.remote(at:)) ?? "origin"
    let isPolled: Bool = clone.isPolled(by: source) || source.repository == nil && !clone.hasRemote
    guard let isMerged: Bool = isPolled ? local : has("refs/remotes/\(remote)/\(branch)") else {
      return nil
    }
    self =
      isMerged ? .merged : local == true ? .unpushed(branch: branch) : .unmerged(branch: branch)
  }

  package var isUnmerged: Bool { if case .unmerged = self { true } else { false } }

  /// The step that the commit still needs, for people; nil if it needs none.
  package var advice: String? {
    switch self {
    case .merged: nil
    case .unpushed(let branch): "the commit is not pushed to \(branch)"
    case .unmerged(let branch):
      "the commit is not merged into \(branch), as of this clone's last fetch. A squash or a rebase gives it another ID"
    }
  }
}

extension GitRepository {
  /// Returns true if a source's reconciler reads this very clone.
  package func isPolled(by source: SourceStatus?) -> Bool {
    guard let followed: String = source?.repository, let workingDirectory else { return false }
    return followed.split(separator: "/") == workingDirectory.split(separator: "/")
  }
}
