import Foundation

/// The forms of base64 (RFC 4648). Decoding accepts only the one text that encoding gives, so that no
/// change of a text goes unnoticed.
public enum Base64: Sendable {
  case padded, unpadded
  /// Without padding, and with `-` and `_`.
  case url

  public func encode(_ bytes: some Sequence<UInt8>) -> String {
    var digits = [UInt8](Data(bytes).base64EncodedData())
    while self != .padded, digits.last == UInt8(ascii: "=") { digits.removeLast() }
    if self == .url { digits = digits.map(Base64.inOtherAlphabet) }
    return String(decoding: digits, as: UTF8.self)
  }

  public func decode(_ text: some StringProtocol) -> [UInt8]? {
    var digits = self == .url ? text.utf8.map(Base64.inOtherAlphabet) : Array(text.utf8)
    while digits.count % 4 != 0 { digits.append(UInt8(ascii: "=")) }
    guard let bytes = Data(base64Encoded: Data(digits)), encode(bytes) == text else { return nil }
    return [UInt8](bytes)
  }

  static func isURLDigit(_ byte: UInt8) -> Bool {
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
