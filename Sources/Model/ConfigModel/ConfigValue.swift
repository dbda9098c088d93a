/// A value of a structured file, with its place in that file.
public struct ConfigValue: Hashable, Sendable {
  public indirect enum Content: Hashable, Sendable {
    case null
    case boolean(Bool)
    /// A number in JSON syntax, with all of its digits.
    case number(String)
    case string(String)
    case secret(SecretScalar)
    case sequence([ConfigValue])
    /// The members in the order of the file. No key occurs twice.
    case map([Member])
  }

  public struct Member: Hashable, Sendable {
    public var key: String
    public var keySpan: SourceSpan
    public var value: ConfigValue

    public init(key: String, keySpan: SourceSpan, value: ConfigValue) {
      self.key = key
      self.keySpan = keySpan
      self.value = value
    }
  }

  public var content: Content
  public var span: SourceSpan

  public init(_ content: Content, at span: SourceSpan) {
    self.content = content
    self.span = span
  }

  /// The value of a member; nil if the key is missing or the value is not a map.
  public subscript(_ key: String) -> ConfigValue? {
    guard case .map(let members) = content else { return nil }
    return members.first { $0.key.utf8.elementsEqual(key.utf8) }?.value
  }
}

extension ConfigValue {
  /// The treatment of map members that have no value (`isNothing`).
  public enum Nulls: Sendable { case dropped, kept }

  /// Returns compact JSON with map keys sorted by code point and minimal escaping.
  ///
  /// Nulls inside a sequence are always kept, including those in its maps. A secret is `"(sealed)"`.
  public func canonicalJSON(nulls: Nulls) -> [UInt8] {
    var bytes: [UInt8] = []
    writeJSON(to: &bytes, nulls: nulls)
    return bytes
  }

  private func writeJSON(to bytes: inout [UInt8], nulls: Nulls) {
    switch content {
    case .null: bytes += Array("null".utf8)
    case .boolean(let value): bytes += Array((value ? "true" : "false").utf8)
    case .number(let digits): bytes += Array(digits.utf8)
    case .string(let text): ConfigValue.writeJSON(text, to: &bytes)
    case .secret: ConfigValue.writeJSON(Plaintext.redacted, to: &bytes)
    case .sequence(let items):
      bytes.append(UInt8(ascii: "["))
      for (index, item) in items.enumerated() {
        if index > 0 { bytes.append(UInt8(ascii: ",")) }
        item.writeJSON(to: &bytes, nulls: .kept)
      }
      bytes.append(UInt8(ascii: "]"))
    case .map(let members):
      bytes.append(UInt8(ascii: "{"))
      // The byte order of UTF-8 equals the order of code points.
      let sorted = members.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
      var isFirst = true
      for member in sorted {
        if nulls == .dropped, member.value.isNothing { continue }
        if !isFirst { bytes.append(UInt8(ascii: ",")) }
        isFirst = false
        ConfigValue.writeJSON(member.key, to: &bytes)
        bytes.append(UInt8(ascii: ":"))
        member.value.writeJSON(to: &bytes, nulls: nulls)
      }
      bytes.append(UInt8(ascii: "}"))
    }
  }

  /// True for null, and for a non-empty map whose members are all null or such maps.
  public var isNothing: Bool {
    switch content {
    case .null: true
    case .map(let members): !members.isEmpty && members.allSatisfy { $0.value.isNothing }
    default: false
    }
  }

  private static func writeJSON(_ text: String, to bytes: inout [UInt8]) {
    bytes.append(UInt8(ascii: "\""))
    var text: String = text
    text.withUTF8 { source in
      var start: Int = 0
      for offset in source.indices {
        let byte: UInt8 = source[offset]
        guard byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") else {
          continue
        }
        bytes.append(contentsOf: UnsafeBufferPointer(rebasing: source[start..<offset]))
        bytes.append(contentsOf: jsonEscape(of: byte).utf8)
        start = offset + 1
      }
      bytes.append(contentsOf: UnsafeBufferPointer(rebasing: source[start...]))
    }
    bytes.append(UInt8(ascii: "\""))
  }

  /// Returns the shortest escape of a control character, a quote or a backslash.
  private static func jsonEscape(of byte: UInt8) -> String {
    switch byte {
    case UInt8(ascii: "\""): "\\\""
    case UInt8(ascii: "\\"): "\\\\"
    case 0x08: "\\b"
    case 0x09: "\\t"
    case 0x0a: "\\n"
    case 0x0c: "\\f"
    case 0x0d: "\\r"
    default: (byte < 0x10 ? "\\u000" : "\\u00") + String(byte, radix: 16)
    }
  }
}
