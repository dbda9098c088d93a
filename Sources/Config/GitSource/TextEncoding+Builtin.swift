/// The encodings that need no iconv module, which the static binary can't load.
extension TextEncoding {
  enum ByteOrder { case little, big }

  enum Builtin {
    case utf8
    case latin1
    /// Without a byte order, a byte order mark decides. The default is little-endian, as in glibc.
    case utf16(ByteOrder?)
    case utf32(ByteOrder?)

    init?(named name: String) {
      switch name.uppercased().filter({ $0 != "-" && $0 != "_" }) {
      case "UTF8": self = .utf8
      case "ISO88591", "LATIN1": self = .latin1
      // The names that end in `-BOM` are Git's own.
      case "UTF16", "UTF16LEBOM", "UTF16BEBOM": self = .utf16(nil)
      case "UTF16LE": self = .utf16(.little)
      case "UTF16BE": self = .utf16(.big)
      case "UTF32": self = .utf32(nil)
      case "UTF32LE": self = .utf32(.little)
      case "UTF32BE": self = .utf32(.big)
      default: return nil
      }
    }

    /// Returns nil if the bytes are not valid in this encoding.
    func decode(_ bytes: [UInt8]) -> String? {
      switch self {
      case .utf8: String(validating: bytes, as: UTF8.self)
      case .latin1: String(decoding: bytes.map(UInt16.init), as: UTF16.self)
      case .utf16(let order): Builtin.decode(bytes, as: UTF16.self, order: order)
      case .utf32(let order): Builtin.decode(bytes, as: UTF32.self, order: order)
      }
    }

    private static func decode<Codec: Unicode.Encoding>(
      _ bytes: [UInt8], as codec: Codec.Type, order: ByteOrder?
    ) -> String? {
      let width: Int = MemoryLayout<Codec.CodeUnit>.size
      guard bytes.count.isMultiple(of: width) else { return nil }
      let mark: Codec.CodeUnit = 0xfeff
      var units: [Codec.CodeUnit] = stride(from: 0, to: bytes.count, by: width).map { start in
        bytes[start..<start + width].reduce(0) { $0 << 8 | Codec.CodeUnit($1) }
      }
      if (order ?? (units.first == mark ? .big : .little)) == .little {
        units = units.map { $0.byteSwapped }
      }
      if order == nil, units.first == mark { units.removeFirst() }
      return String(validating: units, as: codec)
    }
  }
}
