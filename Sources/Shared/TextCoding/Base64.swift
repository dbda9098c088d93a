package import Foundation

/// The forms of base64 (RFC 4648). Decoding accepts only the one text that encoding gives, so that no
/// change of a text goes unnoticed.
package enum Base64: Sendable {
  case padded, unpadded
  /// Without padding, and with `-` and `_`.
  case url

  package func encode(_ bytes: some Sequence<UInt8>) -> String {
    var digits = [UInt8](Data(bytes).base64EncodedData())
    while self != .padded, digits.last == UInt8(ascii: "=") { digits.removeLast() }
    if self == .url { digits = digits.map(Base64.inOtherAlphabet) }
    return String(decoding: digits, as: UTF8.self)
  }

  package func decode(_ text: some StringProtocol) -> [UInt8]? {
    var digits = self == .url ? text.utf8.map(Base64.inOtherAlphabet) : Array(text.utf8)
    while digits.count % 4 != 0 { digits.append(UInt8(ascii: "=")) }
    guard let bytes = Data(base64Encoded: Data(digits)), encode(bytes) == text else { return nil }
    return [UInt8](bytes)
  }

  /// Decodes either alphabet, with or without padding. Use it for the parts of a JWT, which some
  /// issuers pad.
  package static func decodeLeniently(_ text: some StringProtocol) -> Data? {
    let standard: String = String(text).replacing("-", with: "+").replacing("_", with: "/")
    return Data(base64Encoded: standard + String(repeating: "=", count: -standard.utf8.count & 3))
  }

  package static func isURLDigit(_ byte: UInt8) -> Bool {
    switch Unicode.Scalar(byte) {
    case "a"..."z", "A"..."Z", "0"..."9", "-", "_": true
    default: false
    }
  }

  private static func inOtherAlphabet(_ digit: UInt8) -> UInt8 {
    switch Unicode.Scalar(digit) {
    case "+": UInt8(ascii: "-")
    case "-": UInt8(ascii: "+")
    case "/": UInt8(ascii: "_")
    case "_": UInt8(ascii: "/")
    default: digit
    }
  }
}
