import SwiftASN1

/// The certificates that CAs have revoked (RFC 5280, section 5), by issuer and serial number.
///
/// The file is as trusted as the server's key beside it, so signatures and dates are not checked.
struct RevocationList: Sendable {
  private var serials: [X509Name: Set<[UInt8]>] = [:]

  init() {}

  /// Reads one or more CRLs in PEM or DER.
  ///
  /// - Throws: `TLSSettingsError` if there is no CRL, or a corrupt one.
  init(_ bytes: [UInt8]) throws {
    let file: PEMFile = PEMFile(bytes)
    let lists: [[UInt8]] = file.blocks.filter { $0.label == "X509 CRL" }.map(\.der)
    guard !bytes.isEmpty, file.blocks.isEmpty || !lists.isEmpty else {
      throw TLSSettingsError("it contains no CRL")
    }
    do {
      guard file.corruptCount == 0 else { throw MalformedDER() }
      for list in lists.isEmpty ? [bytes] : lists {
        var rest: ArraySlice<UInt8> = list[...]
        repeat {
          let node: ASN1Node = try .first(in: rest)
          try add(node)
          rest = rest.dropFirst(node.encodedBytes.count)
        } while !rest.isEmpty
      }
    } catch {
      throw TLSSettingsError("it is corrupt, or not a CRL in PEM or DER")
    }
  }

  var isEmpty: Bool { serials.isEmpty }

  func contains(_ certificate: ParsedCertificate) -> Bool {
    serials[certificate.issuer]?.contains(certificate.serial) == true
  }

  private mutating func add(_ list: ASN1Node) throws {
    // version, signature, issuer, thisUpdate, nextUpdate, revokedCertificates, extensions; the
    // first and the last three may be missing.
    var fields: [ASN1Node] = try list.children(atLeast: 1)[0].children(atLeast: 3)
    if fields[0].identifier == .integer { fields.removeFirst() }
    guard fields.count >= 3 else { throw MalformedDER() }
    let issuer: X509Name = try X509Name(fields[1])
    _ = try fields[2].date()
    let entries: [ASN1Node] =
      try fields.dropFirst(3).first { $0.identifier == .sequence }?.children() ?? []
    let numbers: [[UInt8]] = try entries.map { entry in
      Array(try entry.children(atLeast: 1)[0].bytes(.integer).drop { $0 == 0 })
    }
    if !numbers.isEmpty { serials[issuer, default: []].formUnion(numbers) }
  }
}
