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

  /// Returns the approval if it holds for this change, or else the reason.
  package func confirm(_ approval: ProviderApproval) async throws -> Result<
    PullRequestApproval, ApprovalLapse
  > {
    guard try await fetch(approval.head) else { return .failure(.unfetchable) }
    // Against another base, the diff has left out some commits of the head.
    if let seen: CommitID = approval.base {
      guard try repository.holds(seen), try repository.isAncestor(seen, of: base) else {
        return .failure(.retargeted)
      }
    }
    guard try isMerged(approval.head) else { return .failure(.edited) }
    guard let head = try approval.originalHead ?? datedHead(of: approval) else {
      return .failure(.moved)
    }
    if head != approval.head {
      guard try await fetch(head) else { return .failure(.unfetchable) }
      guard try isMerged(head) else {
        return .failure(approval.originalHead == nil ? .moved : .edited)
      }
    }
    let trailers: [CommitFacts.Trailer] = try repository.commits(
      reachableFrom: head, butNotFrom: base
    )
    .flatMap { try repository.facts(of: $0).trailers }
    return .success(
      PullRequestApproval(by: approval.account, endorsing: Set(Approval.all(in: trailers))))
  }

  /// Returns true if an approver needs write access, because `owners` names them or can't be read.
  package func requiresWriteAccess(of approver: Account) throws -> Bool {
    readSettings(try repository.tree(of: base))?.accounts.contains(approver) ?? true
  }

  /// Fetches a head with its history back to `base`. Returns false if the provider no longer has it.
  private func fetch(_ head: CommitID) async throws -> Bool {
    if try !repository.holds(head) {
      guard try await mirror?.fetch(commit: head) == true else { return false }
    }
    if try repository.mergeBase(of: base, and: head) == nil { _ = try await mirror?.deepen() }
    return true
  }

  /// Returns true if merging a head gives exactly the files of this change.
  private func isMerged(_ head: CommitID) throws -> Bool {
    try repository.mergeBase(of: base, and: head) != nil
      && repository.mergedTree(of: base, and: head) == repository.facts(of: result).tree
  }

  /// Returns the listed head without the commits that are newer than the approval; nil if none is left.
  ///
  /// Authors set the dates, so this only adds a head that must match, and never replaces the listed one.
  private func datedHead(of approval: ProviderApproval) throws -> CommitID? {
    guard let time: Date = approval.mayHaveMovedSince else { return approval.head }
    let limit: String = timestamp(secondsSince1970: Int64(time.timeIntervalSince1970))
    return try repository.firstParents(from: approval.head, limit: Self.movedLimit).first {
      try !repository.facts(of: $0).isNewer(than: limit)
    }
  }
}
