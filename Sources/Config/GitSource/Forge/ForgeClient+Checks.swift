package import ConfigModel
package import Foundation

/// An open pull request, as the Git provider lists it.
package struct OpenPullRequest: Hashable, Sendable {
  package var number: Int
  /// The name of the target branch.
  package var base: String
  package var head: CommitID
  /// The reference of `head` in the target repository, which also exists for a fork.
  package var reference: String
  /// The name of the branch that it merges, and the address of its page; nil if the provider doesn't say.
  package var branch: String?
  package var url: String?
  package var title: String?
  package var opener: Account?
  /// The time of its last change, such as a push or a review.
  package var updatedAt: Date?
  /// The target branch of its stack at GitHub, whose required checks apply to it; nil outside a stack.
  package var stackBase: String?
  /// See `ProviderPullRequest.ownBranch`.
  package var ownBranch: String?
}

extension ForgeClient {
  /// Returns the open pull requests, newest first.
  package func openPullRequests() async throws -> [OpenPullRequest] {
    let isGitLab: Bool = address.kind == .gitlab
    let listed: [ProviderPullRequest] = try await items(
      in: isGitLab ? "merge_requests?state=opened" : "pulls?state=open", identifiedBy: \.id)
    return listed.compactMap { item -> OpenPullRequest? in
      guard let number = item.iid ?? item.number, let base = item.target,
        let head = CommitID(item.sha ?? item.head?.sha ?? "")
      else { return nil }
      return OpenPullRequest(
        number: number, base: base, head: head,
        reference: "refs/\(isGitLab ? "merge-requests" : "pull")/\(number)/head",
        branch: item.sourceBranch ?? item.head?.ref, url: item.gitLabPage ?? item.page,
        title: item.title, opener: item.opener, updatedAt: item.updatedAt?.date,
        stackBase: item.stack?.base?.ref, ownBranch: item.ownBranch)
    }.sorted { $0.number > $1.number }
  }
}
