extension Sequence<UInt8> {
  /// Two lowercase hexadecimal digits for each byte.
  package var hexadecimal: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }

  /// True if the bytes begin with a byte order mark of UTF-16.
  package var hasUTF16Mark: Bool { starts(with: [0xff, 0xfe]) || starts(with: [0xfe, 0xff]) }
}
