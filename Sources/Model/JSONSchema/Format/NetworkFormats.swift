/// Format checks of the addresses that services connect to or listen on.
enum NetworkFormats {
  private static let colon = UInt8(ascii: ":")

  /// Returns true for an IP address with a prefix length. As in Go, it may have host bits.
  static func isCIDR(_ text: String) -> Bool {
    let parts: [ArraySlice<UInt8>] = Array(text.utf8).split(
      separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
    guard parts.count == 2, let length: Int = number(parts[1]) else { return false }
    return AddressFormats.isIPv4(parts[0]) && length <= 32
      || AddressFormats.isIPv6(parts[0]) && length <= 128
  }

  /// Returns true for a URL with a scheme and one well-formed host, which may begin with `*.`. The rest only has to be free of
  /// spaces and control characters, since services accept `?ids[]=1` and `/users/{id}`, which `uri` refuses.
  static func isURL(_ text: String) -> Bool {
    guard let separator: Range<String.Index> = text.firstRange(of: "://"),
      case let authority = text[separator.upperBound...].utf8.prefix(while: {
        !"/?#".utf8.contains($0)
      }),
      case let origin = String(text[..<separator.upperBound])
        + String(decoding: authority, as: UTF8.self),
      URIFormats.isURI(origin, .international),
      URIReference(origin).authority?.utf8.count == authority.count,
      text.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7f }),
      let address: ArraySlice<UInt8> = Array(authority).split(
        separator: UInt8(ascii: "@"), omittingEmptySubsequences: false
      ).last
    else { return false }
    return isHost((host(beforePortOf: address) ?? address).trimmingPrefix("*.".utf8))
  }

  /// Returns true for `HOST:PORT`. An address to listen on may omit the host.
  static func isHostAndPort(_ text: String) -> Bool {
    host(beforePortOf: Array(text.utf8)[...]).map { $0.isEmpty || isHost($0) } ?? false
  }

  /// Returns nil unless the address ends in a valid port.
  private static func host(beforePortOf address: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    guard let separator: Int = address.lastIndex(of: colon),
      let port: Int = number(address[(separator + 1)...]), port <= UInt16.max
    else { return nil }
    return address[..<separator]
  }

  private static func isHost(_ host: ArraySlice<UInt8>) -> Bool {
    if host.first == UInt8(ascii: "["), host.last == UInt8(ascii: "]") {
      return AddressFormats.isIPv6(host.dropFirst().dropLast())
    }
    let dot = UInt8(ascii: ".")
    if host.allSatisfy({ $0.isASCIIDigit || $0 == dot }) { return AddressFormats.isIPv4(host) }
    // Resolvers accept more ASCII names than IDNA does, such as `my_service` and `db--primary`.
    let name: ArraySlice<UInt8> = host.last == dot ? host.dropLast() : host
    guard name.allSatisfy({ $0 < 0x80 }) else {
      return HostFormats.isHostname(String(decoding: name, as: UTF8.self), .international)
    }
    return name.split(separator: dot, omittingEmptySubsequences: false).allSatisfy { label in
      (1...63).contains(label.count) && label.first != UInt8(ascii: "-")
        && label.last != UInt8(ascii: "-")
        && label.allSatisfy { $0.isASCIILetter || $0.isASCIIDigit || "-_".utf8.contains($0) }
    }
  }

  private static func number(_ digits: ArraySlice<UInt8>) -> Int? {
    digits.allSatisfy(\.isASCIIDigit) ? Int(String(decoding: digits, as: UTF8.self)) : nil
  }
}
