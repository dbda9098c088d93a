import Foundation
import Testing

@testable import OpenID

struct OAuthClientTests {
  private typealias Issuer = ScriptedIssuer
  private let secret: SignInSecret = SignInSecret()
  private var success: (status: Int, body: String) {
    Issuer.success(Issuer.token(nonce: secret.nonce))
  }

  private func redeem(
    _ client: OAuthClient, at issuer: Issuer, query more: [String: String] = [:]
  ) async throws {
    let query: [String: String] = ["code": "the-code", "state": secret.state].merging(more) { $1 }
    _ = try await client.redeem(
      { query[$0] }, for: secret, redirectURL: "http://127.0.0.1:1/", discovery: issuer.discovery)
  }

  @Test func aPublicClientSendsOnlyItsID() async throws {
    let issuer: Issuer = Issuer([Issuer.error("invalid_client")])
    await #expect(throws: OAuthRefusal.self) { try await redeem(issuer.client(), at: issuer) }
    #expect(issuer.authorizations == [nil])
    #expect(issuer.bodies[0].hasPrefix("client_id=a%3Ab&code=the-code&code_verifier="))
  }

  @Test func basicCredentialsAreFormEncoded() async throws {
    let issuer: Issuer = Issuer(
      [success], more: #""token_endpoint_auth_methods_supported": ["client_secret_basic"],"#)
    try await redeem(issuer.client(secret: "+%: é"), at: issuer)
    let pair: String = Data("a%3Ab:%2B%25%3A%20%C3%A9".utf8).base64EncodedString()
    #expect(issuer.authorizations == ["Basic \(pair)"])
    #expect(!issuer.bodies[0].contains("client_"))
  }

  @Test func theMethodThatWorksIsRemembered() async throws {
    let issuer: Issuer = Issuer([(403, ""), success, success])
    let client: OAuthClient = issuer.client(secret: "secret")
    for _ in 1...2 { try await redeem(client, at: issuer) }
    #expect(issuer.bodies.map { $0.contains("client_secret=secret") } == [true, false, false])
    #expect(issuer.authorizations.map { $0 != nil } == [false, true, true])
  }

  @Test func aCodeThatTheWrongMethodUsedUpIsWorthARestart() async throws {
    let issuer: Issuer = Issuer([Issuer.error("invalid_client"), Issuer.error("invalid_grant")])
    let client: OAuthClient = issuer.client(secret: "secret")
    let refusal: OAuthRefusal? = await #expect(throws: OAuthRefusal.self) {
      try await redeem(client, at: issuer)
    }
    #expect(refusal?.isWorthRestarting == true && client.authMethod == .basic)
    #expect(refusal?.description.contains("invalid_client with client_secret_post") == true)
  }

  @Test(arguments: [
    ("invalid_grant", 400, "auto", 1), ("server_error", 503, "auto", 1),
    ("invalid_client", 401, "client_secret_post", 1), ("invalid_client", 401, "auto", 2),
  ])
  func otherFailuresChangeNothing(code: String, status: Int, method: String, requests: Int)
    async throws
  {
    let issuer: Issuer = Issuer(Array(repeating: Issuer.error(code, status: status), count: 2))
    let client: OAuthClient = issuer.client(
      secret: "secret", method: try #require(OAuthClient.AuthMethod(rawValue: method)))
    let refusal: OAuthRefusal? = await #expect(throws: OAuthRefusal.self) {
      try await redeem(client, at: issuer)
    }
    #expect(refusal?.isWorthRestarting == false && client.authMethod.rawValue == method)
    #expect(issuer.bodies.count == requests)
  }

  @Test func aRefusalQuotesNoSecret() async throws {
    let body: String = #"{"error": "invalid_grant", "error_description": "the-code s%2Bcret\n"}"#
    let issuer: Issuer = Issuer([(200, body)])
    let refusal: OAuthRefusal? = await #expect(throws: OAuthRefusal.self) {
      try await redeem(issuer.client(secret: "s+cret"), at: issuer)
    }
    #expect(refusal?.description == "the issuer responded invalid_grant (*** *** )")
  }

  @Test(arguments: [["state": "other"], ["iss": "https://other.example"], ["error": "denied"]])
  func aForeignOrFailedResponseSendsNoCode(_ query: [String: String]) async {
    let issuer: Issuer = Issuer([success])
    await #expect(throws: (any Error).self) {
      try await redeem(issuer.client(), at: issuer, query: query)
    }
    #expect(issuer.bodies.isEmpty)
  }

  @Test func theIDTokenMustBelongToTheSignIn() async {
    for token in [
      Issuer.token(nonce: "other"), Issuer.token(nonce: secret.nonce, issuer: "https://b"), "", "x",
    ] {
      let issuer: Issuer = Issuer([Issuer.success(token)])
      await #expect(throws: OpenIDError.self) { try await redeem(issuer.client(), at: issuer) }
    }
  }

  @Test func optionalScopesNeedTheIssuersSupport() throws {
    let plain: Discovery = try Issuer([]).discovery
    let rich: Discovery = try Issuer(
      [], more: #""scopes_supported": ["groups", "offline_access"],"#
    ).discovery
    let standard: [String] = ["openid", "email", "profile"]
    #expect(plain.loginScopes(requested: [], ofCluster: [], usesGroups: true) == standard)
    #expect(rich.scopes(configured: [], usesGroups: false) == standard)
    #expect(rich.scopes(configured: [], usesGroups: true) == standard + ["groups"])
    #expect(
      rich.loginScopes(requested: [], ofCluster: ["a"], usesGroups: true)
        == ["openid", "a", "offline_access"])
    #expect(
      rich.loginScopes(requested: ["b"], ofCluster: ["a"], usesGroups: true) == ["openid", "b"])
  }

  private static let device: (status: Int, body: String) = (
    200,
    #"{"device_code": "device", "user_code": "AB", "verification_url": "https://b/", "#
      + #""interval": "2", "expires_in": 20}"#
  )

  @Test func theDeviceFlowPollsAsSlowlyAsAsked() async throws {
    let issuer: Issuer = Issuer([
      Self.device, Issuer.error("authorization_pending", status: 428), (502, ""),
      Issuer.error("slow_down", status: 403), Issuer.success(Issuer.token(), refresh: "r"),
    ])
    let client: OAuthClient = issuer.client()
    let pending: DeviceAuthorization = try await client.authorizeDevice(
      scopes: ["openid"], discovery: issuer.discovery)
    var pauses: [Duration] = []
    let result = try await client.awaitApproval(of: pending, discovery: issuer.discovery) {
      pauses.append($0)
    }
    #expect(pauses == [2, 2, 2, 7].map { (seconds: Int) in Duration.seconds(seconds) })
    #expect(result.refreshToken == "r" && pending.verificationURL == "https://b/")
    #expect(issuer.bodies[0].contains("code_challenge="))
    #expect(issuer.bodies[1].contains("code_verifier="))
  }

  @Test(arguments: [("access_denied", 1), ("authorization_pending", 10)])
  func theDeviceFlowEnds(code: String, polls: Int) async throws {
    let issuer: Issuer = Issuer([Self.device] + Array(repeating: Issuer.error(code), count: 20))
    let client: OAuthClient = issuer.client()
    let pending: DeviceAuthorization = try await client.authorizeDevice(
      scopes: [], discovery: issuer.discovery)
    await #expect(throws: (any Error).self) {
      _ = try await client.awaitApproval(of: pending, discovery: issuer.discovery) { _ in }
    }
    #expect(issuer.bodies.count == 1 + polls)
  }
}
