import Compiler
import Foundation
package import GitSource
package import Reconciler
package import RecordModel

/// The change of a pull request, which decides whether an approval of one of its heads still holds.
///
/// An approval holds if merging the approved head gives exactly the same files. So updating the branch
/// keeps it, and any other edit ends it, including one that the merger makes.
package struct ReviewedChange: Sendable {
  /// The most commits that are searched for the head of an approval that GitHub has moved.
  private static let movedLimit: Int = 100

  private let repository: GitRepository
  private let mirror: GitMirror?
  private let base: CommitID
  private let result: CommitID

  /// - Parameters:
  ///   - result: the commit that the merge into `base` gave, or would give.
  ///   - mirror: fetches earlier heads; nil for a local repository.
  package init(
    from base: CommitID, to result: CommitID, in repository: GitRepository, mirror: GitMirror?
  ) {
    self.base = base
    self.result = result
    self.repository = repository
    self.mirror = mirror
  }

  /// Returns nil unless the approval holds.
  package func confirm(_ approval: ProviderApproval) async throws -> PullRequestApproval? {
    guard let head: CommitID = try await head(of: approval) else { return nil }
    if try repository.mergeBase(of: base, and: head) == nil { _ = try await mirror?.deepen() }
    // Against another base, the diff has left out some commits of the head.
    if let seen: CommitID = approval.base {
      guard try repository.holds(seen), try repository.isAncestor(seen, of: base) else {
        return nil
      }
    }
    // The author sets the dates by which the head was found, so the listed one has to match as well.
    for commit in Set([head, approval.head]) {
      guard try repository.mergeBase(of: base, and: commit) != nil,
        try repository.mergedTree(of: base, and: commit) == repository.facts(of: result).tree
      else { return nil }
    }
    let trailers: [CommitFacts.Trailer] = try repository.commits(
      reachableFrom: head, butNotFrom: base
    )
    .flatMap { try repository.facts(of: $0).trailers }
    return PullRequestApproval(by: approval.account, endorsing: Set(Approval.all(in: trailers)))
  }

  /// Returns the head at the time of an approval; nil if it can't be fetched.
  private func head(of approval: ProviderApproval) async throws -> CommitID? {
    if try !repository.holds(approval.head) {
      guard try await mirror?.fetch(commit: approval.head) == true else { return nil }
    }
    guard let time: Date = approval.mayHaveMovedSince else { return approval.head }
    // A commit that is newer than the approval can't be the one that was approved.
    let limit: String = timestamp(secondsSince1970: Int64(time.timeIntervalSince1970))
    return try repository.firstParents(from: approval.head, limit: Self.movedLimit).first {
      try !repository.facts(of: $0).isNewer(than: limit)
    }
  }
}
