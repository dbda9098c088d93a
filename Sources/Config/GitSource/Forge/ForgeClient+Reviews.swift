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
  /// The head at that time; nil unless the provider's list of pushes proves it.
  package var originalHead: CommitID?
}

package struct ProviderApprovals: Hashable, Sendable {
  /// Sorted by account.
  package var all: [ProviderApproval] = []
  /// The reviewers whose approvals have ended.
  package var lapsed: [Account: ApprovalLapse] = [:]
  /// True if the provider lists an approval by the pull request's opener, which never counts.
  package var includesOpener: Bool = false
  /// The reason why one of them may have been given for another target branch; nil if there is none.
  package var problem: String?
}

/// The approvals of a pull request.
///
/// Sources: GitHub's "List reviews for a pull request", GitLab's merge request approvals and diff
/// versions, and Gitea's `ListPullReviews`.
extension ForgeClient {
  private struct Review: Decodable {
    enum CodingKeys: String, CodingKey {
      case id, user, state, dismissed
      case commit = "commit_id"
      case time = "submitted_at"
      case lineComments = "comments_count"
    }

    let id: Int64
    let user: ProviderUser?
    let state: String
    let dismissed: Bool?
    let commit: String?
    let time: ProviderTime?
    let lineComments: Int?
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
  ///   - branch: see `ProviderPullRequest.ownBranch`.
  ///   - end: the time of the merge, after which no review counts; nil for an open pull request.
  package func approvals(
    ofPullRequest number: Int, by opener: Account?, from branch: String?, until end: Date? = nil
  ) async throws -> ProviderApprovals {
    var found: ProviderApprovals =
      address.kind == .gitlab
      ? try await approvals(ofMergeRequest: number, until: end ?? .distantFuture)
      : try await reviews(ofPullRequest: number, until: end)
    found.includesOpener = found.all.contains { $0.account == opener }
    found.lapsed = found.lapsed.filter { $0.key != opener }
    found.all = found.all.filter { $0.account != opener }.sorted { $0.account < $1.account }
    guard address.kind == .github, let branch, !found.all.isEmpty else { return found }
    let pushes = try await pushes(to: branch)
    for (index, approval) in found.all.enumerated() {
      found.all[index].originalHead = approval.mayHaveMovedSince.flatMap {
        pushes.head(at: $0, listedAs: approval.head)
      }
    }
    return found
  }

  private func reviews(ofPullRequest number: Int, until end: Date?) async throws
    -> ProviderApprovals
  {
    let reviews: [Review] = try await items(in: "pulls/\(number)/reviews", identifiedBy: \.id)
    var found = ProviderApprovals()
    var latest: [Account: (approval: ProviderApproval, id: Int64, time: Date)] = [:]
    for review in reviews.sorted(by: { $0.id < $1.id }) where Self.verdicts.contains(review.state) {
      guard let account: Account = review.user?.account, let time: Date = review.time?.date,
        time <= end ?? .distantFuture
      else { continue }
      let hadApproved = latest.removeValue(forKey: account) != nil || found.lapsed[account] != nil
      if review.state.contains("CHANGES") {
        found.lapsed[account] = hadApproved ? .changesRequested : nil
      } else if review.state == "DISMISSED" || review.dismissed == true {
        found.lapsed[account] = .dismissed
      } else if let head = CommitID(review.commit ?? "") {
        var approval = ProviderApproval(account: account, head: head)
        if address.kind == .github { approval.mayHaveMovedSince = time }
        (latest[account], found.lapsed[account]) = ((approval, review.id, time), nil)
      } else {
        found.lapsed[account] = .unfetchable
      }
    }
    guard !latest.isEmpty else { return found }
    var history: [ProviderEvent] = []
    do {
      history = try await events(
        ofPullRequest: number, until: end,
        lineComments: reviews.compactMap(\.lineComments).reduce(0, +))
    } catch let refusal as ForgeRefusal where refusal.status == 403 && refusal.isDenial {
      found.problem = eventProblem(refusal)
    }
    let untilMerge = history.filter { $0.time.date <= end ?? .distantFuture }
    for (account, review) in latest {
      if history.contains(where: { $0.changesBase && $0.time.date >= review.time }) {
        found.lapsed[account] = .retargeted
      } else if untilMerge.renewRequest(after: review.id, by: account) {
        found.lapsed[account] = .requestedAgain
      } else {
        found.all.append(review.approval)
      }
    }
    return found
  }

  func eventProblem(_ refusal: ForgeRefusal) -> String {
    "the token can't read the events of pull requests"
      + (address.kind == .gitea ? ", for which it needs the scope read:issue" : "")
      + " (\(refusal))"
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
      guard time.date <= end, let account: Account = entry.user.account else { continue }
      guard let version: Version = versions.filter({ $0.time < time }).max(by: { $0.id < $1.id }),
        let head = CommitID(version.head ?? ""), let base = CommitID(version.base ?? "")
      else {
        found.lapsed[account] = .unfetchable
        continue
      }
      found.all.append(ProviderApproval(account: account, head: head, base: base))
    }
    return found
  }
}
