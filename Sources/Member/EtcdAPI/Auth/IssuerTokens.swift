import Cluster
import Foundation
import GRPCServer
import JWTKit
import Store
import Synchronization
import TextCoding

/// The OpenID Connect issuer whose tokens a member accepts. The names are those of Kubernetes' flags.
package struct IssuerSetting: Hashable, Sendable {
  /// The `iss` of the tokens.
  package var url = ""
  /// The `aud` that a token must have: the name by which the issuer knows this cluster.
  package var clientID = ""
  /// The claim that names the user.
  package var usernameClaim = "sub"
  /// A text before the name, so that the issuer can't name users that it does not manage.
  package var usernamePrefix = "oidc:"
  /// The issuer's public keys, as its `jwks_uri` gives them (RFC 7517).
  package var keyFile = ""

  package init() {}
}

/// Accepts the tokens of an issuer, and else those of another scheme.
struct IssuerTokens: TokenScheme {
  private let setting: IssuerSetting
  private let others: any TokenScheme
  private let member: ClusterMember
  private let keys: IssuerKeys
  var needsPassword: Bool { others.needsPassword }

  /// - Throws: `TokenSettingError` if a setting is missing, or if the file has no usable keys.
  init(_ setting: IssuerSetting, or others: any TokenScheme, of member: ClusterMember) async throws
  {
    for (flag, value) in [
      ("--oidc-issuer-url", setting.url), ("--oidc-client-id", setting.clientID),
      ("--oidc-username-claim", setting.usernameClaim), ("--oidc-jwks-file", setting.keyFile),
    ] where value.isEmpty {
      throw TokenSettingError("tokens of an issuer need \(flag)", of: nil)
    }
    (self.setting, self.others, self.member) = (setting, others, member)
    keys = try await IssuerKeys(setting.keyFile) { problem in
      member.logError("the new JWKS file is invalid; keeping the previous keys", cause: problem)
    }
  }

  func issue(to user: AuthName, provenAt revision: UInt64) async throws -> String {
    try await others.issue(to: user, provenAt: revision)
  }

  func caller(with text: String) async -> Caller? {
    let token = text.hasPrefix("Bearer ") ? String(text.dropFirst("Bearer ".count)) : text
    let verified: Claims? = await offEventLoop {
      // The claims decide only who is to check the token.
      guard Claims.unverified(token)?.issuer == setting.url else { return nil }
      return (try? await keys.current().verify(token, as: Claims.self)) ?? Claims.none
    }
    guard let claims = verified else { return await others.caller(with: text) }
    guard claims.issuer == setting.url, claims.audiences.contains(setting.clientID),
      let name = claims.texts[setting.usernameClaim], !name.isEmpty,
      // Anybody may register an address that is not theirs.
      setting.usernameClaim != "email" || claims.isMailVerified
    else { return nil }
    let auth = member.store.auth
    let user = AuthName(setting.usernamePrefix + name)
    // The issuer proves the user at every call, so the proof is as new as the permissions.
    return auth.users[user] == nil ? nil : .user(user, provenAt: auth.version.revision)
  }

  /// The claims of a token. A value of an unexpected form counts as missing.
  private struct Claims: JWTPayload {
    private struct Name: CodingKey {
      var stringValue: String
      var intValue: Int? { nil }
      init(stringValue: String) { self.stringValue = stringValue }
      init?(intValue: Int) { nil }
    }

    var texts: [String: String] = [:]
    var audiences: [String] = []
    /// False if the issuer says that it has not checked the address.
    private(set) var isMailVerified = true
    private var end: Double?
    private var start: Double?
    var issuer: String? { texts["iss"] }

    /// The claims of a token that is no good.
    static let none = Claims()
    private init() {}

    init(from decoder: any Decoder) throws {
      let container = try decoder.container(keyedBy: Name.self)
      for key in container.allKeys {
        texts[key.stringValue] = try? container.decode(String.self, forKey: key)
      }
      let audience = Name(stringValue: "aud")
      audiences =
        texts["aud"].map { [$0] } ?? (try? container.decode([String].self, forKey: audience)) ?? []
      let verified = Name(stringValue: "email_verified")
      if container.contains(verified) {
        isMailVerified = (try? container.decode(Bool.self, forKey: verified)) == true
      }
      end = try? container.decode(Double.self, forKey: Name(stringValue: "exp"))
      start = try? container.decode(Double.self, forKey: Name(stringValue: "nbf"))
    }

    func encode(to encoder: any Encoder) throws {
      var container = encoder.singleValueContainer()
      try container.encode(texts)
    }

    /// Clocks of the issuer and this member may differ by so many seconds.
    private static let leeway = 60.0

    func verify(using algorithm: some JWTAlgorithm) throws {
      let now = Date().timeIntervalSince1970
      guard let end, now < end + Claims.leeway, now > (start ?? 0) - Claims.leeway else {
        throw JWTError.generic(identifier: "time", reason: "the token has ended, or not begun")
      }
    }

    static func unverified(_ token: String) -> Claims? {
      let parts = token.split(separator: ".", omittingEmptySubsequences: false)
      guard parts.count == 3 else { return nil }
      return Base64.decodeLeniently(parts[1]).flatMap {
        try? JSONDecoder().decode(Claims.self, from: $0)
      }
    }
  }
}

/// The public keys of an issuer, from a file that is read again when it changes.
final class IssuerKeys: Sendable {
  /// Seconds between two looks at the file.
  private static let lookInterval = 10.0

  private struct State {
    var keys: JWTKeyCollection
    var bytes: Data
    var lookedAt: Date
    /// The last problem that was reported; nil while the file is valid.
    var problem: String?
  }

  private let path: String
  private let report: @Sendable (String) -> Void
  private let state: Mutex<State>

  /// - Parameter report: is called once for each problem with a later version of the file.
  init(_ path: String, report: @escaping @Sendable (String) -> Void) async throws {
    self.path = path
    self.report = report
    let bytes: Data = try IssuerKeys.contents(of: path)
    state = Mutex(State(keys: try await IssuerKeys.read(bytes), bytes: bytes, lookedAt: Date()))
  }

  private static func contents(of path: String) throws -> Data {
    guard let bytes = FileManager.default.contents(atPath: path) else {
      throw TokenSettingError("'\(path)' can't be read", of: "--oidc-jwks-file")
    }
    return bytes
  }

  private static func read(_ bytes: Data) async throws -> JWTKeyCollection {
    do {
      var usable = try JSONDecoder().decode(KeySet.self, from: bytes).keys.compactMap(\.key)
      // An issuer with a single key may leave its name out.
      for index in usable.indices where usable[index].keyIdentifier == nil {
        usable[index].keyIdentifier = JWKIdentifier(string: "\(index)")
      }
      // Without it, the first token would choose the algorithm, before its signature is checked.
      for index in usable.indices where usable[index].algorithm == nil {
        usable[index].algorithm = try IssuerKeys.algorithm(of: usable[index])
      }
      guard !usable.isEmpty else { throw TokenSettingError("none is usable", of: nil) }
      return try await JWTKeyCollection().add(jwks: JWKS(keys: usable))
    } catch {
      throw TokenSettingError("the file has no keys of an issuer: \(error)", of: "--oidc-jwks-file")
    }
  }

  /// Returns the algorithm of a key that names none: the usual one of its kind.
  private static func algorithm(of key: JWK) throws -> JWK.Algorithm {
    switch (key.keyType, key.curve?.rawValue) {
    case (.rsa, _): .rs256
    case (.octetKeyPair, _): .eddsa
    case (_, "P-256"): .es256
    case (_, "P-384"): .es384
    case (_, "P-521"): .es512
    default: throw TokenSettingError("a key has an unknown curve", of: nil)
    }
  }

  /// A set of keys, of which some may be of kinds that this program does not know. Symmetric keys are
  /// among those: whoever can read one could issue tokens.
  private struct KeySet: Decodable {
    struct Entry: Decodable {
      var key: JWK?

      init(from decoder: any Decoder) throws {
        let found = try? JWK(from: decoder)
        key = found.flatMap { [.rsa, .ecdsa, .octetKeyPair].contains($0.keyType) ? $0 : nil }
      }
    }

    var keys: [Entry]
  }

  /// Returns the keys. If a new file is damaged, the former keys stay in use.
  func current(at now: Date = Date()) async -> JWTKeyCollection {
    let (known, isDue) = state.withLock { state in
      let isDue = abs(now.timeIntervalSince(state.lookedAt)) > IssuerKeys.lookInterval
      if isDue { state.lookedAt = now }
      return (state, isDue)
    }
    guard isDue else { return known.keys }
    do {
      let bytes: Data = try IssuerKeys.contents(of: path)
      let keys: JWTKeyCollection =
        bytes == known.bytes ? known.keys : try await IssuerKeys.read(bytes)
      state.withLock { $0 = State(keys: keys, bytes: bytes, lookedAt: $0.lookedAt) }
      return keys
    } catch {
      let problem: String = "\(error)"
      state.withLock { $0.problem = problem }
      if problem != known.problem { report(problem) }
      return known.keys
    }
  }
}
