import ConfigModel
import Foundation
import OutboundHTTP

/// An event of a pull request at GitHub or Gitea.
struct ProviderEvent: Decodable, Sendable {
  enum CodingKeys: String, CodingKey {
    case id, event, type, assignee
    case time = "created_at"
    case review = "review_id"
    case isWithdrawn = "removed_assignee"
  }

  /// The events after which the same head has another diff. GitHub has one of its own for the change
  /// that follows the deletion of the target branch.
  private static let baseChanges: Set<String> = [
    "base_ref_changed", "automatic_base_change_succeeded", "base_ref_force_pushed",
    "change_target_branch",
  ]

  let id: Int64
  /// The kind of event at GitHub, and at Gitea.
  let event: String?
  let type: String?
  let time: ProviderTime
  let review: Int64?
  let assignee: ProviderUser?
  let isWithdrawn: Bool?

  var changesBase: Bool { Self.baseChanges.contains(event ?? type ?? "") }
}

extension [ProviderEvent] {
  /// Returns true if the author of a review at Gitea was asked for another one, which ends an approval
  /// there. GitHub keeps the approval, and GitLab deletes it.
  ///
  /// The list of reviews can't tell: it loses the request with the reviewer's next comment, and has each
  /// review at the time of its first draft.
  func renewRequest(after review: Int64, by account: Account) -> Bool {
    let latest = filter {
      $0.type == "review" && $0.review == review
        || $0.type == "review_request" && $0.assignee?.account == account
    }.max { $0.id < $1.id }
    return latest?.type == "review_request" && latest?.isWithdrawn != true
  }
}

/// A push to a branch at GitHub.
struct ProviderPush: Decodable, Sendable {
  let after: String
  let timestamp: ProviderTime
}

extension [ProviderPush] {
  /// Returns the head of the branch at the time of an approval; nil unless the pushes, latest first, prove it.
  ///
  /// - Parameter listed: the commit that the approval has now. If it is missing, the list is not current.
  func head(at time: Date, listedAs listed: CommitID) -> CommitID? {
    // Times have whole seconds, so a push in the same second may have come before or after.
    guard contains(where: { $0.after == listed.text }),
      let push = first(where: { $0.timestamp.date <= time }), push.timestamp.date < time
    else { return nil }
    return CommitID(push.after)
  }
}

/// The things that have happened to a pull request since a review.
///
/// Sources: GitHub's "List issue events" and "List repository activities", and Gitea's
/// `ListIssueCommentsAndTimeline`.
extension ForgeClient {
  /// Limit of the pushes to a branch that are read, which is GitHub's largest page.
  private static let pushLimit: Int = 100

  /// - Parameters:
  ///   - end: the time of the merge; nil for an open pull request.
  ///   - lineComments: the number of comments on lines in its reviews.
  func events(ofPullRequest number: Int, until end: Date?, lineComments: Int) async throws
    -> [ProviderEvent]
  {
    guard address.kind == .gitea else {
      return try await items(in: "issues/\(number)/events", identifiedBy: \.id)
    }
    // Before version 29, Gitea drops comments on lines after it cuts a page, and counts only the rest.
    // So even an empty page may not be the last.
    var events: [Int64: ProviderEvent] = [:]
    var emptyPages = 0
    for index in 1...Self.pageLimit {
      let page: ProviderPage<ProviderEvent> = try await page(index, of: "issues/\(number)/timeline")
      let known = events.count
      for event in page.items { events[event.id] = event }
      if events.count == known { emptyPages += 1 }
      // Drafts are not in `lineComments`, so only the merge proves that nothing before it is missing.
      let isComplete =
        end == nil || events.isEmpty
        ? emptyPages > lineComments / Self.pageSize
        : page.items.contains { $0.type == "merge_pull" }
      if isComplete { return Array(events.values) }
    }
    throw OutgoingError(
      "the end of the timeline of #\(number) is not within \(Self.pageLimit) pages")
  }

  /// Returns the latest pushes to a branch at GitHub, latest first; none if the token can't read them.
  func pushes(to branch: String) async throws -> [ProviderPush] {
    let name = branch.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
    do {
      return try await read("activity?ref=refs/heads/\(name)&per_page=\(Self.pushLimit)") {
        // GitHub documents two forms of the response. One without times proves nothing.
        (try? decode($0)) ?? []
      }
    } catch let refusal as ForgeRefusal where refusal.isUndisclosed {
      return []
    }
  }
}
