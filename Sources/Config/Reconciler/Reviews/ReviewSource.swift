package import Compiler
package import RecordModel

/// A Git provider's knowledge of pull requests and teams.
package protocol ReviewSource: Sendable {
  /// Returns the pull request that was merged into the followed branch, and brought a commit of its
  /// first-parent history; nil if the provider knows none.
  func pullRequest(merging commit: CommitID) async throws -> MergedPullRequest?
  func membership(of account: Account) async throws -> Membership
  /// Forgets which commits had no pull request, so that the provider is asked again.
  func discardAnswers() async
  /// Returns the pause that the provider has asked for with an error; nil if there is none.
  func pause(after error: any Error) -> Duration?
}

package enum Membership: Hashable, Sendable {
  /// The members of a team. A user is its own only member.
  case members(Set<Account>)
  /// The provider doesn't know the name. The text names the cause.
  case unresolved(String)
  /// The token may not ask. The text names the cause.
  case denied(String)

  var problem: String? {
    switch self {
    case .members: nil
    case .unresolved(let cause), .denied(let cause): cause
    }
  }
}

/// An approval that holds for the change of a pull request.
package struct PullRequestApproval: Hashable, Sendable {
  package let account: Account
  /// The trailers of the approved commits. One that was added later, as to a squash's message, wasn't reviewed.
  private let endorsed: Set<Approval>

  package init(by account: Account, endorsing endorsed: Set<Approval> = []) {
    self.account = account
    self.endorsed = endorsed
  }

  /// Returns true if the approval answers for the commit that a trailer names; nil stands for its own pull request.
  package func covers(_ trailer: Approval?) -> Bool { trailer.map(endorsed.contains) ?? true }
}

package struct MergedPullRequest: Hashable, Sendable {
  /// Such as `#12` or, at GitLab, `!12`.
  package let reference: String
  /// The source's latest commits before and after the merge.
  package let base: CommitID
  package let last: CommitID
  /// The commits that the merge added to the branch.
  package let commits: Set<CommitID>
  /// The addresses of the authors of the proposed commits, without those who only updated the branch.
  package var authors: [String] = []
  package var merger: Account?
  package var approvals: [PullRequestApproval] = []
  /// The reason why `approvals` may include one that doesn't hold; nil if there is none.
  package var problem: String?

  package init(_ reference: String, base: CommitID, last: CommitID, commits: Set<CommitID>) {
    self.reference = reference
    self.base = base
    self.last = last
    self.commits = commits
  }
}

/// The way in which a run finds out whether a commit has the reviews that it needs.
package enum Reviews: Sendable {
  /// A prediction, or an operator's override, takes each review for granted.
  case presumed
  /// There is no provider to ask, so no commit that needs a review goes live.
  case unavailable
  case from(ReviewProvider)

  var provider: ReviewProvider? { if case .from(let provider) = self { provider } else { nil } }
}
