import Crypto
import CryptoExtras
import Foundation
import SwiftASN1

/// The issuer's signature on a certificate.
struct CertificateSignature: Sendable {
  private enum Hash: Sendable { case sha256, sha384, sha512 }

  private enum Algorithm: Sendable {
    case pkcs1(Hash)
    case pss(Hash)
    case ecdsa(Hash)
    case ed25519
    case unsupported(String)
  }

  private static let pssID: String = "1.2.840.113549.1.1.10"
  private static let algorithms: [String: Algorithm] = [
    "1.2.840.113549.1.1.11": .pkcs1(.sha256), "1.2.840.113549.1.1.12": .pkcs1(.sha384),
    "1.2.840.113549.1.1.13": .pkcs1(.sha512), "1.2.840.10045.4.3.2": .ecdsa(.sha256),
    "1.2.840.10045.4.3.3": .ecdsa(.sha384), "1.2.840.10045.4.3.4": .ecdsa(.sha512),
    "1.3.101.112": .ed25519, "1.2.840.113549.1.1.4": .unsupported("MD5"),
    "1.2.840.113549.1.1.5": .unsupported("SHA-1"), "1.2.840.10045.4.1": .unsupported("SHA-1"),
  ]
  /// The hashes for RSA-PSS, each with the one salt length that is accepted.
  private static let pssHashes: [String: (hash: Hash, saltBytes: Int)] = [
    "2.16.840.1.101.3.4.2.1": (.sha256, 32), "2.16.840.1.101.3.4.2.2": (.sha384, 48),
    "2.16.840.1.101.3.4.2.3": (.sha512, 64),
  ]

  private let algorithm: Algorithm
  private let value: [UInt8]
  private let message: ArraySlice<UInt8>

  init(_ value: ASN1Node, algorithm: ASN1Node, over message: ASN1Node) throws {
    let fields: [ASN1Node] = try algorithm.children(atLeast: 1)
    let id: String = try fields[0].objectID()
    self.value = try value.wholeBytes()
    self.message = message.encodedBytes
    if id == CertificateSignature.pssID {
      // Malformed parameters are unsupported ones.
      self.algorithm =
        (try? CertificateSignature.pss(fields[fields.count - 1]))
        ?? .unsupported("RSA-PSS whose salt is not as long as its SHA-2 hash")
    } else {
      self.algorithm = CertificateSignature.algorithms[id] ?? .unsupported(id)
    }
  }

  /// The reason why no key can verify the signature, as a predicate of its certificate.
  var fault: String? {
    guard case .unsupported(let name) = algorithm else { return nil }
    return "is signed with an insecure or unsupported algorithm (\(LogLimiter.printable(name)))"
  }

  /// Returns true if `key` made the signature. A malformed key or signature is not valid.
  func isValid(for key: CertificateKey) -> Bool {
    let hash: Hash
    switch algorithm {
    case .pkcs1(let used), .pss(let used), .ecdsa(let used): hash = used
    case .ed25519:
      guard case .ed25519(let bytes) = key else { return false }
      return (try? Curve25519.Signing.PublicKey(rawRepresentation: bytes))?
        .isValidSignature(value, for: message) == true
    case .unsupported: return false
    }
    switch hash {
    case .sha256: return (try? verify(SHA256.hash(data: message), with: key)) == true
    case .sha384: return (try? verify(SHA384.hash(data: message), with: key)) == true
    case .sha512: return (try? verify(SHA512.hash(data: message), with: key)) == true
    }
  }

  private func verify(_ digest: some Digest, with key: CertificateKey) throws -> Bool {
    switch (algorithm, key) {
    case (.pkcs1, .rsa(let der, _)):
      try _RSA.Signing.PublicKey(unsafeDERRepresentation: der)
        .isValidSignature(.init(rawRepresentation: value), for: digest, padding: .insecurePKCS1v1_5)
    case (.pss, .rsa(let der, _)):
      try _RSA.Signing.PublicKey(unsafeDERRepresentation: der)
        .isValidSignature(.init(rawRepresentation: value), for: digest, padding: .PSS)
    case (.ecdsa, .p256(let point)):
      try P256.Signing.PublicKey(x963Representation: point)
        .isValidSignature(.init(derRepresentation: value), for: digest)
    case (.ecdsa, .p384(let point)):
      try P384.Signing.PublicKey(x963Representation: point)
        .isValidSignature(.init(derRepresentation: value), for: digest)
    case (.ecdsa, .p521(let point)):
      try P521.Signing.PublicKey(x963Representation: point)
        .isValidSignature(.init(derRepresentation: value), for: digest)
    default: false
    }
  }

  /// Reads RSASSA-PSS-params (RFC 4055, section 3.1).
  private static func pss(_ parameters: ASN1Node) throws -> Algorithm? {
    let fields: [ASN1Node] = try parameters.children(atLeast: 3).map {
      try $0.children(atLeast: 1)[0]
    }
    let id: String = try fields[0].children(atLeast: 1)[0].objectID()
    let maskID: String = try fields[1].children(atLeast: 2)[1].children(atLeast: 1)[0].objectID()
    guard let known = pssHashes[id], maskID == id, try fields[2].count() == known.saltBytes else {
      return nil
    }
    return .pss(known.hash)
  }
}
