import Testing

@testable import GitSource

struct InstallationTokenTests {
  private let tokens: InstallationTokens = .init()
  private let scope: InstallationTokens.Scope

  init() throws {
    scope = .init(
      app: GitHubApp(id: "1", keyFile: "key"),
      repository: try StatusAddress(.github, api: "https://api.github.com", repository: "a/b"))
  }

  /// Returns the token at a time at which GitHub issues `next`, or is down if that is nil.
  private func token(at now: Int64, next: String?) async -> String? {
    try? await tokens.token(for: scope, now: now) {
      guard let next else { throw OutgoingError("down") }
      return InstallationToken(next, lifetime: 3600, now: now)
    }
  }

  @Test func aTokenIsRenewedAfterHalfItsLifetime() async {
    #expect(await token(at: 0, next: "a") == "a")
    #expect(await token(at: 1799, next: "b") == "a")
    #expect(await token(at: 1800, next: "b") == "b")
  }

  @Test func aTokenOutlastsFailedRenewalsUntilItExpires() async {
    #expect(await token(at: 0, next: "a") == "a")
    #expect(await token(at: 3599, next: nil) == "a")
    #expect(await token(at: 3600, next: nil) == nil)
  }

  @Test func onlyANewTokenMayStillBeReplicating() async {
    #expect(await token(at: 100, next: "a") == "a")
    #expect(await tokens.isReplicating("a", now: 100))
    #expect(await tokens.isReplicating("a", now: 105))
    #expect(await !tokens.isReplicating("a", now: 106))
    #expect(await !tokens.isReplicating("a", now: 99))
    #expect(await !tokens.isReplicating("another", now: 100))
  }

  @Test func aRefusedTokenIsRenewedAtOnce() async {
    #expect(await token(at: 0, next: "a") == "a")
    await tokens.forget("another")
    #expect(await token(at: 1, next: "b") == "a")
    await tokens.forget("a")
    #expect(await token(at: 2, next: nil) == nil)
    #expect(await token(at: 2, next: "b") == "b")
  }
}
