extension Quoting {
  private static let unreserved: [Bool] = (0...UInt8.max).map { byte in
    switch Unicode.Scalar(byte) {
    case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": true
    default: false
    }
  }

  /// Percent-encodes every byte except the unreserved characters of RFC 3986, section 2.3. The
  /// result is safe as a user name, a password, a path segment or a query value.
  ///
  /// - Parameter times: the number of times to encode; 0 returns the bytes unchanged.
  package static func url(_ bytes: some Sequence<UInt8>, times: Int = 1) -> [UInt8] {
    guard times > 0 else { return Array(bytes) }
    let digits: [UInt8] = Array("0123456789ABCDEF".utf8)
    // Each further pass changes only the percent sign.
    let start: [UInt8] = Array(("%" + String(repeating: "25", count: times - 1)).utf8)
    var encoded: [UInt8] = []
    for byte in bytes {
      if unreserved[Int(byte)] {
        encoded.append(byte)
      } else {
        encoded += start
        encoded.append(digits[Int(byte >> 4)])
        encoded.append(digits[Int(byte & 15)])
      }
    }
    return encoded
  }

  /// Percent-encodes the UTF-8 of a string.
  package static func url(_ text: String) -> String {
    String(decoding: url(text.utf8), as: UTF8.self)
  }
}
