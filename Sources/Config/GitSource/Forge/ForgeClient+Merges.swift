package import ConfigModel
package import Foundation

/// A pull request that the Git provider lists as merged.
package struct ProviderMerge: Sendable {
  /// A commit as it was proposed. A rebase keeps its author and the author's time.
  package struct Commit: Sendable {
    package let id: CommitID
    package let email: String
    package let seconds: Int64
    package let isMerge: Bool
  }

  package let number: Int
  /// Such as `#12` or, at GitLab, `!12`.
  package let reference: String
  /// The commit at which the merge left the branch; nil after a fast-forward at GitLab.
  package let last: CommitID?
  package let opener: Account?
  package let merger: Account?
  package let time: Date
  /// See `ProviderPullRequest.ownBranch`.
  package let ownBranch: String?
}

/// The way from a commit of a branch to its pull request.
///
/// Sources: GitHub's "List pull requests associated with a commit", GitLab's "List merge requests
/// associated with a commit", and Gitea's `GetCommitPullRequest`.
extension ForgeClient {
  private struct ListedCommit: Decodable {
    struct Details: Decodable {
      struct Author: Decodable {
        let email: String
        let date: ProviderTime
      }

      let author: Author
    }

    struct Parent: Decodable {}

    enum CodingKeys: String, CodingKey {
      case sha, commit, id, parents
      case parentIDs = "parent_ids"
      case email = "author_email"
      case date = "authored_date"
    }

    let sha: String?
    let commit: Details?
    let parents: [Parent]?
    let parentIDs: [String]?
    let id: String?
    let email: String?
    let date: ProviderTime?
  }

  /// True if the provider finds a rebased pull request by each of its commits. The others may know only the last.
  package var findsEveryCommit: Bool { address.kind == .github }

  var pullRequests: String { address.kind == .gitlab ? "merge_requests" : "pulls" }

  package func defaultBranch() async throws -> String {
    struct Repository: Decodable {
      enum CodingKeys: String, CodingKey { case branch = "default_branch" }

      let branch: String
    }
    return try await (call("GET", "") as Repository).branch
  }

  /// Returns the pull requests that were merged into a branch, and that the provider associates with a commit.
  package func merges(of commit: CommitID, into branch: () async throws -> String) async throws
    -> [ProviderMerge]
  {
    var merges: [ProviderMerge] = []
    for listed in try await pullRequests(associatedWith: commit) {
      guard let time: Date = listed.mergedAt?.date, let number: Int = listed.iid ?? listed.number,
        try await listed.target == branch()
      else { continue }
      // GitHub's list lacks the merger.
      let item: ProviderPullRequest =
        address.kind == .github ? try await call("GET", "pulls/\(number)") : listed
      merges.append(
        ProviderMerge(
          number: number, reference: (address.kind == .gitlab ? "!" : "#") + String(number),
          last: (item.mergeCommit ?? item.squashCommit).flatMap { CommitID($0) },
          opener: item.opener, merger: (item.gitLabMerger ?? item.merger)?.account, time: time,
          ownBranch: item.ownBranch))
    }
    return merges.sorted { ($0.time, $0.number) < ($1.time, $1.number) }
  }

  package func commits(ofPullRequest number: Int) async throws -> [ProviderMerge.Commit] {
    // Gitea would otherwise compute each commit's changes.
    let query: String = address.kind == .gitea ? "?verification=false&files=false" : ""
    let listed: [ListedCommit] = try await items(
      in: "\(pullRequests)/\(number)/commits" + query, identifiedBy: { $0.sha ?? $0.id })
    return listed.compactMap { item in
      guard let id = CommitID(item.sha ?? item.id ?? ""),
        let time: ProviderTime = item.commit?.author.date ?? item.date
      else { return nil }
      return ProviderMerge.Commit(
        id: id, email: item.commit?.author.email ?? item.email ?? "",
        seconds: Int64(time.date.timeIntervalSince1970),
        isMerge: item.parents?.count ?? item.parentIDs?.count ?? 1 > 1)
    }
  }

  private func pullRequests(associatedWith commit: CommitID) async throws -> [ProviderPullRequest] {
    switch address.kind {
    case .github: return try await items(in: "commits/\(commit)/pulls", identifiedBy: \.id)
    case .gitlab:
      return try await items(in: "repository/commits/\(commit)/merge_requests", identifiedBy: \.id)
    default:
      do {
        return [try await call("GET", "commits/\(commit)/pull")]
      } catch let refusal as ForgeRefusal where refusal.status == 404 && !refusal.isHTML {
        // A repository that the token can't see has the same answer, and this then fails too.
        _ = try await defaultBranch()
        return []
      }
    }
  }
}
