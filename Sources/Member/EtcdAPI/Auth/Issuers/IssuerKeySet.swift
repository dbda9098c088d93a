import Foundation
import JWTKit
import OpenID

/// The public keys of an issuer that may verify signatures (RFC 7517).
struct IssuerKeySet: Sendable {
  enum Verdict: Sendable { case valid, unknownKey, wrongSignature }

  private struct Key: Sendable {
    var id: String?
    /// The key's verifier for each algorithm that it may be used with.
    var verifiers: [String: any JWTAlgorithm]
  }

  /// Keys of one set. A larger set counts as corrupt.
  static let maxKeys: Int = 1000
  /// Keys that are tried for one token. Further candidates are ignored.
  private static let maxCandidates: Int = 16

  private static let rsa: [JWK.Algorithm] = [.rs256, .rs384, .rs512, .ps256, .ps384, .ps512]
  /// The accepted algorithms. Symmetric ones are missing: anyone with the key could issue tokens.
  static let algorithms: [String] = (rsa + [.es256, .es384, .es512, .eddsa]).map(\.rawValue)

  private var keys: [Key] = []
  /// The number of entries that can't verify signatures, such as keys for encryption.
  private(set) var skipped: Int = 0

  init() {}

  /// Parses a JWKS. A set without entries is valid, and verifies nothing.
  init(parsing bytes: Data) async throws(OpenIDError) {
    // The decoder's error may quote the content.
    guard let set: Document = try? JSONDecoder().decode(Document.self, from: bytes) else {
      throw OpenIDError("it is not a JSON object with a list of 'keys'")
    }
    guard set.keys.count <= IssuerKeySet.maxKeys else {
      throw OpenIDError("it has more than \(IssuerKeySet.maxKeys) keys")
    }
    for key in set.keys.compactMap(\.signingKey) {
      let verifiers: [String: any JWTAlgorithm] = await IssuerKeySet.verifiers(of: key)
      if verifiers.isEmpty { continue }
      keys.append(Key(id: key.keyIdentifier?.string, verifiers: verifiers))
    }
    skipped = set.keys.count - keys.count
    guard !keys.isEmpty || skipped == 0 else {
      throw OpenIDError("it has no valid RSA, EC or Ed25519 key for signatures")
    }
  }

  var count: Int { keys.count }
  var ids: [String] { keys.map { $0.id ?? "" }.sorted() }

  func verify(_ token: SignedToken) -> Verdict {
    let named: [Key] = keys.filter { token.keyID != nil && $0.id == token.keyID }
    // An issuer with a single key may omit its ID, from the key set or from tokens.
    let candidates: [Key] =
      named.isEmpty ? keys.filter { $0.id == nil || token.keyID == nil } : named
    let isValid: Bool = candidates.compactMap { $0.verifiers[token.algorithm] }
      .prefix(IssuerKeySet.maxCandidates)
      .contains { (try? $0.verify(token.signature, signs: token.signedBytes)) == true }
    if isValid { return .valid }
    return named.isEmpty ? .unknownKey : .wrongSignature
  }

  /// Returns a verifier for the key's algorithm, or for each of its type if it names none.
  private static func verifiers(of key: JWK) async -> [String: any JWTAlgorithm] {
    let possible: [JWK.Algorithm] =
      switch (key.keyType, key.curve?.rawValue) {
      case (.rsa, _): rsa
      case (.octetKeyPair, _): [.eddsa]
      case (_, "P-256"): [.es256]
      case (_, "P-384"): [.es384]
      case (_, "P-521"): [.es512]
      default: []
      }
    var verifiers: [String: any JWTAlgorithm] = [:]
    for algorithm in key.algorithm.map({ [$0] }) ?? possible {
      var bound: JWK = key
      bound.algorithm = algorithm
      bound.keyIdentifier = JWKIdentifier(string: "key")
      // A key that the library rejects is skipped, and does not invalidate the others.
      verifiers[algorithm.rawValue] = try? await JWTKeyCollection().add(jwk: bound).getKey()
    }
    return verifiers
  }

  private struct Document: Decodable {
    var keys: [Entry]
  }

  private struct Entry: Decodable {
    /// Nil if the entry is of an unknown type, or is not meant for signatures.
    var signingKey: JWK?

    init(from decoder: any Decoder) throws {
      let fields: Claim = try Claim(from: decoder)
      guard fields["use"]?.text ?? "sig" == "sig" else { return }
      if case .list = fields["key_ops"], fields["key_ops"]?.texts.contains("verify") != true {
        return
      }
      signingKey = try? JWK(from: decoder)
    }
  }
}
