import ConfigSyncClient
import Crypto
import Foundation
import OpenID
import TestSupport
import Testing

@testable import Server

/// Tests of users whom an OpenID Connect issuer names.
struct IssuerTokenTests {
  private static let issuer = "https://login.example.com"
  private let folder: TemporaryFolder
  private let key = P256.Signing.PrivateKey()

  init() throws { folder = try TemporaryFolder() }

  private static func encoded(_ bytes: some DataProtocol) -> String {
    Data(bytes).base64EncodedString().replacing("+", with: "-").replacing("/", with: "_")
      .replacing("=", with: "")
  }

  private func writeKeys(_ key: P256.Signing.PrivateKey, _ name: String) throws -> String {
    let point = key.publicKey.rawRepresentation
    let (x, y) = (Self.encoded(point.prefix(32)), Self.encoded(point.suffix(32)))
    let set = """
      {"keys": [
        {"kty": "oct", "k": "c2VjcmV0", "alg": "HS256", "kid": "shared"},
        {"kty": "EC", "crv": "P-256", "use": "sig", "kid": "\(name)", "x": "\(x)", "y": "\(y)"}
      ]}
      """
    let path = folder.path + "/jwks.json"
    try Data(set.utf8).write(to: URL(fileURLWithPath: path))
    return path
  }

  /// Writes a token to a file.
  private func token(
    _ changes: [String: Any] = [:], signedBy other: P256.Signing.PrivateKey? = nil,
    header: String = #"{"alg":"ES256","kid":"k1"}"#, signature made: ((Data) -> Data)? = nil
  ) throws -> ClientCredentials {
    var claims: [String: Any] = [
      "iss": Self.issuer, "aud": ["configsync", "more"], "sub": "ada",
      "exp": Date().timeIntervalSince1970 + 600,
    ]
    claims.merge(changes) { $1 }
    let body = try JSONSerialization.data(withJSONObject: claims)
    let text = Self.encoded(Data(header.utf8)) + "." + Self.encoded(body)
    let signature =
      try made?(Data(text.utf8)) ?? (other ?? key).signature(for: Data(text.utf8)).rawRepresentation
    let path = folder.path + "/\(UUID().uuidString)"
    try Data((text + "." + Self.encoded(signature) + "\n").utf8).write(
      to: URL(fileURLWithPath: path))
    return ClientCredentials(tokenFile: path)
  }

  @Test func aTokenOfTheIssuerNamesItsUser() async throws {
    var fixture = try ClusterFixture(count: 1)
    var setting: IssuerSetting = IssuerSetting()
    setting.url = Self.issuer
    setting.clientID = "configsync"
    setting.keyFile = try writeKeys(key, "k1")
    setting.keyRefresh = .zero
    fixture.members[0].issuers = [setting]
    let refused: [(String, ClientCredentials)] = [
      ("for somebody else", try token(["aud": "other"])),
      ("without an audience", try token(["aud": []])),
      ("expired", try token(["exp": 1_000_000_000])),
      ("without an end", try token(["exp": "never"])),
      ("of another issuer", try token(["iss": "https://evil.example.com"])),
      ("of an unknown user", try token(["sub": "eve"])),
      // The prefix keeps the issuer from naming the administrator.
      ("of root", try token(["sub": "root"])), ("without a name", try token(["sub": 7])),
      ("signed by another key", try token(signedBy: P256.Signing.PrivateKey())),
      ("not signed", try token(header: #"{"alg":"none"}"#) { _ in Data() }),
      (
        "signed by a shared secret",
        try token(header: #"{"alg":"HS256","kid":"shared"}"#, signature: shared)
      ),
    ]
    let good = try token()
    try await fixture.run { cluster in
      let endpoints = cluster.fixture.endpoints
      try await withConfigClient(endpoints: endpoints, timeout: .patience) { client in
        for name in ["root", "oidc:ada"] { try await client.addUser(name, password: "secret") }
        for name in ["root", "oidc:ada"] { try await client.giveRole("root", to: name) }
        _ = try await client.put([1], [2])
        try await client.setAuth(enabled: true)
      }
      func canRead(_ credentials: ClientCredentials) async throws -> Bool {
        do {
          return try await withConfigClient(
            endpoints: endpoints, credentials: credentials, timeout: .patience
          ) { try await $0.range(.key([1])).items.count == 1 }
        } catch let error as ClientError where error.kind == .refused {
          return false
        }
      }
      #expect(try await canRead(good))
      for (what, credentials) in refused { #expect(try await !canRead(credentials), "\(what)") }
      let root = ClientCredentials(user: "root", password: "secret")
      #expect(try await canRead(root), "passwords go on to work")
    }
  }

  @Test func theMembersOwnTokensAreRefusedWithTheirCause() async throws {
    var fixture = try ClusterFixture(count: 1)
    let secret: String = folder.path + "/secret"
    let bytes: Data = Data(repeating: UInt8(ascii: "s"), count: 32)
    try bytes.write(to: URL(fileURLWithPath: secret))
    fixture.members[0].authToken = "jwt,sign-method=HS256,priv-key=\(secret)"
    func own(_ claims: [String: Any]) throws -> ClientCredentials {
      let usual: [String: Any] = ["username": "root", "revision": 1]
      return try token(usual.merging(claims) { $1 }, header: #"{"alg":"HS256"}"#) {
        Data(HMAC<SHA256>.authenticationCode(for: $0, using: SymmetricKey(data: bytes)))
      }
    }
    let refused: [(String, ClientCredentials)] = [
      ("expired at 2001", try own(["exp": 1_000_000_000])),
      ("the user 'eve' does not exist", try own(["username": "eve"])),
      ("before authentication was enabled", try own([:])),
      ("newer than this member's permissions", try own(["revision": 99])),
      ("does not match the key of --auth-token", try token(["iss": NSNull()])),
      ("issuer '\(Self.issuer)' is not trusted", try token()),
    ]
    try await fixture.run { cluster in
      let endpoints = cluster.fixture.endpoints
      try await withConfigClient(endpoints: endpoints, timeout: .patience) { client in
        try await client.addUser("root", password: "secret")
        try await client.giveRole("root", to: "root")
        try await client.setAuth(enabled: true)
      }
      for (cause, credentials) in refused {
        let error = await #expect(throws: ClientError.self) {
          try await withConfigClient(
            endpoints: endpoints, credentials: credentials, timeout: .patience
          ) { try await $0.range(.key([1])).items.count }
        }
        #expect(error?.detail?.contains(cause) == true, "\(cause): \(error?.description ?? "")")
        #expect(error?.description.hasSuffix(": etcdserver: invalid auth token") == true)
      }
    }
  }

  /// The signature that a token has if the issuer's secret is known.
  private func shared(_ text: Data) -> Data {
    Data(HMAC<SHA256>.authenticationCode(for: text, using: SymmetricKey(data: Data("secret".utf8))))
  }
}
