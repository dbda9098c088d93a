import Foundation
import SwiftASN1

/// The names for which a CA may issue certificates (RFC 5280, section 4.2.1.10), matched as etcd does.
struct NameConstraints: Sendable {
  private var permitted: AlternativeNames = AlternativeNames()
  private var excluded: AlternativeNames = AlternativeNames()

  init(_ node: ASN1Node, isCritical: Bool) throws {
    for subtrees in try node.children(atLeast: 1) {
      var names: AlternativeNames = try AlternativeNames(
        subtrees.children().map { try $0.children(atLeast: 1)[0] })
      guard names.addresses.allSatisfy({ [8, 32].contains($0.count) }) else { throw MalformedDER() }
      // etcd ignores constraints on directory names unless they are critical.
      if !isCritical { names.directories = [] }
      switch subtrees.contextTag {
      case 0: permitted = names
      case 1: excluded = names
      default: throw MalformedDER()
      }
    }
  }

  var isEnforceable: Bool { !permitted.hasOthers && !excluded.hasOthers }

  var count: Int { permitted.count + excluded.count }

  /// Returns a name of the certificate that the constraints forbid; nil if they allow all.
  func forbiddenName(in certificate: ParsedCertificate) -> String? {
    let names: AlternativeNames = certificate.extensions.names
    let subject: [X509Name] = certificate.subject.isEmpty ? [] : [certificate.subject]
    if let host: String = names.hosts.first(where: { !allows(host: $0) }) { return host }
    if let uri: String = names.uris.first(where: { !allows(uri: $0) }) { return uri }
    if let email: String = names.emails.first(where: { !allows(email: $0) }) { return email }
    if let address: [UInt8] = names.addresses.first(where: { !allows(address: $0) }) {
      return PeerCertificate.text(of: address)
    }
    return (subject + names.directories).first { !allows(\.directories, matching: $0.isWithin) }?
      .description
  }

  private func allows<Base>(
    _ kind: KeyPath<AlternativeNames, [Base]>, matching matches: (Base) -> Bool
  ) -> Bool {
    let bases: [Base] = permitted[keyPath: kind]
    return (bases.isEmpty || bases.contains(where: matches))
      && !excluded[keyPath: kind].contains(where: matches)
  }

  private func allows(host: String) -> Bool {
    let host: String = host.lowercased()
    // A wildcard is excluded if any name that it covers is.
    let coversExcluded: Bool =
      host.hasPrefix("*")
      && excluded.hosts.contains { base in
        base.lowercased().drop { $0 != "." } == host.drop { $0 != "." }
      }
    return NameConstraints.isDomain(host) && !coversExcluded
      && allows(\.hosts) { NameConstraints.isDomain(host, within: $0) }
  }

  private func allows(uri: String) -> Bool {
    guard let host: String = URLComponents(string: uri)?.encodedHost?.lowercased(), !host.isEmpty,
      !host.contains("%"), NameConstraints.isDomain(host), PeerCertificate.address(host) == nil
    else { return false }
    return allows(\.uris) { NameConstraints.isDomain(host, within: $0) }
  }

  private func allows(email: String) -> Bool {
    guard let at: String.Index = email.lastIndex(of: "@") else { return false }
    let domain: String = email[at...].dropFirst().lowercased()
    return NameConstraints.isDomain(domain)
      && allows(\.emails) { base in
        guard let baseAt: String.Index = base.lastIndex(of: "@") else {
          return NameConstraints.isDomain(domain, within: base)
        }
        return base[..<baseAt] == email[..<at] && base[baseAt...].dropFirst().lowercased() == domain
      }
  }

  private func allows(address: [UInt8]) -> Bool {
    allows(\.addresses) { network in
      network.count == 2 * address.count
        && address.indices.allSatisfy {
          (address[$0] ^ network[$0]) & network[address.count + $0] == 0
        }
    }
  }

  /// Returns false for a name that could slip past a comparison, such as one with a trailing dot.
  private static func isDomain(_ name: String) -> Bool {
    name.isEmpty
      || name.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        .allSatisfy { label in !label.isEmpty && label.allSatisfy { (33...126).contains($0) } }
  }

  /// Returns true for `base` and its subdomains; only for the subdomains if `base` begins with a dot.
  private static func isDomain(_ name: String, within base: String) -> Bool {
    let base: String = base.lowercased()
    return base.isEmpty || name == base || name.hasSuffix(base.hasPrefix(".") ? base : "." + base)
  }
}
