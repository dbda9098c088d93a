import GitSource
import RecordModel

/// The commits that the merge of a pull request added to a branch.
///
/// Only the last one is certain. The start is found by the proposed commits, and `ReviewedChange` then
/// proves that the range has the approved change and no other.
struct MergedRange {
  /// The branch's latest commit before the merge.
  let base: CommitID
  let last: CommitID
  let commits: Set<CommitID>

  /// Returns nil for a branch's first commit.
  init?(endingAt last: CommitID, of proposed: [ProviderMerge.Commit], in repository: GitRepository)
    throws
  {
    self.last = last
    let facts: CommitFacts = try repository.facts(of: last)
    guard var base: CommitID = facts.parents.first else { return nil }
    let listed = Set(proposed.map(\.id))
    if listed.contains(last) {
      // A fast-forward starts at the latest parent that the pull request doesn't have.
      let outside: [CommitID] = try proposed.filter { try repository.holds($0.id) }
        .flatMap { try repository.facts(of: $0.id).parents }.filter { !listed.contains($0) }
      self.base = try outside.reduce(outside.first ?? base) {
        try repository.isAncestor($0, of: $1) ? $1 : $0
      }
      commits = listed
      return
    }
    var count: Int = 1
    // A merge commit and a squash are copies of no proposed commit.
    while facts.isCopy(ofOneOf: proposed), count < proposed.count(where: { !$0.isMerge }),
      case let earlier = try repository.facts(of: base), earlier.isCopy(ofOneOf: proposed)
    {
      base = earlier.parents[0]
      count += 1
    }
    self.base = base
    commits = Set(try repository.commits(reachableFrom: last, butNotFrom: base))
  }
}

extension CommitFacts {
  /// Returns true if a rebase may have made this commit from a proposed one. It drops merge commits.
  func isCopy(ofOneOf proposed: [ProviderMerge.Commit]) -> Bool {
    let seconds: Int64? = secondsSince1970(ofTimestamp: author.time)
    return parents.count == 1
      && proposed.contains {
        !$0.isMerge && $0.seconds == seconds && $0.email.lowercased() == author.email.lowercased()
      }
  }
}
