import Glibc

/// Conversion to UTF-8 from encodings that Git names. The names are those of iconv(3).
enum TextEncoding {
  private static let pieceBytes = 64 << 10

  /// Converts the bytes up to the first NUL to UTF-8; nil as in the function for arrays.
  static func utf8(from text: UnsafePointer<CChar>, in encoding: String) -> [UInt8]? {
    utf8(
      from: UnsafeBufferPointer(start: text, count: strlen(text)).map(UInt8.init(bitPattern:)),
      in: encoding)
  }

  /// Converts bytes to UTF-8.
  ///
  /// - Returns: nil if the bytes are no text in that encoding, or if iconv does not know the
  ///   encoding.
  static func utf8(from bytes: [UInt8], in encoding: String) -> [UInt8]? {
    guard let builtin = Builtin(named: encoding) else {
      return convertWithIconv(bytes, from: encoding)
    }
    return builtin.decode(bytes).map { Array($0.utf8) }
  }

  static func isSupported(_ encoding: String) -> Bool { utf8(from: [UInt8](), in: encoding) != nil }

  static func convertWithIconv(_ bytes: [UInt8], from name: String) -> [UInt8]? {
    guard let converter = iconv_open("UTF-8", name), converter != iconv_t(bitPattern: -1) else {
      return nil
    }
    defer { iconv_close(converter) }
    var input = bytes.map { CChar(bitPattern: $0) }
    var output: [UInt8] = []
    let isWhole = input.withUnsafeMutableBufferPointer { buffer in
      var (source, left) = (buffer.baseAddress, buffer.count)
      var piece = [CChar](repeating: 0, count: pieceBytes)
      while left > 0 {
        let (result, written) = piece.withUnsafeMutableBufferPointer { target in
          var (place, room) = (target.baseAddress, target.count)
          let result = iconv(converter, &source, &left, &place, &room)
          return (result, target.count - room)
        }
        output += piece.prefix(written).map { UInt8(bitPattern: $0) }
        // E2BIG only says that `piece` is full. The loop goes on with the rest.
        if result == Int(bitPattern: UInt.max), errno != E2BIG { return false }
      }
      return true
    }
    return isWhole ? output : nil
  }
}
