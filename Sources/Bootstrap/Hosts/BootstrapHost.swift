import Checkout
import Compiler
import Foundation
import HostSystem

/// A machine that runs a member and a reconciler, or a relay.
struct BootstrapHost: Codable, Hashable, Sendable, CustomStringConvertible {
  /// The most hosts of a cluster. A longer list is refused.
  static let maximumCount: Int = 9
  /// The most hosts with a relay. A longer list is refused.
  static let maximumRelayCount: Int = 100

  /// The member's name.
  let name: String
  /// A DNS name, or an IP address without brackets, in lowercase.
  let address: String

  /// Parses `HOST` or `NAME=HOST`.
  ///
  /// - Throws: `OperationError` for anything else, such as a URL or a host with a port.
  init(_ text: String, flag: String = "--hosts") throws {
    let parts: [Substring] = text.split(
      separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    let given: String = parts[parts.count - 1].lowercased()
    address = given.wholeMatch(of: /\[(.*:.*)\]/).map { String($0.output.1) } ?? given
    // A colon is not allowed in a certificate's URI.
    let derived: String =
      address.contains(":") ? "ip6-" + address.replacing(":", with: "-") : address
    name = parts.count == 2 ? String(parts[0]) : derived
    let shown: String =
      SecretPath.isKeyOrToken(text) || text.contains("@")
      ? "a host" : "'\(TerminalText.line(text))'"
    guard addressBytes.map({ $0.contains { $0 != 0 } }) ?? isDNSName else {
      throw OperationError(
        .unknown,
        "\(flag): \(shown) must be a DNS name or an IP address at which the other hosts reach it, "
          + "without a scheme, user or port")
    }
    guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]{0,63}/) != nil else {
      throw OperationError(
        .unknown,
        "\(flag): \(shown) needs a member name of at most 64 letters, digits, '.', '-' and '_': "
          + "write NAME=HOST")
    }
  }

  /// Parses a comma-separated list of distinct hosts.
  static func list(
    _ text: String, flag: String = "--hosts", counts: ClosedRange<Int> = 1...maximumCount
  ) throws -> [BootstrapHost] {
    let hosts: [BootstrapHost] = try text.split(separator: ",").map {
      try BootstrapHost($0.trimmingCharacters(in: .whitespaces), flag: flag)
    }
    guard counts.contains(hosts.count) else {
      throw OperationError(
        .unknown, "\(flag) must list \(counts.lowerBound) to \(counts.upperBound) hosts")
    }
    for (index, host) in hosts.enumerated()
    where hosts[..<index].contains(where: { $0.name == host.name || $0.isAt(host) }) {
      throw OperationError(.unknown, "\(flag) lists the name or address of '\(host)' twice")
    }
    return hosts
  }

  var description: String {
    (try? BootstrapHost(address)) == self ? address : "\(name)=\(address)"
  }

  var isName: Bool { addressBytes == nil }

  /// Returns `HOST:PORT`, with brackets around an IPv6 address.
  func authority(port: Int) -> String {
    address.contains(":") ? "[\(address)]:\(port)" : "\(address):\(port)"
  }

  /// Returns the `HOST:PORT` to listen on. Debian resolves a machine's own name to a loopback
  /// address, so a host with a DNS name listens on all addresses.
  func listener(port: Int) -> String {
    addressBytes == nil ? "0.0.0.0:\(port)" : authority(port: port)
  }

  private func isAt(_ other: BootstrapHost) -> Bool {
    address == other.address || addressBytes != nil && addressBytes == other.addressBytes
  }

  /// The bytes of the IP address; nil for a name.
  private var addressBytes: [UInt8]? {
    let isIPv6: Bool = address.contains(":")
    var bytes: [UInt8] = [UInt8](repeating: 0, count: isIPv6 ? 16 : 4)
    return inet_pton(isIPv6 ? AF_INET6 : AF_INET, address, &bytes) == 1 ? bytes : nil
  }

  /// A numeric last label is a mistyped IPv4 address.
  private var isDNSName: Bool {
    let labels: [Substring] = address.split(separator: ".", omittingEmptySubsequences: false)
    return address.utf8.count <= 240 && labels.last?.allSatisfy(\.isNumber) == false
      && labels.allSatisfy { $0.wholeMatch(of: /[a-z0-9](?:[a-z0-9_-]{0,61}[a-z0-9])?/) != nil }
  }
}
