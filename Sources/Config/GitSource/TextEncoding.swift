import Foundation
import TextCoding

extension String {
  /// The IANA names for other spellings that Git accepts.
  private static let ianaNames: [String: String] = [
    "utf8": "utf-8", "utf16": "utf-16", "utf-16le-bom": "utf-16", "utf-16be-bom": "utf-16",
    "latin-1": "iso-8859-1", "iso8859-1": "iso-8859-1", "cp1252": "windows-1252",
  ]

  /// Decodes bytes from an encoding that a commit or `.gitattributes` declares.
  ///
  /// - Returns: nil if the bytes are not valid in that encoding, or if Foundation doesn't support it.
  init?(bytes: some Collection<UInt8>, gitEncoding declared: String) {
    let name: String = String.ianaNames[declared.lowercased()] ?? declared.lowercased()
    // Git refuses both, whereas Foundation would drop a partial code unit, and assume a byte order.
    let unitBytes: Int = name.hasPrefix("utf-16") ? 2 : name.hasPrefix("utf-32") ? 4 : 1
    guard bytes.count.isMultiple(of: unitBytes),
      name != "utf-16" || bytes.isEmpty || bytes.hasUTF16Mark,
      let encoding = String.Encoding(ianaName: name)
    else { return nil }
    self.init(bytes: bytes, encoding: encoding)
  }
}
