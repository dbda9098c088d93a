import Foundation
import HostSystem
import Testing

@testable import OpenID

final class LoginStoreTests: Sendable {
  private typealias Issuer = ScriptedIssuer
  private let home: String = NSTemporaryDirectory() + "/logins-" + UUID().uuidString
  private let store: LoginStore

  init() throws { store = try #require(LoginStore(environment: ["HOME": home])) }

  deinit { try? FileManager.default.removeItem(atPath: home) }

  private func connection(
    _ endpoints: [String] = ["https://a:1"], certificate: String? = nil, unverified: Bool = false
  ) -> StoredLogin.Connection {
    StoredLogin.Connection(
      endpoints: endpoints, certificateFile: certificate, skipsVerification: unverified)
  }

  /// Stores a login whose token expires at 1,000, and returns its refresher at a time.
  private func refresher(at time: Double, _ issuer: Issuer, refreshToken: String? = "first")
    async throws -> LoginRefresher
  {
    let login: StoredLogin = StoredLogin(
      connection: connection(), cluster: "1", user: "oidc:ines",
      client: StoredLogin.Client(
        issuer: Issuer.url, id: "cli", secretFile: nil, caFile: nil, authMethod: "auto"),
      idToken: Issuer.token(expiry: 1_000), refreshToken: refreshToken)
    try await store.update { $0 = [login] }
    return LoginRefresher(
      store: store, login: login, now: { Date(timeIntervalSince1970: time) },
      makeClient: { _ in issuer.client() })
  }

  @Test func theStoreFollowsXDG() throws {
    func path(_ environment: [String: String]) -> String? {
      LoginStore(environment: environment)?.path
    }
    #expect(path(["XDG_STATE_HOME": "/s", "HOME": "/h"]) == "/s/configsync/logins.json")
    #expect(
      path(["XDG_STATE_HOME": "s", "HOME": "/h"]) == "/h/.local/state/configsync/logins.json")
    #expect(path([:]) == nil && path(["HOME": ""]) == nil && path(["HOME": "."]) == nil)
    #expect(try LoginStore(environment: ["HOME": "/dev/null"])?.read() == [])
  }

  @Test func aLoginCoversOnlyItsOwnConnection() {
    let own: StoredLogin.Connection = connection(["https://a:1", "b:2"], certificate: "/ada.pem")
    #expect(own.covers(connection(["https://A:1/"])))
    #expect(own.covers(connection(["http://b:2", "https://a:1"], certificate: "/ada.pem")))
    for other in [
      connection(["http://a:1"]), connection(["https://a:2"]), connection([]),
      connection(["https://a:1", "https://c:1"]), connection(certificate: "/root.pem"),
      connection(unverified: true),
    ] {
      #expect(!own.covers(other))
    }
  }

  @Test func anExposedCorruptOrLaterFileIsNotUsed() async throws {
    _ = try await refresher(at: 0, Issuer([]))
    #expect(FileStatus(path: store.path)?.mode == 0o600)
    try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: store.path)
    #expect(throws: FileProblem.self) { try self.store.read() }
    for text in ["{", #"{"version": 2, "logins": []}"#] {
      try StagedFile(Array(text.utf8), for: store.path, .ownerOnly).commit()
      await #expect(throws: FileProblem.self) { try await self.store.update { $0 = [] } }
    }
  }

  @Test func aValidTokenNeedsNoIssuer() async throws {
    let issuer: Issuer = Issuer([])
    let token = try await refresher(at: 0, issuer).token(replacing: "an older token")
    #expect(token.text == Issuer.token(expiry: 1_000) && issuer.bodies.isEmpty)
    #expect(token.renewAt == Date(timeIntervalSince1970: 970))
  }

  @Test func concurrentCommandsRefreshOnce() async throws {
    let issuer: Issuer = Issuer([Issuer.success(Issuer.token(), refresh: "second")])
    let refresher: LoginRefresher = try await refresher(at: 990, issuer)
    try await withThrowingTaskGroup(of: String.self) { group in
      for _ in 1...8 { group.addTask { try await refresher.token(replacing: nil).text } }
      // A cancelled request must still store the rotated token.
      group.cancelAll()
      for try await token in group { #expect(token == Issuer.token()) }
    }
    #expect(issuer.bodies.count == 1)
    #expect(try store.read().map(\.refreshToken) == ["second"])
  }

  @Test func aRefreshTokenThatIsNotRotatedIsKept() async throws {
    let refresher: LoginRefresher = try await refresher(
      at: 0, Issuer([Issuer.success(Issuer.token())]))
    #expect(
      try await refresher.token(replacing: Issuer.token(expiry: 1_000)).text == Issuer.token())
    #expect(try store.read().map(\.refreshToken) == ["first"])
  }

  @Test func aFailedRefreshCountsOnceTheClusterRejectsTheToken() async throws {
    let old: String = Issuer.token(expiry: 1_000)
    let outcomes: [(response: (status: Int, body: String), isFinal: Bool, kept: String?)] = [
      ((503, ""), false, "first"), (Issuer.error("invalid_grant"), true, nil),
      (Issuer.success("", refresh: "second"), true, "second"),
      (Issuer.success(Issuer.token(subject: "omar")), true, "first"),
    ]
    for (response, isFinal, kept) in outcomes {
      let refresher: LoginRefresher = try await refresher(at: 2_000, Issuer([response, response]))
      #expect(try await refresher.token(replacing: nil).text == old)
      let failure: LoginRefresher.Failure? = await #expect(throws: LoginRefresher.Failure.self) {
        _ = try await refresher.token(replacing: old)
      }
      if case .expired = failure { #expect(isFinal) } else { #expect(!isFinal) }
      #expect(try store.read().map(\.refreshToken) == [kept])
    }
  }

  @Test func aRunningCommandDoesNotBecomeAnotherUser() async throws {
    let refresher: LoginRefresher = try await refresher(at: 0, Issuer([]), refreshToken: nil)
    try await store.update { $0[0].user = "oidc:omar" }
    await #expect(throws: LoginRefresher.Failure.expired(reason: "it was removed")) {
      _ = try await refresher.token(replacing: nil)
    }
  }
}
