public import Foundation
import SwiftASN1
public import X509

/// The names in a certificate that the other side of a connection has proven to own.
public struct PeerCertificate: Hashable, Sendable {
  public var commonName: String?
  public var uris: [String] = []
  public var hosts: [String] = []
  public var addresses: [String] = []
  public var expiry: Date
  /// True if the certificate may sign others. Such a one identifies nobody.
  public var isAuthority: Bool

  public init(_ certificate: Certificate) throws {
    expiry = certificate.notValidAfter
    if case .isCertificateAuthority = try certificate.extensions.basicConstraints {
      isAuthority = true
    } else {
      isAuthority = false
    }
    commonName =
      certificate.subject.lazy.flatMap { $0 }
      .first { $0.type == .RDNAttributeType.commonName }.flatMap { String($0.value) }
    for name in try certificate.extensions.subjectAlternativeNames ?? .init() {
      switch name {
      case .uniformResourceIdentifier(let uri): uris.append(uri)
      case .dnsName(let host): hosts.append(host)
      case .ipAddress(let bytes): addresses.append(PeerCertificate.text(of: Array(bytes.bytes)))
      default: break
      }
    }
  }

  /// Returns the name of the user that the certificate stands for; nil if it names none, or several.
  ///
  /// - Parameter byCommonName: takes the CN, as etcd does, instead of the one URI (SPIFFE).
  public func user(byCommonName: Bool) -> String? {
    if byCommonName { return commonName }
    return uris.count == 1 ? uris[0] : nil
  }

  /// All names, for messages.
  public var names: [String] {
    let all = uris + hosts + addresses
    return all.isEmpty ? commonName.map { ["CN=\($0)"] } ?? [] : all
  }

  /// Returns true if the certificate is for this host name or address.
  public func isFor(host: String) -> Bool {
    let host = host.lowercased()
    if addresses.contains(host) { return true }
    return hosts.contains { name in
      let name = name.lowercased()
      guard name.hasPrefix("*.") else { return name == host }
      // A wildcard stands for one label.
      return host.split(separator: ".", maxSplits: 1).dropFirst().first == name.dropFirst(2)
    }
  }

  private static func text(of address: [UInt8]) -> String {
    let family = address.count == 4 ? AF_INET : AF_INET6
    guard address.count == 4 || address.count == 16 else { return "" }
    var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
    guard inet_ntop(family, address, &text, socklen_t(text.count)) != nil else { return "" }
    return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }
}
