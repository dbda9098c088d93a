import ConfigModel

/// A text into which references put values. If one of them is a secret, the whole text becomes one.
struct JoinedText {
  /// The parts up to the last secret, and the text after it.
  private var parts: [SecretScalar.Part] = []
  private var rest = ""
  private(set) var byteCount = 0

  var content: ConfigValue.Content {
    parts.isEmpty ? .string(rest) : .secret(SecretScalar(.string, parts: parts + [.text(rest)]))
  }

  mutating func append(_ text: String) {
    rest += text
    byteCount += text.utf8.count
  }

  /// - Parameter encodings: the number of times to percent-encode the value.
  /// - Returns: false if the value has no text, as a list.
  mutating func append(_ value: ConfigValue, encodings: Int) -> Bool {
    switch value.content {
    case .string(let text), .number(let text):
      append(SecretScalar.Part.text(text).percentEncoded(times: encodings).written)
    case .boolean(let flag): append(String(flag))
    case .secret(var scalar):
      scalar.parts = scalar.parts.map { $0.percentEncoded(times: encodings) }
      parts += [.text(rest)] + scalar.parts
      rest = ""
      // Each part takes memory, even if it is short.
      byteCount += scalar.byteCount + scalar.parts.count * MemoryLayout<SecretScalar.Part>.stride
    case .null, .sequence, .map: return false
    }
    return true
  }
}
