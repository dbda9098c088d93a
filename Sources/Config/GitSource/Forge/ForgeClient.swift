package import ConfigModel
import Foundation
import OutboundHTTP

/// A client of the pull requests of one repository at GitHub, GitLab or Gitea.
public struct ForgeClient: Sendable {
  /// The number of pages of a list that are read. With a longer list, the call fails.
  private static let pageLimit: Int = 100
  /// The items that a page is asked to have. Gitea allows no more by default.
  private static let pageSize: Int = 50

  package let address: StatusAddress
  let token: String
  let sender: RequestSender

  public init(_ address: StatusAddress, token: String, by sender: RequestSender) {
    (self.address, self.token, self.sender) = (address, token, sender)
  }

  /// Opens a pull request, and asks some users and teams for a review.
  ///
  /// - Returns: the address of its page, and the reason if the review could not be requested.
  package func openPullRequest(
    from branch: String, into base: String, title: String, text: String, reviewers: [Account] = []
  ) async throws -> (url: String, problem: String?) {
    let (path, body) =
      address.kind == .gitlab
      ? (
        "merge_requests",
        ["source_branch": branch, "target_branch": base, "title": title, "description": text]
      )
      : ("pulls", ["head": branch, "base": base, "title": title, "body": text])
    let opened: ProviderPullRequest = try await call("POST", path, body)
    guard let url = opened.gitLabPage ?? opened.page else {
      throw OutgoingError("the Git provider's response has no pull request URL")
    }
    do {
      try await requestReview(of: opened, from: reviewers)
      return (url, nil)
    } catch {
      return (url, "can't request the review: \(error)")
    }
  }

  /// Returns the pause that the provider has asked for with an error; nil if there is none.
  package static func pause(after error: any Error) -> Duration? {
    (error as? ForgeRefusal)?.retryAfter
  }

  /// A page of a list, with the tag that makes the next request for it conditional.
  struct Page<Item: Decodable & Sendable>: Sendable {
    var items: [Item]
    var hasNext: Bool
    var tag: String?
  }

  /// Returns the wanted items from all pages of a list.
  ///
  /// - Parameters:
  ///   - known: pages of an earlier call, by number. GitHub doesn't count requests for unchanged ones.
  ///   - remember: receives each page and its number.
  func items<Item, ID: Hashable>(
    in list: String, identifiedBy id: (Item) -> ID,
    where isWanted: (Item) -> Bool = { _ in true }, known: [Int: Page<Item>] = [:],
    remember: (Int, Page<Item>) -> Void = { _, _ in }
  ) async throws -> [Item] {
    let size: Int = ForgeClient.pageSize
    let query: String =
      (list.contains("?") ? "&" : "?") + (address.kind == .gitea ? "limit" : "per_page")
    var seen: Set<ID> = []
    var wanted: [Item] = []
    for number in 1...ForgeClient.pageLimit {
      let page: Page<Item> = try await page(
        at: "\(list)\(query)=\(size)&page=\(number)", known: known[number])
      remember(number, page)
      let new: [Item] = page.items.filter { seen.insert(id($0)).inserted }
      wanted += new.filter(isWanted)
      // A server may have a smaller page size. Gitea repeats all comments on every page.
      if page.items.count < size && !page.hasNext || new.isEmpty { return wanted }
    }
    throw OutgoingError("the list '\(list)' has more than \(ForgeClient.pageLimit) pages")
  }

  private func page<Item>(at path: String, known: Page<Item>?) async throws -> Page<Item> {
    var request: OutgoingRequest = address.request(path, nil, token: token)
    if let tag: String = known?.tag {
      request.headers.append(.init(name: "If-None-Match", value: tag))
    }
    let response: OutboundResponse = try await exchange("GET", request)
    if response.status == 304, let known { return known }
    return Page(
      items: try decode(response),
      hasNext: response.header("Link")?.contains("rel=\"next\"") == true,
      tag: response.header("ETag"))
  }

  func call<Answer: Decodable>(
    _ method: String, _ path: String, _ body: [String: String]? = nil
  ) async throws -> Answer {
    try decode(try await exchange(method, address.request(path, body, token: token)))
  }

  func exchange(_ method: String, _ request: OutgoingRequest) async throws -> OutboundResponse {
    try await sender.exchange(method, request, with: address)
  }

  func decode<Answer: Decodable>(_ response: OutboundResponse) throws -> Answer {
    do { return try JSONDecoder().decode(Answer.self, from: response.body) } catch {
      throw OutgoingError(
        "the response from \(address.api) doesn't match the \(address.kind.rawValue) API. "
          + "Check \(address.settings)")
    }
  }
}
