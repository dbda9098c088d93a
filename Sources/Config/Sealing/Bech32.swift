/// Bech32 (BIP 173) without its limit of length, as age writes keys.
enum Bech32 {
  private static let alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l".utf8)
  private static let generator: [UInt32] = [
    0x3b6a_57b2, 0x2650_8e6d, 0x1ea1_19fa, 0x3d42_33dd, 0x2a14_62b3,
  ]
  private static let checksumDigits = 6

  /// - Parameter prefix: in lower case.
  static func encode(_ bytes: [UInt8], prefix: String) -> String {
    let digits = regroup(bytes, from: 8, to: 5)
    let name = prefix.utf8.map { $0 >> 5 } + [0] + prefix.utf8.map { $0 & 31 }
    let sum = remainder(of: name + digits + repeatElement(0, count: checksumDigits)) ^ 1
    let checksum = (0..<checksumDigits).reversed().map { UInt8((sum >> UInt32(5 * $0)) & 31) }
    return prefix + "1"
      + String(decoding: (digits + checksum).map { alphabet[Int($0)] }, as: UTF8.self)
  }

  /// Returns the prefix in lower case and the bytes; nil if the text is malformed or its checksum wrong.
  static func decode(_ text: String) -> (prefix: String, bytes: [UInt8])? {
    let text = text.lowercased()
    guard let separator = text.lastIndex(of: "1") else { return nil }
    let digits = text[separator...].utf8.dropFirst().dropLast(checksumDigits)
      .compactMap { alphabet.firstIndex(of: $0).map(UInt8.init) }
    let prefix = String(text[..<separator])
    let bytes = Array(regroup(digits, from: 5, to: 8).prefix(digits.count * 5 / 8))
    return encode(bytes, prefix: prefix) == text ? (prefix, bytes) : nil
  }

  /// Cuts the bits of `groups` into groups of another width, and fills the last one with zeros.
  private static func regroup(_ groups: [UInt8], from width: Int, to wanted: Int) -> [UInt8] {
    var result: [UInt8] = []
    var (pending, bits) = (0, 0)
    for group in groups {
      (pending, bits) = (pending << width | Int(group), bits + width)
      while bits >= wanted {
        bits -= wanted
        result.append(UInt8(pending >> bits))
        pending &= (1 << bits) - 1
      }
    }
    return bits > 0 ? result + [UInt8(pending << (wanted - bits))] : result
  }

  private static func remainder(of digits: [UInt8]) -> UInt32 {
    digits.reduce(1) { sum, digit in
      var next = (sum & 0x1ff_ffff) << 5 ^ UInt32(digit)
      for (bit, term) in generator.enumerated() where (sum >> (25 + bit)) & 1 == 1 { next ^= term }
      return next
    }
  }
}
