package import ConfigModel
import Foundation
import OutboundHTTP

/// A client of the pull requests of one repository at GitHub, GitLab or Gitea.
public struct ForgeClient: Sendable {
  /// The number of pages of a list that are read. With a longer list, the call fails.
  static let pageLimit: Int = 100
  /// The items that a page is asked to have. Gitea allows no more by default.
  static let pageSize: Int = 50

  package let address: StatusAddress
  let token: String
  let sender: RequestSender
  private var cache: ResponseCache?

  public init(_ address: StatusAddress, token: String, by sender: RequestSender) {
    (self.address, self.token, self.sender) = (address, token, sender)
  }

  /// Returns a client whose reads are conditional. GitHub doesn't count requests for unchanged data.
  package func caching(in cache: ResponseCache) -> ForgeClient {
    var client = self
    client.cache = cache
    return client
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

  /// Returns that pause, unless the error may only mean that the token can't make this one request.
  package static func pauseOfAllRequests(after error: any Error) -> Duration? {
    (error as? ForgeRefusal)?.isDenial == true ? nil : pause(after: error)
  }

  /// Returns the wanted items from all pages of a list.
  func items<Item: Decodable & Sendable, ID: Hashable>(
    in list: String, identifiedBy id: (Item) -> ID, where isWanted: (Item) -> Bool = { _ in true }
  ) async throws -> [Item] {
    var seen = Set<ID>()
    var wanted: [Item] = []
    for number in 1...ForgeClient.pageLimit {
      let page: ProviderPage<Item> = try await page(number, of: list)
      let new = page.items.filter { seen.insert(id($0)).inserted }
      wanted += new.filter(isWanted)
      // A page may be short: a server can have a smaller limit, or hide items after it cuts the page.
      let mayContinue = page.items.count >= ForgeClient.pageSize || seen.count < page.total ?? 0
      // Gitea repeats all comments on every page.
      guard page.hasNext || mayContinue && !new.isEmpty else { return wanted }
    }
    throw OutgoingError("the list '\(list)' has more than \(ForgeClient.pageLimit) pages")
  }

  func page<Item>(_ number: Int, of list: String) async throws -> ProviderPage<Item> {
    let size = (list.contains("?") ? "&" : "?") + (address.kind == .gitea ? "limit" : "per_page")
    return try await read("\(list)\(size)=\(ForgeClient.pageSize)&page=\(number)") { response in
      var page: ProviderPage<Item> = try decode(response)
      page.hasNext = response.header("Link")?.contains("rel=\"next\"") == true
      page.total = response.header("X-Total-Count").flatMap { Int($0) }
      return page
    }
  }

  func read<Answer: Decodable & Sendable>(_ path: String) async throws -> Answer {
    try await read(path) { try decode($0) }
  }

  /// Sends a GET request, which is conditional if the cache has an earlier response.
  func read<Answer: Sendable>(_ path: String, parse: (OutboundResponse) throws -> Answer)
    async throws -> Answer
  {
    var request = address.request(path, nil, token: token)
    let known = await cache?.response(for: request.url, as: Answer.self)
    if let known { request.headers.append(.init(name: "If-None-Match", value: known.tag)) }
    let response = try await exchange("GET", request)
    if response.status == 304, let known { return known.value }
    let answer = try parse(response)
    if let tag = response.header("ETag") { await cache?.store(answer, tag: tag, for: request.url) }
    return answer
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
