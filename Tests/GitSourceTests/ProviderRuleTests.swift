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
}
