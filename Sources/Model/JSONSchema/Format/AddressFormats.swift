import Foundation

/// Format checks of IP addresses.
enum AddressFormats {
  /// Returns whether the text is an IPv4 address: four decimal numbers without leading zeros (RFC
  /// 2673 §3.2).
  static func isIPv4(_ text: String) -> Bool { isIPv4(Array(text.utf8)[...]) }

  /// Returns whether the text is an IPv6 address without a zone (RFC 4291 §2.2).
  static func isIPv6(_ text: String) -> Bool { isIPv6(Array(text.utf8)[...]) }

  static func isIPv4(_ bytes: ArraySlice<UInt8>) -> Bool { isAddress(bytes, of: AF_INET) }

  static func isIPv6(_ bytes: ArraySlice<UInt8>) -> Bool { isAddress(bytes, of: AF_INET6) }

  private static func isAddress(_ bytes: ArraySlice<UInt8>, of family: Int32) -> Bool {
    var address = in6_addr()
    // C would stop reading at a NUL.
    return !bytes.contains(0)
      && inet_pton(family, String(decoding: bytes, as: UTF8.self), &address) == 1
  }
}

/// Format checks of mail addresses (RFC 5321 §4.1.2) and international ones (RFC 6531).
enum MailFormats {
  static func isAddress(_ text: String, _ repertoire: Format.Repertoire) -> Bool {
    let scalars = Array(text.unicodeScalars)
    guard let at = scalars.lastIndex(of: "@"), at > 0 else { return false }
    return isLocalPart(scalars[..<at], repertoire) && isDomain(scalars[(at + 1)...], repertoire)
  }

  private static func isLocalPart(
    _ scalars: ArraySlice<Unicode.Scalar>, _ repertoire: Format.Repertoire
  ) -> Bool {
    func isAllowed(_ scalar: Unicode.Scalar) -> Bool {
      repertoire == .international && !scalar.isASCII
    }
    if scalars.first == "\"" {
      guard scalars.count >= 2, scalars.last == "\"" else { return false }
      var rest = scalars.dropFirst().dropLast()
      while let scalar = rest.popFirst() {
        switch scalar {
        case "\\":
          guard let next = rest.popFirst(), (" "..."~").contains(next) else { return false }
        case "\"": return false
        default: guard (" "..."~").contains(scalar) || isAllowed(scalar) else { return false }
        }
      }
      return true
    }
    let atoms = scalars.split(separator: ".", omittingEmptySubsequences: false)
    return atoms.allSatisfy { atom in
      !atom.isEmpty
        && atom.allSatisfy { scalar in
          if scalar.isASCII {
            let byte = UInt8(ascii: scalar)
            return byte.isASCIILetter || byte.isASCIIDigit
              || "!#$%&'*+-/=?^_`{|}~".unicodeScalars.contains(scalar)
          }
          return isAllowed(scalar)
        }
    }
  }

  private static func isDomain(
    _ scalars: ArraySlice<Unicode.Scalar>, _ repertoire: Format.Repertoire
  ) -> Bool {
    var text = String.UnicodeScalarView()
    text.append(contentsOf: scalars)
    guard scalars.first == "[", scalars.last == "]" else {
      return HostFormats.isHostname(String(text), repertoire)
    }
    let inner = Array(String(text).utf8.dropFirst().dropLast())
    let mark = "IPv6:"
    return inner.starts(with: mark.utf8)
      ? AddressFormats.isIPv6(inner.dropFirst(mark.utf8.count)) : AddressFormats.isIPv4(inner[...])
  }
}
