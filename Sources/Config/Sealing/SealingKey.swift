package import ConfigModel
import Crypto
import Foundation

/// The key encapsulation of HPKE (RFC 9180) with which a value's own key is encrypted.
package enum SealingAlgorithm: Sendable, CaseIterable {
  case x25519
  /// ML-KEM-768 together with X25519, which also resists a quantum computer.
  case xWing

  /// The beginning of the texts of keys.
  fileprivate var prefix: String { self == .x25519 ? "configsync" : "configsync-pq" }
  /// The prefixes of age's recipients and identities.
  fileprivate var agePrefixes: (recipient: String, identity: String) {
    self == .x25519 ? ("age", "age-secret-key-") : ("age1pq", "age-secret-key-pq-")
  }
  fileprivate var publicKeyBytes: Int { self == .x25519 ? 32 : 1216 }
  var encapsulatedBytes: Int { self == .x25519 ? 32 : 1120 }

  fileprivate var suite: HPKE.Ciphersuite {
    HPKE.Ciphersuite(
      kem: self == .x25519 ? .Curve25519_HKDF_SHA256 : .XWingMLKEM768X25519, kdf: .HKDF_SHA256,
      aead: .AES_GCM_256)
  }

  /// HPKE's `info`.
  fileprivate static let purpose = Data("configsync sealed.v1".utf8)
}

/// A key with which anybody can seal values: `configsync1…`, `configsync-pq1…`, or a recipient of age.
package struct PublicSealingKey: Hashable, Sendable, CustomStringConvertible {
  package let algorithm: SealingAlgorithm
  let bytes: [UInt8]

  /// The first 8 bytes of the key's SHA-256, by which a sealed value names it.
  package var id: UInt64 { SHA256.hash(data: bytes).prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
  package var description: String { Bech32.encode(bytes, prefix: algorithm.prefix) }

  /// Returns an id as people see it.
  package static func name(of id: UInt64) -> String { String(format: "%016lx", id) }

  func wrap(_ key: SymmetricKey) throws -> [UInt8] {
    var sender =
      switch algorithm {
      case .x25519:
        try HPKE.Sender(
          recipientKey: Curve25519.KeyAgreement.PublicKey(rawRepresentation: bytes),
          ciphersuite: algorithm.suite, info: SealingAlgorithm.purpose)
      case .xWing:
        try HPKE.Sender(
          recipientKey: XWingMLKEM768X25519.PublicKey(rawRepresentation: bytes),
          ciphersuite: algorithm.suite, info: SealingAlgorithm.purpose)
      }
    return [UInt8](try sender.encapsulatedKey + sender.seal(key.withUnsafeBytes { Data($0) }))
  }
}

extension PublicSealingKey {
  package init?(_ text: String) {
    guard let (prefix, bytes) = Bech32.decode(text),
      let algorithm = SealingAlgorithm.allCases.first(where: {
        $0.prefix == prefix || $0.agePrefixes.recipient == prefix
      }),
      bytes.count == algorithm.publicKeyBytes
    else { return nil }
    self.init(algorithm: algorithm, bytes: bytes)
  }
}

/// A key that opens sealed values and files of SOPS: `CONFIGSYNC-SECRET-KEY-1…`, or an identity of age.
package struct PrivateSealingKey: Hashable, Sendable {
  private static let suffix = "-secret-key-"

  package let publicKey: PublicSealingKey
  let seed: Plaintext

  /// Draws a new key.
  package init(_ algorithm: SealingAlgorithm) throws {
    try self.init(algorithm, seed: SymmetricKey(size: .bits256).withUnsafeBytes { Array($0) })
  }

  init(_ algorithm: SealingAlgorithm, seed: [UInt8]) throws {
    let bytes =
      switch algorithm {
      case .x25519:
        try Curve25519.KeyAgreement.PrivateKey(rawRepresentation: seed).publicKey.rawRepresentation
      case .xWing:
        try XWingMLKEM768X25519.PrivateKey(seedRepresentation: seed, publicKey: nil).publicKey
          .rawRepresentation
      }
    publicKey = PublicSealingKey(algorithm: algorithm, bytes: [UInt8](bytes))
    self.seed = Plaintext(seed)
  }

  package init?(_ text: String) {
    guard let (prefix, seed) = Bech32.decode(text), seed.count == 32,
      let algorithm = SealingAlgorithm.allCases.first(where: {
        $0.prefix + Self.suffix == prefix || $0.agePrefixes.identity == prefix
      })
    else { return nil }
    try? self.init(algorithm, seed: seed)
  }

  /// The key as a line of a key file.
  package var text: Plaintext {
    Plaintext(
      Bech32.encode(seed.exposed, prefix: publicKey.algorithm.prefix + Self.suffix).uppercased()
        .utf8)
  }

  func unwrap(_ wrapped: [UInt8]) throws -> SymmetricKey {
    let algorithm = publicKey.algorithm
    // A key of 32 bytes and its tag follow the encapsulated key.
    guard wrapped.count == algorithm.encapsulatedBytes + 48 else {
      throw CryptoKitError.incorrectParameterSize
    }
    let encapsulated = Data(wrapped.prefix(algorithm.encapsulatedBytes))
    var recipient =
      switch algorithm {
      case .x25519:
        try HPKE.Recipient(
          privateKey: Curve25519.KeyAgreement.PrivateKey(rawRepresentation: seed.exposed),
          ciphersuite: algorithm.suite, info: SealingAlgorithm.purpose,
          encapsulatedKey: encapsulated)
      case .xWing:
        try HPKE.Recipient(
          privateKey: XWingMLKEM768X25519.PrivateKey(
            seedRepresentation: seed.exposed, publicKey: nil),
          ciphersuite: algorithm.suite, info: SealingAlgorithm.purpose,
          encapsulatedKey: encapsulated)
      }
    return SymmetricKey(data: try recipient.open(Data(wrapped.dropFirst(encapsulated.count))))
  }
}
