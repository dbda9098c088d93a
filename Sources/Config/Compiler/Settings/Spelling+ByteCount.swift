import ConfigModel

extension Spelling {
  /// Returns the bytes of a size such as `1048576`, `512KiB` or `1MiB`, or nil if it is malformed.
  static func byteCount(_ value: ConfigValue) -> Int? {
    switch value.content {
    case .number(let digits): return Int(digits).flatMap { $0 > 0 ? $0 : nil }
    case .string(let text):
      for (unit, scale) in [("KiB", 1 << 10), ("MiB", 1 << 20), ("B", 1)]
      where text.hasSuffix(unit) {
        let digits = text.dropLast(unit.count)
        guard digits.utf8.first != UInt8(ascii: "+"), let count = Int(digits), count > 0,
          count < 1 << 30
        else { return nil }
        return count * scale
      }
      return nil
    default: return nil
    }
  }
}
