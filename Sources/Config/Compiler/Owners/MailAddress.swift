/// A mail address, compared by its bytes and without regard to the case of ASCII letters. Other
/// letters count as different, even if they look alike.
struct MailAddress: Hashable, Comparable, Sendable {
  private let bytes: [UInt8]

  init(_ text: String) { bytes = MailAddress.lowercased(text) }

  static func lowercased(_ text: String) -> [UInt8] {
    text.utf8.map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }
  }

  var text: String { String(decoding: bytes, as: UTF8.self) }
  var isEmpty: Bool { bytes.isEmpty }

  static func < (left: MailAddress, right: MailAddress) -> Bool {
    left.bytes.lexicographicallyPrecedes(right.bytes)
  }
}
