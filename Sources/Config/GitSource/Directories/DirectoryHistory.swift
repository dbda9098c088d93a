package import ConfigModel
import HostSystem
import Synchronization

/// The history of a repository as the source in one of its directories sees it.
///
/// A commit that changes only files outside the directory does not exist for the source, as in
/// `git log --first-parent -- DIRECTORY`. An empty commit does, since it may carry a trailer.
/// For the repository root, this is the ordinary history.
package final class DirectoryHistory: Sendable {
  /// Number of remembered results of `nearest`. At the limit, all are forgotten.
  private static let memoryLimit: Int = 4096

  private enum Relevance {
    case own
    /// The commit leaves the directory as its first parent has it, and changes other files.
    case foreign(parent: CommitID)
    /// The commit has no such directory.
    case absent(parent: CommitID?)
  }

  private let repository: GitRepository
  private let nearestCommits: Mutex<[CommitID: CommitID]> = Mutex([:])
  /// The last result of `recentCommits`.
  private let recent: Mutex<[(commit: CommitID, nearest: CommitID)]?> = Mutex(nil)

  package init(of repository: GitRepository) { self.repository = repository }

  /// Returns the first commit along first parents, from `commit` on, that is not skipped. The search
  /// also ends at a commit that lacks the directory, and where a shallow clone ends.
  ///
  /// - Complexity: O(*n*) in the skipped commits that no earlier call has passed.
  package func nearest(to commit: CommitID) throws(GitError) -> CommitID {
    guard !repository.directory.isRoot else { return commit }
    let cut: Set<CommitID> = try repository.shallowCommits()
    var current: CommitID = commit
    while true {
      if let known: CommitID = nearestCommits.withLock({ [current] in $0[current] }),
        try repository.holds(known)
      {
        current = known
        break
      }
      guard case .foreign(let parent) = try relevance(of: current, cut: cut) else { break }
      current = parent
    }
    // A deeper clone may give another result.
    guard !cut.contains(current) else { return current }
    nearestCommits.withLock { [current] known in
      if known.count >= DirectoryHistory.memoryLimit { known = [:] }
      known[commit] = current
    }
    return current
  }

  /// Returns `latest` and its first parents, newest first and at most `limit`, each with the result of `nearest`.
  /// A merged commit that changes only other directories follows its merge, and has that one's result.
  package func recentCommits(from latest: CommitID, limit: Int) throws(GitError) -> [(
    commit: CommitID, nearest: CommitID
  )] {
    if let known = recent.withLock({ $0 }), known.first?.commit == latest { return known }
    let cut: Set<CommitID> = try repository.shallowCommits()
    var found: [(commit: CommitID, nearest: CommitID)] = []
    var next: CommitID? = latest
    var own: CommitID?
    while let current: CommitID = next, found.count < limit {
      let nearest: CommitID = if let own { own } else { try nearest(to: current) }
      // Consecutive skipped commits have the same answer.
      own = nearest == current ? nil : nearest
      found.append((current, nearest))
      let parents: [CommitID] = cut.contains(current) ? [] : try parents(of: current)
      next = parents.first
      guard parents.count > 1 else { continue }
      // A shallow clone may end within the merged branch.
      let merged: [CommitID] =
        (try? repository.commits(reachableFrom: current, butNotFrom: next)) ?? []
      for commit in merged.reversed().prefix(limit - found.count) where commit != current {
        if case .foreign = try relevance(of: commit, cut: cut) { found.append((commit, nearest)) }
      }
    }
    recent.withLock { [found] in $0 = found }
    return found
  }

  /// Returns the facts of a commit, whose first parent is the nearest one that is not skipped.
  package func facts(of commit: CommitID) throws(GitError) -> CommitFacts {
    var facts: CommitFacts = try repository.facts(of: commit)
    guard !repository.directory.isRoot, let parent: CommitID = facts.parents.first,
      try repository.holds(parent)
    else { return facts }
    facts.parents[0] = try nearest(to: parent)
    return facts
  }

  /// Returns the source's commits from `tip` back along first parents, newest first, and at most `limit`.
  ///
  /// - Parameter end: the commit before which the list ends; nil to end where the directory was created.
  /// - Returns: the commits, and true if a shallow clone may lack further ones.
  package func firstParents(from tip: CommitID, until end: CommitID?, limit: Int) throws(GitError)
    -> (commits: [CommitID], isCut: Bool)
  {
    let cut: Set<CommitID> = try repository.shallowCommits()
    var commits: [CommitID] = []
    var next: CommitID? = tip
    while let current: CommitID = next, current != end, commits.count < limit {
      switch try relevance(of: current, cut: cut) {
      case .own:
        commits.append(current)
        next = try parents(of: current).first
      case .foreign(let parent): next = parent
      case .absent(let parent): next = end == nil ? nil : parent
      }
      if cut.contains(current) { return (commits, commits.count < limit) }
    }
    return (commits, false)
  }

  /// Returns the commits reachable from `tip` but not from `end` that may have contributed to the
  /// directory, oldest first. Their signatures vouch for its content, so a doubtful commit is included.
  package func commits(reachableFrom tip: CommitID, butNotFrom end: CommitID?) throws(GitError)
    -> [CommitID]
  {
    guard !repository.directory.isRoot else {
      return try repository.commits(reachableFrom: tip, butNotFrom: end)
    }
    let cut: Set<CommitID> = try repository.shallowCommits()
    // A test of ancestry at each step would take quadratic time in the skipped commits.
    var isOnChain: Bool = false
    if let end, cut.isEmpty, let last = try repository.firstParents(from: tip, until: end).last {
      isOnChain = try parents(of: last).first == end
    }
    var found: [CommitID] = []
    var next: CommitID? = tip
    while let current: CommitID = next, current != end {
      // One step of the branch at a time, as long as the branch contains `end`.
      next = nil
      if let end, !cut.contains(current), let parent: CommitID = try parents(of: current).first {
        let containsEnd: Bool = isOnChain ? true : try repository.isAncestor(end, of: parent)
        if containsEnd { next = parent }
      }
      // Whatever a skipped merge brings in has no effect on the directory.
      if next != nil, current != tip, case .foreign = try relevance(of: current, cut: cut) {
        continue
      }
      var step: [CommitID] = []
      for commit in try repository.commits(reachableFrom: current, butNotFrom: next ?? end) {
        if commit != tip, !cut.contains(commit), try !mayContribute(commit) { continue }
        step.append(commit)
      }
      found = step + found
    }
    return found
  }

  /// Returns true if a commit is empty, or if its directory differs from that of any parent.
  private func mayContribute(_ commit: CommitID) throws(GitError) -> Bool {
    let own: Trees = try trees(of: commit)
    let parents: [CommitID] = try parents(of: commit)
    for parent in parents {
      let other: Trees = try trees(of: parent)
      if other.directory != own.directory || (parent == parents[0] && other.root == own.root) {
        return true
      }
    }
    return parents.isEmpty && own.directory != nil
  }

  private func relevance(of commit: CommitID, cut: Set<CommitID>) throws(GitError) -> Relevance {
    Watchdog.noteProgress()
    let own: Trees = try trees(of: commit)
    let parent: CommitID? = cut.contains(commit) ? nil : try parents(of: commit).first
    guard own.directory != nil else { return .absent(parent: parent) }
    guard let parent else { return .own }
    let other: Trees = try trees(of: parent)
    return other.directory == own.directory && other.root != own.root
      ? .foreign(parent: parent) : .own
  }

  private typealias Trees = (root: String, directory: String?)

  private func trees(of commit: CommitID) throws(GitError) -> Trees {
    try repository.withRepository { [repository] pointer throws(GitError) in
      let root: String = try GitRepository.rootTree(of: commit, in: pointer)
      return (root, try repository.directoryTree(below: root, in: pointer))
    }
  }

  private func parents(of commit: CommitID) throws(GitError) -> [CommitID] {
    try repository.withRepository { pointer throws(GitError) in
      try GitRepository.parents(of: commit, in: pointer)
    }
  }
}
