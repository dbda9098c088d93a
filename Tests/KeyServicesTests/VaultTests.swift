import Foundation
import TestSupport
import Testing

@testable import KeyServices

struct VaultTests {
  private static let address: String = "https://127.0.0.1:1"
  private static let versioned: String = #"{"data":{"data":{"a":"b"},"metadata":{"version":3}}}"#

  private let directory: TemporaryFolder

  init() throws { directory = try TemporaryFolder() }

  private func file(_ text: String) throws -> String {
    let path: String = directory.path + "/token"
    try text.write(toFile: path, atomically: true, encoding: .utf8)
    return path
  }

  private func client(_ settings: [String: String] = [:]) throws -> Vault {
    try Vault(settings, environment: ["VAULT_ADDR": Self.address, "VAULT_TOKEN": "given"])
  }

  private static func login(_ token: String, seconds: Int = 10, uses: Int = 0) -> ServiceResponse {
    ServiceResponse(
      200,
      #"{"auth":{"client_token":"\#(token)","lease_duration":\#(seconds),"renewable":true,"num_uses":\#(uses)}}"#
    )
  }

  private static func mount(_ path: String, type: String = "kv", version: Int) -> ServiceResponse {
    ServiceResponse(
      200, #"{"data":{"path":"\#(path)/","type":"\#(type)","options":{"version":"\#(version)"}}}"#)
  }

  /// Lets the session do what is due, once a second.
  private func maintain(_ vault: Vault, seconds: Int, in services: FakeServices) async {
    for _ in 0..<seconds {
      _ = await vault.session.maintain()
      await vault.session.settle()
      services.advance(by: .seconds(1))
    }
  }

  // MARK: - Settings

  @Test func variablesAreDefaultsForTheirOwnServerOnly() throws {
    let environment: [String: String] = [
      "VAULT_ADDR": Self.address + "/", "VAULT_TOKEN": "given", "VAULT_NAMESPACE": "team",
      "VAULT_CACERT": "ca.pem", "VAULT_MAX_RETRIES": "0",
    ]
    let same: Vault = try Vault(["address": Self.address], environment: environment)
    #expect(same.namespace == "team" && same.authoritiesFile == "ca.pem" && same.retries == 0)
    #expect(same.login == .token("given"))
    #expect(!String(reflecting: same).contains("given"))
    let other: [String: String] = ["address": "https://127.0.0.1:2"]
    #expect(throws: KeyServiceError.self) { try Vault(other, environment: environment) }
    let separate: Vault = try Vault(
      other.merging(["tokenFile": "a"]) { $1 }, environment: environment)
    #expect(separate.namespace == nil && separate.authoritiesFile == nil)
    #expect(try Vault([:], environment: ["VAULT_AGENT_ADDR": Self.address]).login == .token(""))
  }

  @Test(arguments: [
    (["tokenFile": "a", "roleId": "b"], "'tokenFile' and 'roleId' can't be combined"),
    (["secretIdFile": "a"], "'secretIdFile' requires 'roleId' or 'roleIdFile'"),
    (["tokenFile": "a", "authMount": "b"], "'authMount' requires"),
  ])
  func contradictorySettingsAreErrors(settings: [String: String], message: String) {
    let error = #expect(throws: KeyServiceError.self) { try client(settings) }
    #expect(error?.description.contains(message) == true)
  }

  // MARK: - Requests

  @Test func aRedirectIsFollowedOnceWithAllHeaders() async throws {
    try await FakeServices.run { _, number in
      ServiceResponse(number == 1 ? 200 : 307, location: "https://127.0.0.1:2/v1/a")
    } _: { services in
      let vault: Vault = try client(["namespace": "team"])
      #expect(try await vault.request("a", fields: ["b": "c"]).status == 200)
      let second: ServiceRequest = services.requests[1]
      #expect(second.url.port == 2 && second.text == #"{"b":"c"}"#)
      #expect(second.headers["X-Vault-Request"] == "true")
      #expect(second.headers["X-Vault-Namespace"] == "team")
      #expect(second.headers["X-Vault-Token"] == "given")
      let error = await #expect(throws: KeyServiceError.self) { try await vault.request("a") }
      #expect(error?.isTransient == true)
      #expect(services.requests.count == 2 + 2 * (1 + KeyServiceLimits.retries))
    }
  }

  @Test func aRedirectNeverDropsTLS() async throws {
    try await FakeServices.run { _, _ in
      ServiceResponse(307, location: "http://127.0.0.1:2/v1/a")
    } _: { services in
      await #expect(throws: KeyServiceError.self) { try await client().request("a") }
      #expect(services.requests.count == 1)
    }
  }

  @Test(arguments: [(412, 3), (429, 3), (500, 3), (503, 3), (501, 1), (400, 1), (403, 1), (404, 1)])
  func onlyTransientFailuresAreRetried(status: Int, attempts: Int) async throws {
    try await FakeServices.run { _, _ in
      ServiceResponse(status)
    } _: { services in
      let response: ServiceResponse = try await client().request("a")
      #expect(response.isTransient == (attempts > 1))
      #expect(services.requests.count == attempts)
    }
  }

  @Test func retryAfterIsObeyedWithinTheWindow() async throws {
    try await FakeServices.run { _, _ in
      var response: ServiceResponse = ServiceResponse(429)
      response.retryAfter = .seconds(3)
      return response
    } _: { services in
      _ = try await client().request("a")
      #expect(services.requests.count == 2 && services.uptime == .seconds(3))
    }
  }

  // MARK: - Tokens

  @Test func aTokenFromAFileIsRenewedAtHalfItsTTL() async throws {
    try await FakeServices.run { _, _ in
      Self.login("")
    } _: { services in
      let vault: Vault = try client(["tokenFile": file("first\r\n")])
      await maintain(vault, seconds: 12, in: services)
      _ = try file("second")
      await maintain(vault, seconds: 1, in: services)
      #expect(Set(services.paths) == ["auth/token/renew-self"])
      #expect(
        services.requests.map { $0.headers["X-Vault-Token"] }
          == ["first", "first", "first", "second"])
    }
  }

  @Test(arguments: [(400, false), (403, true)])
  func aTokenThatCannotBeRenewedIsStillUsed(status: Int, warns: Bool) async throws {
    try await FakeServices.run { request, _ in
      ServiceResponse(request.url.path().hasSuffix("renew-self") ? status : 200)
    } _: { services in
      let vault: Vault = try client()
      await maintain(vault, seconds: 100, in: services)
      #expect(services.requests.count == 1)
      #expect(await (vault.session.maintain() != nil) == warns)
      #expect(try await vault.request("a").status == 200)
    }
  }

  @Test func aLoginReplacesATokenBeforeItsMaxTTL() async throws {
    try await FakeServices.run { _, number in
      Self.login("token\(number)", seconds: number == 2 ? 6 : 10)
    } _: { services in
      let vault: Vault = try client(["kubernetesRole": "shop", "kubernetesTokenFile": file("old")])
      await maintain(vault, seconds: 11, in: services)
      _ = try file("new")
      await maintain(vault, seconds: 3, in: services)
      let (login, renewal): (String, String) = ("auth/kubernetes/login", "auth/token/renew-self")
      #expect(services.paths == [login, renewal, renewal, login])
      #expect(services.requests[3].text == #"{"jwt":"new","role":"shop"}"#)
      #expect(services.requests[3].headers["X-Vault-Token"] == nil)
      #expect(try await vault.session.token() == "token3")
    }
  }

  @Test func concurrentRequestsShareOneLoginAlsoAfterARevocation() async throws {
    try await FakeServices.run { request, number in
      if request.url.path().hasSuffix("login") { return Self.login("token\(number)") }
      return ServiceResponse(request.headers["X-Vault-Token"] == "token0" ? 403 : 200)
    } _: { services in
      let vault: Vault = try client(["roleId": "a", "authMount": "auth/ci"])
      try await withThrowingTaskGroup(of: Int.self) { group in
        for _ in 0..<20 { group.addTask { try await vault.request("a").status } }
        for try await status in group { #expect(status == 200) }
      }
      #expect(services.paths.count { $0 == "auth/ci/login" } == 2)
    }
  }

  @Test func aDeniedPathCausesEverFewerLogins() async throws {
    try await FakeServices.run { request, number in
      request.url.path().hasSuffix("login")
        ? Self.login("token\(number)", seconds: 86_400) : ServiceResponse(403)
    } _: { services in
      let vault: Vault = try client(["roleId": "a"])
      for _ in 0..<100 {
        #expect(try await vault.request("a").status == 403)
        services.advance(by: .seconds(1))
      }
      // The first login, and those after 0, 10, 30 and 70 seconds.
      #expect(services.paths.count { $0.hasSuffix("login") } == 5)
    }
  }

  @Test func aFailedLoginIsExplainedAndBackedOff() async throws {
    try await FakeServices.run { _, _ in
      ServiceResponse(400, #"{"errors":["invalid role or secret ID canary"]}"#)
    } _: { services in
      let vault: Vault = try client(["roleId": "a", "secretIdFile": file("canary")])
      for _ in 0..<20 {
        let error = await #expect(throws: KeyServiceError.self) { try await vault.request("a") }
        #expect(error?.description.contains("invalid, expired or used up") == true)
        #expect(error?.description.contains("canary") == false)
        services.advance(by: .seconds(1))
      }
      #expect(services.requests.count == 5)
    }
  }

  @Test func aTokenIsNotUsedMoreOftenThanItMayBe() async throws {
    try await FakeServices.run { _, number in
      Self.login("token\(number)", uses: 2)
    } _: { services in
      for _ in 0..<3 { _ = try await client(["roleId": "a"]).request("a") }
      #expect(services.paths == ["auth/approle/login", "a", "a", "auth/approle/login", "a"])
    }
  }

  // MARK: - The KV engine

  @Test(arguments: [
    ("team/kv/db", "team/kv", "/v1/team/kv/data/db"),
    ("kv/data/db", "kv", "/v1/kv/data/db"),
    ("kv/a/data/db", "kv", "/v1/kv/data/a/data/db"),
    ("space/kv/db?version=3", "kv", "/v1/space/kv/data/db?version=3"),
  ])
  func theMountDecidesThePath(reference: String, mount: String, path: String) async throws {
    try await FakeServices.run { _, number in
      number == 0 ? Self.mount(mount, version: 2) : ServiceResponse(200, Self.versioned)
    } _: { services in
      var reader: VaultSecretReader = VaultSecretReader(try client())
      for _ in 0..<2 { #expect(try await reader.secret(at: reference).version == 3) }
      #expect(
        services.requests.dropFirst().map(\.url.absoluteString)
          == [Self.address + path, Self.address + path])
    }
  }

  @Test func fieldsKeepTheirSpelling() async throws {
    let fields: String =
      #"{ "s" : "a\"},\u00e4\\", "d":1.10,"i":12345678901234567890123,"m":{"a":[1,{"b":":"}]},"n":null,"t":true }"#
    try await FakeServices.run { _, number in
      number == 0 ? Self.mount("kv", version: 1) : ServiceResponse(200, #"{"data":\#(fields)}"#)
    } _: { _ in
      var reader: VaultSecretReader = VaultSecretReader(try client())
      let expected: [String: String] = [
        "s": #"a"},ä\"#, "d": "1.10", "i": "12345678901234567890123",
        "m": #"{"a":[1,{"b":":"}]}"#, "t": "true",
      ]
      #expect(try await reader.secret(at: "kv/db").fields == expected)
      await #expect(throws: KeyServiceError.self) { try await reader.secret(at: "kv/db?version=1") }
    }
  }

  @Test func anotherEngineIsNotRead() async throws {
    try await FakeServices.run { _, _ in
      Self.mount("db", type: "database", version: 1)
    } _: { services in
      var reader: VaultSecretReader = VaultSecretReader(try client())
      await #expect(throws: KeyServiceError.self) { try await reader.secret(at: "db/creds/a") }
      #expect(services.requests.count == 1)
    }
  }

  @Test(arguments: [
    ("kv/db", #""lease_duration":60,"lease_id":"","mount_type":"kv""#, true),
    ("kv/db", #""lease_duration":60"#, true),
    ("kv/db", #""lease_duration":60,"lease_id":"a""#, false),
    ("kv/db", #""lease_duration":60,"mount_type":"ldap""#, false),
    ("kv/db", #""lease_duration":0"#, false),
    ("auth/token/lookup-self", #""lease_duration":60"#, false),
  ])
  func withoutTheMountOnlyAKVResponseIsAccepted(path: String, envelope: String, isRead: Bool)
    async throws
  {
    try await FakeServices.run { request, _ in
      request.url.path() == "/v1/" + path
        ? ServiceResponse(200, #"{\#(envelope),"data":{"a":"b"}}"#) : ServiceResponse(403)
    } _: { _ in
      var reader: VaultSecretReader = VaultSecretReader(try client())
      #expect(await (try? reader.secret(at: path))?.fields == (isRead ? ["a": "b"] : nil))
    }
  }
}
