import ConfigModel
import Foundation

/// A user in an answer of GitHub, GitLab or Gitea.
struct ProviderUser: Decodable, Sendable {
  let id: Int64?
  let login: String?
  let username: String?
  /// At GitLab: `active`, unless the user is blocked or has yet to accept a membership.
  let state: String?

  var account: Account? { (login ?? username).map { Account(named: $0) } }
}

/// A time in an answer, in the format of RFC 3339.
struct ProviderTime: Decodable, Comparable, Hashable, Sendable {
  let date: Date

  init(from decoder: any Decoder) throws {
    date = try Date(decoder.singleValueContainer().decode(String.self), strategy: .iso8601)
  }

  static func < (left: ProviderTime, right: ProviderTime) -> Bool { left.date < right.date }
}

/// A page of a list.
struct ProviderPage<Item: Decodable & Sendable>: Decodable, Sendable {
  private struct Search: Decodable { let data: [Item] }

  let items: [Item]
  var hasNext: Bool = false
  /// The length of the whole list, which Gitea reports for some lists instead of the next page.
  var total: Int?

  /// Gitea wraps the results of a search, and writes null for an empty page or an item that it can't load.
  init(from decoder: any Decoder) throws {
    items =
      try (try? Search(from: decoder))?.data
      ?? decoder.singleValueContainer().decode([Item?]?.self)?.compactMap(\.self) ?? []
  }
}

/// A pull request in an answer. GitHub and Gitea share their names, which GitLab's follow here.
struct ProviderPullRequest: Decodable, Sendable {
  struct End: Decodable {
    struct Repository: Decodable { var id: Int64? }

    var ref: String?
    var sha: String?
    var repo: Repository?
  }

  struct Stack: Decodable { var base: End? }

  enum CodingKeys: String, CodingKey {
    case id, title, number, base, head, user, iid, sha, author, stack
    case updatedAt = "updated_at"
    case mergedAt = "merged_at"
    case mergeCommit = "merge_commit_sha"
    case page = "html_url"
    case merger = "merged_by"
    case targetBranch = "target_branch"
    case sourceBranch = "source_branch"
    case gitLabPage = "web_url"
    case gitLabMerger = "merge_user"
    case squashCommit = "squash_commit_sha"
  }

  var id: Int64?
  var title: String?
  var updatedAt: ProviderTime?
  var mergedAt: ProviderTime?
  var mergeCommit: String?

  var number: Int?
  var base: End?
  var head: End?
  var page: String?
  var user: ProviderUser?
  var merger: ProviderUser?
  var stack: Stack?

  var iid: Int?
  var targetBranch: String?
  var sourceBranch: String?
  var sha: String?
  var gitLabPage: String?
  var author: ProviderUser?
  var gitLabMerger: ProviderUser?
  var squashCommit: String?

  var opener: Account? { (author ?? user)?.account }
  var target: String? { targetBranch ?? base?.ref }
  /// The branch that it merges; nil for a fork's, and at GitLab.
  var ownBranch: String? { head?.repo?.id == base?.repo?.id ? head?.ref : nil }
}
