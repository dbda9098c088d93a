import SwiftASN1

/// The sequence number of a CRL, which has up to 20 bytes (RFC 5280, section 5.2.3).
package struct CRLNumber: Comparable, Sendable, Encodable, CustomStringConvertible {
  static let zero: CRLNumber = .init(magnitude: [])
  private static let maxBytes: Int = 20

  /// Big-endian, without leading zeros.
  private let magnitude: [UInt8]

  private init(magnitude: [UInt8]) { self.magnitude = Array(magnitude.drop { $0 == 0 }) }

  init(der: ArraySlice<UInt8>) throws {
    self.init(magnitude: try DER.parse(der).bytes(.integer))
  }

  var der: [UInt8] {
    DERBytes.node(.integer, (magnitude.first ?? 0x80) >= 0x80 ? [0] + magnitude : magnitude)
  }

  /// The following number; nil if it would be too large.
  var next: CRLNumber? {
    var bytes: [UInt8] = [0] + magnitude
    for index in bytes.indices.reversed() {
      bytes[index] &+= 1
      if bytes[index] != 0 { break }
    }
    let result = CRLNumber(magnitude: bytes)
    return result.magnitude.count <= Self.maxBytes ? result : nil
  }

  /// Decimal if the number fits in 64 bits, and otherwise hexadecimal, as OpenSSL prints it.
  package var description: String {
    small.map { String($0) } ?? "0x\(CertificateSerial(bytes: magnitude))"
  }

  package func encode(to encoder: any Encoder) throws {
    if let small { try small.encode(to: encoder) } else { try description.encode(to: encoder) }
  }

  package static func < (left: CRLNumber, right: CRLNumber) -> Bool {
    left.magnitude.count == right.magnitude.count
      ? left.magnitude.lexicographicallyPrecedes(right.magnitude)
      : left.magnitude.count < right.magnitude.count
  }

  private var small: UInt64? {
    magnitude.count <= 8 ? magnitude.reduce(0) { $0 << 8 | UInt64($1) } : nil
  }
}
