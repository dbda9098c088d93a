package import ConfigModel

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
}

extension ForgeClient {
  struct Listed: Decodable {
    struct End: Decodable {
      var ref: String?
      var sha: String?
    }

    enum CodingKeys: String, CodingKey {
      case id, number, base, head, iid, sha, title
      case targetBranch = "target_branch"
      case sourceBranch = "source_branch"
      case page = "html_url"
      case gitLabPage = "web_url"
    }

    var id: Int64
    var title: String?
    // GitHub and Gitea:
    var number: Int?
    var base: End?
    var head: End?
    var page: String?
    // GitLab:
    var iid: Int?
    var targetBranch: String?
    var sourceBranch: String?
    var gitLabPage: String?
    var sha: String?
  }

  /// Returns the open pull requests, newest first.
  package func openPullRequests() async throws -> [OpenPullRequest] {
    var pages: [Int: Page<Listed>] = [:]
    return try await openPullRequests(updating: &pages)
  }

  func openPullRequests(updating pages: inout [Int: Page<Listed>]) async throws -> [OpenPullRequest]
  {
    let isGitLab: Bool = address.kind == .gitlab
    let listed: [Listed] = try await items(
      in: isGitLab ? "merge_requests?state=opened" : "pulls?state=open", identifiedBy: \.id,
      known: pages, remember: { pages[$0] = $1 })
    return listed.compactMap { item -> OpenPullRequest? in
      guard let number = item.iid ?? item.number, let base = item.targetBranch ?? item.base?.ref,
        let head = CommitID(item.sha ?? item.head?.sha ?? "")
      else { return nil }
      return OpenPullRequest(
        number: number, base: base, head: head,
        reference: "refs/\(isGitLab ? "merge-requests" : "pull")/\(number)/head",
        branch: item.sourceBranch ?? item.head?.ref, url: item.gitLabPage ?? item.page,
        title: item.title)
    }.sorted { $0.number > $1.number }
  }
}
