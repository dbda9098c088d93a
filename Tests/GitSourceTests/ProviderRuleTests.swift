import ConfigModel
import Foundation
import OutboundHTTP
import TestSupport
import Testing

@testable import GitSource

/// Tests of the rate limits and the rules for statuses that Git providers document.
@Suite(.onSeparateThreads) struct ProviderRuleTests {
  @Test func sourcesShareConditionalListingsAndPauses() async throws {
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    let forge = try FakeForge(scratch: scratch.path)
    func client(_ name: String) throws -> ForgeClient {
      try ForgeClient(
        StatusAddress(.github, api: forge.url, repository: "a/" + name), token: "t",
        by: RequestSender(deadline: .seconds(240)))
    }
    let list = PullRequestList()
    let start: ContinuousClock.Instant = .now
    for _ in 0..<10 { _ = try await list.listing(after: start, from: client("listed")) }
    #expect(
      try await list.listing(after: .now, from: client("listed")).requests.map(\.number) == [7])
    #expect(try forge.requests().map { $0.headers["if-none-match"] } == [nil, "\"one\""])
    await #expect(throws: ForgeRefusal.self) {
      try await list.listing(after: .now, from: client("exhausted"))
    }
    await #expect(throws: OutgoingError.self) {
      try await list.listing(after: .now, from: client("listed"))
    }
    #expect(try forge.requests().count == 3)
  }

  /// The manners of paging are in forge.py.
  @Test func listsAreReadToTheirEnd() async throws {
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    let forge = try FakeForge(scratch: scratch.path)
    defer { withExtendedLifetime(forge) {} }
    let reader = try client(of: forge)
    for manner in ["null", "holes", "small", "hidden", "repeated", "search"] {
      let users: [ProviderUser] = try await reader.items(in: "paged/" + manner, identifiedBy: \.id)
      #expect(users.map(\.id) == (0..<50).map { Int64($0) }, "\(manner)")
    }
  }

  @Test func repeatedChecksOfATeamAreConditional() async throws {
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    let forge = try FakeForge(scratch: scratch.path)
    let reader = try client(of: forge).caching(in: ResponseCache())
    for _ in 0..<2 { _ = try await reader.members(of: Account(named: "a/listed")) }
    #expect(try forge.requests().map { $0.headers["if-none-match"] } == [nil, "\"one\""])
  }

  @Test func aRefusedReviewerDoesNotKeepOthersFromBeingAsked() async throws {
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    let forge = try FakeForge(scratch: scratch.path)
    let request = try JSONDecoder().decode(
      ProviderPullRequest.self, from: Data(#"{"number": 1}"#.utf8))
    await #expect(throws: ForgeRefusal.self) {
      try await client(of: forge, repository: "a/no").requestReview(
        of: request, from: [Account(named: "a/team"), Account(named: "ada")])
    }
    #expect(
      try forge.requests().map(\.body) == [
        #"{"team_reviewers":["team"]}"#, #"{"reviewers":["ada"]}"#,
      ])
  }

  /// The approval is at second 10, and GitHub lists it with the commit `b`.
  @Test(arguments: [
    ("b20 a05", "a"), ("c30 b05 a01", "b"), ("b10 a05", nil), ("a05", nil), ("b20", nil),
  ])
  func onlyPushesAroundAnApprovalProveItsHead(pushes: String, head: String?) throws {
    func commit(_ digit: some StringProtocol) -> String {
      String(repeating: String(digit), count: 40)
    }
    let objects = pushes.split(separator: " ").map {
      #"{"after": "\#(commit($0.prefix(1)))", "timestamp": "1970-01-01T00:00:\#($0.suffix(2))Z"}"#
    }
    let list = try JSONDecoder().decode(
      [ProviderPush].self, from: Data("[\(objects.joined(separator: ","))]".utf8))
    let listed = try #require(CommitID(commit("b")))
    #expect(
      list.head(at: Date(timeIntervalSince1970: 10), listedAs: listed)?.text
        == head.map { commit($0) })
  }

  @Test(arguments: [("120", 120), ("Thu, 01 Jan 1970 00:10:00 GMT", 500), ("999999", 3600)])
  func retryAfterIsSecondsOrADate(header: String, seconds: Int) {
    let response = OutboundResponse(status: 429, headers: [("Retry-After", header)])
    #expect(RetryDelay.requested(by: response, of: .gitea, now: 100) == .seconds(seconds))
  }

  @Test func descriptionsFollowEachProvider() throws {
    func body(_ kind: ForgeKind, _ description: String) throws -> String {
      let request: OutgoingRequest = try StatusAddress(
        kind, api: "https://git.example", repository: "a/b"
      ).request(
        CommitStatus(.pending, context: "c", description: description),
        of: #require(CommitID(String(repeating: "a", count: 40))), token: "t")
      return String(decoding: request.body, as: UTF8.self)
    }
    #expect(try body(.github, "é 🎁").contains("é \u{fffd}"))
    #expect(try body(.gitlab, "step 1") == body(.gitlab, "step 2"))
  }

  private func client(of forge: FakeForge, repository: String = "a/b") throws -> ForgeClient {
    try ForgeClient(
      StatusAddress(.github, api: forge.url, repository: repository), token: "t",
      by: RequestSender(deadline: .seconds(240)))
  }
}
