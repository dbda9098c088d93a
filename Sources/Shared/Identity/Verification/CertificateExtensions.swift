import SwiftASN1

/// The extensions of a certificate that verification needs (RFC 5280, section 4.2).
struct CertificateExtensions: Sendable {
  /// A bit in the first byte of the key usage.
  enum KeyUsage: UInt8 {
    case digitalSignature = 0x80
    case keyCertSign = 0x04
  }

  private static let anyExtendedUsage: String = "2.5.29.37.0"

  /// The CA flag; nil without basic constraints.
  private(set) var isAuthority: Bool?
  private(set) var maxPathLength: Int?
  private(set) var names: AlternativeNames = AlternativeNames()
  private(set) var constraints: NameConstraints?
  private(set) var policies: CertificatePolicies = CertificatePolicies()
  private(set) var keyID: [UInt8]?
  private(set) var issuerKeyID: [UInt8]?
  /// The ID of a critical extension that can't be enforced.
  private(set) var unsupportedCritical: String?
  private var keyUsage: UInt8?
  private var extendedUsages: [String] = []

  init(_ nodes: [ASN1Node]) throws {
    var seen: Set<String> = []
    for node in nodes {
      let fields: [ASN1Node] = try node.children(atLeast: 2)
      let id: String = try fields[0].objectID()
      guard seen.insert(id).inserted else { throw MalformedDER() }
      let isCritical: Bool = try fields.count > 2 && fields[1].bytes(.boolean) != [0]
      let value: [UInt8] = try fields[fields.count - 1].bytes(.octetString)
      let isSupported: Bool = try read(id, isCritical: isCritical) { try .first(in: value[...]) }
      if isCritical, !isSupported { unsupportedCritical = id }
    }
  }

  /// Returns true if the key usage has this bit, or is absent.
  func allows(_ usage: KeyUsage) -> Bool { keyUsage.map { $0 & usage.rawValue != 0 } ?? true }

  /// Returns true if the extended key usage includes the role, or is absent.
  func allows(_ role: CertificateRole) -> Bool {
    extendedUsages.isEmpty || extendedUsages.contains(role.usageID)
      || extendedUsages.contains(CertificateExtensions.anyExtendedUsage)
  }

  /// Reads an extension, and returns false if it is not understood completely.
  ///
  /// - Parameter value: parses the value. That of an unknown extension need not be DER.
  private mutating func read(_ id: String, isCritical: Bool, value: () throws -> ASN1Node) throws
    -> Bool
  {
    switch id {
    case "2.5.29.14": keyID = try value().bytes(.octetString)
    case "2.5.29.15":
      let bits: ArraySlice<UInt8> = try value().bytes(.bitString).dropFirst()
      keyUsage = bits.contains { $0 != 0 } ? bits.first : nil
    case "2.5.29.17":
      names = try AlternativeNames(value().children())
      guard names.addresses.allSatisfy({ [4, 16].contains($0.count) }) else { throw MalformedDER() }
      return names.count > names.directories.count
    case "2.5.29.19":
      let fields: [ASN1Node] = try value().children()
      isAuthority = try fields.contains { try $0.identifier == .boolean && $0.bytes() != [0] }
      maxPathLength = try fields.first { $0.identifier == .integer }?.count()
    case "2.5.29.30":
      let parsed: NameConstraints = try NameConstraints(value(), isCritical: isCritical)
      constraints = parsed
      return parsed.isEnforceable
    // CRL distribution points are never fetched.
    case "2.5.29.31": break
    case "2.5.29.35": issuerKeyID = try value().children().first { $0.contextTag == 0 }?.bytes()
    case "2.5.29.37": extendedUsages = try value().children().map { try $0.objectID() }
    default: return try policies.read(id, value: value)
    }
    return true
  }
}
