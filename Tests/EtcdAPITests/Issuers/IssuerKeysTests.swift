import Foundation
import OpenID
import Synchronization
import TestSupport
import Testing

@testable import EtcdAPI

struct IssuerKeysTests {
  private let first: IssuerTestKey = IssuerTestKey(id: "k1")
  private let second: IssuerTestKey = IssuerTestKey(id: "k2")

  @Test func theFirstTokenWithANewKeySucceedsAndRemovedKeysStop() async throws {
    let issuer: FakeIssuer = try FakeIssuer(first)
    let keys: IssuerKeys = try await issuer.keys()
    try await keys.running {
      var previous: IssuerTestKey = first
      #expect(await keys.refusal(of: try first.token()) == nil)
      // The last key reuses the ID of the one before it.
      for next in ["k2", "k3", "k3"].map(IssuerTestKey.init) {
        try issuer.publish([next.jwk()])
        #expect(await keys.refusal(of: try next.token()) == nil)
        #expect(await keys.refusal(of: try previous.token()) != nil)
        previous = next
      }
    }
  }

  @Test func waitingRequestsShareOneFetch() async throws {
    let issuer: FakeIssuer = try FakeIssuer(first)
    let keys: IssuerKeys = try await issuer.keys()
    let tokens: [SignedToken] = try (0..<20).map { try IssuerTestKey(id: "x\($0)").token() }
    await withTaskGroup(of: TokenRefusal.Cause?.self) { group in
      for token in tokens { group.addTask { await keys.refusal(of: token) } }
      while keys.waitingRequests < tokens.count { await Task.yield() }
      await keys.refresh(at: .now)
      for await cause in group { #expect(cause == .unknownKey) }
    }
    // Nothing runs that could serve a waiter, so this returns only because the miss is remembered.
    #expect(await keys.refusal(of: tokens[0]) == .unknownKey)
    #expect(issuer.fetches == 1)
  }

  @Test func aFetchThatTakesTooLongIsNamedAsTheCause() async throws {
    let keys: IssuerKeys = try await FakeIssuer(first).keys(wait: .zero)
    let token: SignedToken = try first.token()
    let refusal = await #expect(throws: TokenRefusal.self) { try await keys.verify(token) }
    #expect(refusal?.description.contains("has not responded in time") == true)
    await keys.refresh(at: .now)
    #expect(await keys.refusal(of: token) == nil)
    #expect(!keys.figures.isFailing)
  }

  @Test func refreshesPeriodicallyAndKeepsKeysThroughFailures() async throws {
    let issuer: FakeIssuer = try FakeIssuer(first, second)
    let keys: IssuerKeys = try await issuer.keys()
    let start: ContinuousClock.Instant = .now
    func refresh(atHour hour: Double) async -> Bool {
      await keys.refresh(at: start + .seconds(hour * 3600))
    }
    #expect(await refresh(atHour: 0))
    #expect(await !refresh(atHour: 0.9))
    try issuer.publish([second.jwk()])
    #expect(await refresh(atHour: 1))
    #expect(keys.figures == .init(keys: 1, isRefused: false, isFailing: false))

    issuer.body.withLock { $0 = nil }
    for hour in [2, 2.5] { #expect(await refresh(atHour: hour)) }
    #expect(keys.figures == .init(keys: 1, isRefused: false, isFailing: true))
    #expect(issuer.logged("connection refused") == 1)

    issuer.body.withLock { $0 = Data("<html>".utf8) }
    #expect(await refresh(atHour: 3))
    #expect(keys.figures == .init(keys: 1, isRefused: true, isFailing: true))
    #expect(issuer.logged("the fetched JWKS is invalid") == 1)
    #expect(await keys.refusal(of: try second.token()) == nil)

    try issuer.publish([])
    #expect(await refresh(atHour: 4))
    #expect(keys.figures == .init(keys: 0, isRefused: true, isFailing: false))
    #expect(issuer.logged("the JWKS is empty") == 1)
  }

  @Test func aRestartDuringAnOutageKeepsTheKeysOfTheSameIssuer() async throws {
    let issuer: FakeIssuer = try FakeIssuer(first)
    await (try issuer.keys()).refresh(at: .now)
    issuer.body.withLock { $0 = nil }
    #expect(await (try issuer.keys()).refusal(of: try first.token()) == nil)
    #expect(try await issuer.keys { $0.url = "https://other.test" }.figures.keys == 0)
    try Data("{".utf8).write(
      to: URL(fileURLWithPath: issuer.folder.path + "/oidc-keys-default.json"))
    #expect(try await issuer.keys().figures.keys == 0)
    #expect(issuer.logged("ignoring the issuer's saved JWKS") == 1)
  }

  @Test func withAFileTheIssuerIsAskedOnlyForAnUnknownKey() async throws {
    let issuer: FakeIssuer = try FakeIssuer(second)
    try issuer.writeFile(FakeIssuer.jwks([first.jwk()]))
    let keys: IssuerKeys = try await issuer.keys { $0.keyFile = issuer.keyFile }
    #expect(await !keys.refresh(at: .now + .seconds(100_000)))
    #expect(await keys.refusal(of: try first.token()) == nil)
    #expect(await keys.refusal(of: try IssuerTestKey(id: "k1").token()) == .signature)
    #expect(issuer.fetches == 0)
    let (old, new) = (try first.token(), try second.token())
    try await keys.running {
      #expect(await keys.refusal(of: new) == nil)
      #expect(await keys.refusal(of: old) == .unknownKey)
    }
    let restarted: IssuerKeys = try await issuer.keys { $0.keyFile = issuer.keyFile }
    #expect(await restarted.refusal(of: try second.token()) == nil, "the file is still stale")

    try issuer.writeFile(FakeIssuer.jwks([]))
    await keys.pollFile()
    #expect(await keys.refusal(of: try second.token()) == .unknownKey)
    #expect(keys.figures.isRefused && issuer.logged("the JWKS is empty") == 1)
  }

  @Test func newKeysCountAndDamagedOnesDoNot() async throws {
    let issuer: FakeIssuer = try FakeIssuer(first, second)
    try issuer.writeFile(FakeIssuer.jwks([first.jwk()]))
    let keys: IssuerKeys = try await issuer.keys {
      $0.keyFile = issuer.keyFile
      $0.keyRefresh = .zero
    }
    try issuer.writeFile(FakeIssuer.jwks([second.jwk()]))
    #expect(await keys.refusal(of: try second.token()) == .unknownKey, "it is not polled yet")
    await keys.pollFile()
    #expect(await keys.refusal(of: try first.token()) == .unknownKey)
    try issuer.writeFile(Data("half a".utf8))
    for _ in 1...2 { await keys.pollFile() }
    #expect(issuer.logged("the new JWKS file is invalid") == 1, "a corrupt file is reported once")
    try FileManager.default.removeItem(atPath: issuer.keyFile)
    await keys.pollFile()
    #expect(issuer.logged("can't read") == 1 && keys.figures.isRefused)
    #expect(await keys.refusal(of: try second.token()) == nil)
    try issuer.writeFile(FakeIssuer.jwks([second.jwk()]))
    await keys.pollFile()
    #expect(!keys.figures.isRefused && issuer.fetches == 0)
  }

  @Test(arguments: [#"{"keys": []}"#, #"{"keys": [{"kty": "oct"}]}"#, "[]"])
  func aFileWithoutKeysStopsTheStart(content: String) async throws {
    let issuer: FakeIssuer = try FakeIssuer()
    try issuer.writeFile(Data(content.utf8))
    await #expect(throws: OpenIDError.self) {
      try await issuer.keys { $0.keyFile = issuer.keyFile }
    }
  }

  @Test func onlySigningKeysVerify() async throws {
    let broken: [String: Any] = second.jwk(["kid": "broken", "x": "AA"])
    for (fields, verdict): ([String: Any], IssuerKeySet.Verdict) in [
      (["use": "sig", "key_ops": ["verify"]], .valid), (["kid": NSNull()], .valid),
      (["use": "enc"], .unknownKey), (["key_ops": ["encrypt"]], .unknownKey),
      (["alg": "ECDH-ES"], .unknownKey),
    ] {
      let set = try await IssuerKeySet(
        parsing: FakeIssuer.jwks([broken, second.jwk(), first.jwk(fields)]))
      #expect(set.verify(try first.token()) == verdict, "\(fields)")
      #expect(set.verify(try second.token(header: ["kid": NSNull()])) == .valid)
    }
  }
}
