import SwiftASN1

/// The public key in a certificate.
enum CertificateKey: Hashable, Sendable {
  /// The key as a SubjectPublicKeyInfo, and the size of its modulus.
  case rsa(der: [UInt8], bits: Int)
  case p256([UInt8])
  case p384([UInt8])
  case p521([UInt8])
  case ed25519([UInt8])
  case unsupported(algorithm: String)

  /// The sizes that etcd accepts. The upper limit also bounds the work that a stranger can cause.
  private static let rsaBits: ClosedRange<Int> = 1_024...8_192

  /// - Parameter node: a SubjectPublicKeyInfo.
  init(_ node: ASN1Node) throws {
    let fields: [ASN1Node] = try node.children(atLeast: 2)
    let algorithm: [ASN1Node] = try fields[0].children(atLeast: 1)
    let bytes: [UInt8] = try fields[1].wholeBytes()
    switch try algorithm[0].objectID() {
    case "1.2.840.113549.1.1.1":
      let modulus: ArraySlice<UInt8> = try DER.parse(bytes).children(atLeast: 2)[0].bytes(.integer)
        .drop { $0 == 0 }
      let bits: Int = 8 * modulus.count - (modulus.first?.leadingZeroBitCount ?? 0)
      self = .rsa(der: Array(node.encodedBytes), bits: bits)
    case "1.2.840.10045.2.1":
      // A curve that is given by its parameters has no ID.
      switch try? algorithm.dropFirst().first?.objectID() {
      case "1.2.840.10045.3.1.7": self = .p256(bytes)
      case "1.3.132.0.34": self = .p384(bytes)
      case "1.3.132.0.35": self = .p521(bytes)
      case let curve: self = .unsupported(algorithm: "curve \(curve ?? "without a name")")
      }
    case "1.3.101.112": self = .ed25519(bytes)
    case let other: self = .unsupported(algorithm: other)
    }
  }

  /// The reason why the key can't be used, as a predicate of its certificate.
  var fault: String? {
    switch self {
    case .rsa(_, let bits) where !CertificateKey.rsaBits.contains(bits):
      "has an RSA key of \(bits) bits; 1024 to 8192 are supported"
    case .unsupported(let algorithm):
      "has an unsupported key type (\(LogLimiter.printable(algorithm)))"
    default: nil
    }
  }
}
