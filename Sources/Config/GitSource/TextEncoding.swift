import Foundation

extension String {
  /// Decodes bytes from an encoding that a commit or `.gitattributes` declares.
  ///
  /// - Returns: nil if the bytes are not valid in that encoding, or if Foundation doesn't support it.
  init?(bytes: some Sequence<UInt8>, gitEncoding name: String) {
    // Git's `UTF-16LE-BOM` and `UTF-16BE-BOM` are UTF-16 with a byte order mark.
    let ianaName: String = name.uppercased().hasSuffix("E-BOM") ? String(name.dropLast(6)) : name
    guard let encoding = String.Encoding(ianaName: ianaName) else { return nil }
    self.init(bytes: bytes, encoding: encoding)
  }
}
