package import ConfigModel
package import Foundation

/// An approval that the Git provider lists, and that nothing has withdrawn.
package struct ProviderApproval: Hashable, Sendable {
  package let account: Account
  /// The head of the pull request at the time of the approval, as far as the provider says.
  package let head: CommitID
  /// The merge base of the diff that was approved; nil if the provider doesn't say.
  package var base: CommitID?
  /// The time of the approval, if the provider may have moved `head` to a later commit.
  package var mayHaveMovedSince: Date?
}

package struct ProviderApprovals: Hashable, Sendable {
  /// Sorted by account.
  package var all: [ProviderApproval] = []
  /// The reason why one of them may have been given for another target branch; nil if there is none.
  package var problem: String?
}

/// The approvals of a pull request.
///
/// Sources: GitHub's "List reviews for a pull request" and "List issue events", GitLab's merge request
/// approvals and diff versions, and Gitea's `ListPullReviews` and `ListIssueCommentsAndTimeline`.
extension ForgeClient {
  private struct Review: Decodable {
    enum CodingKeys: String, CodingKey {
      case id, user, state, dismissed
      case commit = "commit_id"
      case time = "submitted_at"
    }

    let id: Int64
    let user: ProviderUser?
    let state: String
    let dismissed: Bool?
    let commit: String?
    let time: ProviderTime?
  }

  private struct Event: Decodable {
    enum CodingKeys: String, CodingKey {
      case id, event, type
      case time = "created_at"
    }

    let id: Int64
    let event: String?
    let type: String?
    let time: ProviderTime
  }

  private struct GitLabApprovals: Decodable {
    struct Entry: Decodable {
      enum CodingKeys: String, CodingKey {
        case user
        case time = "approved_at"
      }

      let user: ProviderUser
      let time: ProviderTime?
    }

    enum CodingKeys: String, CodingKey { case entries = "approved_by" }

    let entries: [Entry]
  }

  private struct Version: Decodable {
    enum CodingKeys: String, CodingKey {
      case id
      case head = "head_commit_sha"
      case base = "base_commit_sha"
      case time = "created_at"
    }

    let id: Int64
    let head: String?
    let base: String?
    let time: ProviderTime
  }

  /// The states that replace a person's earlier review. A comment doesn't.
  private static let verdicts: Set<String> = [
    "APPROVED", "CHANGES_REQUESTED", "REQUEST_CHANGES", "DISMISSED",
  ]

  /// The time after a pull request's listed update in which a review may not update it again. Times are
  /// listed in whole seconds, and GitLab updates a merge request at most once a minute.
  package var updateBlindness: TimeInterval { address.kind == .gitlab ? 70 : 5 }

  /// - Parameters:
  ///   - opener: nobody can approve their own pull request, although GitLab lists that.
  ///   - end: the time of the merge, after which no review counts.
  package func approvals(
    ofPullRequest number: Int, by opener: Account?, until end: Date = .distantFuture
  )
    async throws -> ProviderApprovals
  {
    var found: ProviderApprovals =
      address.kind == .gitlab
      ? try await approvals(ofMergeRequest: number, until: end)
      : try await reviews(ofPullRequest: number, until: end)
    found.all = found.all.filter { $0.account != opener }.sorted { $0.account < $1.account }
    return found
  }

  private func reviews(ofPullRequest number: Int, until end: Date) async throws -> ProviderApprovals
  {
    let reviews: [Review] = try await items(in: "pulls/\(number)/reviews", identifiedBy: \.id)
    var latest: [Account: (approval: ProviderApproval, time: Date)] = [:]
    for review in reviews.sorted(by: { $0.id < $1.id }) where Self.verdicts.contains(review.state) {
      guard let account: Account = review.user?.account, let time: Date = review.time?.date,
        time <= end
      else { continue }
      latest[account] = nil
      guard review.state == "APPROVED", review.dismissed != true,
        let head = CommitID(review.commit ?? "")
      else { continue }
      var approval = ProviderApproval(account: account, head: head)
      if address.kind == .github { approval.mayHaveMovedSince = time }
      latest[account] = (approval, time)
    }
    guard !latest.isEmpty else { return ProviderApprovals() }
    do {
      let start: Date = try await lastRetargeting(ofPullRequest: number)
      return ProviderApprovals(all: latest.values.filter { $0.time > start }.map(\.approval))
    } catch let refusal as ForgeRefusal where refusal.status == 403 && refusal.isDenial {
      return ProviderApprovals(all: latest.values.map(\.approval), problem: eventProblem(refusal))
    }
  }

  func eventProblem(_ refusal: ForgeRefusal) -> String {
    "the token can't read the events of pull requests"
      + (address.kind == .gitea ? ", for which it needs the scope read:issue" : "")
      + " (\(refusal))"
  }

  /// Another target branch gives the same head another diff.
  private func lastRetargeting(ofPullRequest number: Int) async throws -> Date {
    let events: [Event] = try await items(
      in: "issues/\(number)/" + (address.kind == .github ? "events" : "timeline"),
      identifiedBy: \.id)
    return events.filter { $0.event == "base_ref_changed" || $0.type == "change_target_branch" }
      .map(\.time.date).max() ?? .distantPast
  }

  /// GitLab's approvals name no commit, so each belongs to the last version of the diff before it.
  private func approvals(ofMergeRequest number: Int, until end: Date) async throws
    -> ProviderApprovals
  {
    let listed: GitLabApprovals = try await call("GET", "merge_requests/\(number)/approvals")
    guard !listed.entries.isEmpty else { return ProviderApprovals() }
    let versions: [Version] = try await items(
      in: "merge_requests/\(number)/versions", identifiedBy: \.id)
    var found = ProviderApprovals()
    for entry in listed.entries {
      guard let time: ProviderTime = entry.time else {
        found.problem = "GitLab lists the times of approvals only from version 18.4 on"
        continue
      }
      guard time.date <= end, let account: Account = entry.user.account,
        let version: Version = versions.filter({ $0.time < time }).max(by: { $0.id < $1.id }),
        let head = CommitID(version.head ?? ""), let base = CommitID(version.base ?? "")
      else { continue }
      found.all.append(ProviderApproval(account: account, head: head, base: base))
    }
    return found
  }
}
