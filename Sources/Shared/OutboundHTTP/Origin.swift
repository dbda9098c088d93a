import Foundation
import NIOCore

/// The scheme, host and port of a URL.
struct Origin: Hashable, Sendable {
  let usesTLS: Bool
  /// A lowercase name, or an address without brackets.
  let host: String
  let port: Int

  /// - Returns: nil unless the URL is `http` or `https`, with a host and a valid port.
  init?(_ url: URL) {
    let scheme: String? = url.scheme?.lowercased()
    guard scheme == "http" || scheme == "https", let host = url.host(percentEncoded: false),
      !host.isEmpty, host.unicodeScalars.allSatisfy({ $0.value > 0x20 && $0.value < 0x7f })
    else { return nil }
    self.usesTLS = scheme == "https"
    self.host = host.lowercased()
    self.port = url.port ?? (usesTLS ? 443 : 80)
    guard (1...65535).contains(port) else { return nil }
  }

  var hostAndPort: String { "\(bracketedHost):\(port)" }

  /// The value of the `Host` header, which omits the scheme's default port.
  var authority: String { port == (usesTLS ? 443 : 80) ? bracketedHost : hostAndPort }

  var isLoopback: Bool {
    host == "localhost" || isIn(networks: ["127.0.0.0/8", "::1/128"])
  }

  var isLinkLocal: Bool { isIn(networks: ["169.254.0.0/16", "fe80::/10"]) }

  private var bracketedHost: String { host.contains(":") ? "[\(host)]" : host }

  private func isIn(networks: [String]) -> Bool {
    networks.contains { Network($0)?.contains(host: host) == true }
  }
}

/// An IP address, or a range of them in CIDR notation.
struct Network {
  private let bytes: [UInt8]
  private let prefixLength: Int

  init?(_ text: String) {
    let parts: [Substring] = text.split(separator: "/", maxSplits: 1)
    guard let first = parts.first, let bytes = Network.bytes(of: String(first)),
      let length = parts.count == 2 ? Int(parts[1]) : bytes.count * 8,
      (0...bytes.count * 8).contains(length)
    else { return nil }
    self.bytes = bytes
    self.prefixLength = length
  }

  /// Returns false for a host name, which is never resolved for this purpose.
  func contains(host: String) -> Bool {
    guard let other = Network.bytes(of: host), other.count == bytes.count else { return false }
    return (0..<prefixLength).allSatisfy { bit in
      (bytes[bit / 8] ^ other[bit / 8]) & (0x80 >> UInt8(bit % 8)) == 0
    }
  }

  private static func bytes(of address: String) -> [UInt8]? {
    switch try? SocketAddress(ipAddress: address, port: 0) {
    case .v4(let parsed): withUnsafeBytes(of: parsed.address.sin_addr) { Array($0) }
    case .v6(let parsed): withUnsafeBytes(of: parsed.address.sin6_addr) { Array($0) }
    default: nil
    }
  }
}
