import Crypto
import Foundation
import Logging
import OpenID
import OutboundHTTP
import Synchronization
import TestSupport
import TextCoding

@testable import EtcdAPI

/// A signing key of a fake issuer.
struct IssuerTestKey {
  let id: String
  let key: P256.Signing.PrivateKey = P256.Signing.PrivateKey()

  /// Returns the public key as a JWK with further fields.
  func jwk(_ fields: [String: Any] = [:]) -> [String: Any] {
    let point: Data = key.publicKey.rawRepresentation
    let own: [String: Any] = [
      "kty": "EC", "crv": "P-256", "kid": id, "x": Base64.url.encode(point.prefix(32)),
      "y": Base64.url.encode(point.suffix(32)),
    ]
    return own.merging(fields) { $1 }
  }

  /// Returns a token that is valid at `FakeIssuer.now`. A claim or field that is `NSNull` is left out.
  func token(_ claims: [String: Any] = [:], header: [String: Any] = [:]) throws -> SignedToken {
    let usual: [String: Any] = ["iss": FakeIssuer.url, "aud": "app", "sub": "ada", "exp": 2000]
    let signed: String = try [(["alg": "ES256", "kid": id], header), (usual, claims)].map {
      let fields: [String: Any] = $0.merging($1) { $1 }.filter { !($0.value is NSNull) }
      return Base64.url.encode(try JSONSerialization.data(withJSONObject: fields))
    }.joined(separator: ".")
    let signature: Data = try key.signature(for: Data(signed.utf8)).rawRepresentation
    guard let token = SignedToken(signed + "." + Base64.url.encode(signature)) else {
      throw OpenIDError("the test's token can't be parsed")
    }
    return token
  }
}

/// An issuer that answers in memory, and the log and directory of the member that asks it.
final class FakeIssuer: Sendable {
  static let url: String = "https://issuer.test"
  static let now: Date = Date(timeIntervalSince1970: 1000)

  private struct Recorder: LogHandler {
    let issuer: FakeIssuer
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level = .info

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
      issuer.lines.withLock { $0.append("\(event.message) \(event.metadata ?? [:])") }
    }
  }

  let folder: TemporaryFolder
  /// The response at `jwks_uri`; nil while the issuer is down.
  let body: Mutex<Data?> = Mutex(nil)
  private let attempts: Mutex<Int> = Mutex(0)
  private let lines: Mutex<[String]> = Mutex([])

  init(_ keys: IssuerTestKey...) throws {
    folder = try TemporaryFolder()
    if !keys.isEmpty { try publish(keys.map { $0.jwk() }) }
  }

  var fetches: Int { attempts.withLock { $0 } }
  var logger: Logger { Logger(label: "test") { _ in Recorder(issuer: self) } }
  var keyFile: String { folder.path + "/jwks.json" }

  func logged(_ text: String) -> Int { lines.withLock { $0.count { $0.contains(text) } } }

  static func jwks(_ keys: [[String: Any]]) throws -> Data {
    try JSONSerialization.data(withJSONObject: ["keys": keys], options: .sortedKeys)
  }

  func publish(_ keys: [[String: Any]]) throws {
    let bytes: Data = try FakeIssuer.jwks(keys)
    body.withLock { $0 = bytes }
  }

  func writeFile(_ bytes: Data) throws { try bytes.write(to: URL(fileURLWithPath: keyFile)) }

  /// Returns the member's keys for this issuer. By default, no limit expires during a test.
  func keys(wait: Duration = .seconds(3600), _ change: (inout IssuerSetting) -> Void = { _ in })
    async throws -> IssuerKeys
  {
    var setting: IssuerSetting = IssuerSetting()
    setting.url = FakeIssuer.url
    setting.clientID = "app"
    setting.keyRefresh = .seconds(3600)
    change(&setting)
    let limits = IssuerKeyLimits(
      spacing: .zero, retry: .seconds(1800), wait: wait, missLifetime: .seconds(3600))
    return try await IssuerKeys(
      setting, client: IssuerClient(url: setting.url) { try self.respond(to: $0) },
      directory: folder.path, limits: limits, logger: logger)
  }

  private func respond(to request: OutboundRequest) throws -> OutboundResponse {
    let isDiscovery: Bool = request.url.path != "/keys"
    if isDiscovery { attempts.withLock { $0 += 1 } }
    guard let keys: Data = body.withLock({ $0 }) else { throw OpenIDError("connection refused") }
    let document: String = #"{"issuer": "\#(Self.url)", "jwks_uri": "\#(Self.url)/keys"}"#
    return OutboundResponse(status: 200, body: isDiscovery ? Data(document.utf8) : keys)
  }
}

extension IssuerKeys {
  /// Returns the cause for which a token's signature is refused; nil if it is valid.
  func refusal(of token: SignedToken) async -> TokenRefusal.Cause? {
    do {
      try await verify(token)
      return nil
    } catch {
      return error.cause
    }
  }

  func running(_ body: () async throws -> Void) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { await self.run() }
      defer { group.cancelAll() }
      try await body()
    }
  }
}
