package import ConfigModel

extension ConfigValue {
  /// Encoding that two values share only if they are equal (2020-12 core §4.2.2). Numbers compare
  /// by their value, and the order of keys in a map does not count.
  var canonicalBytes: [UInt8] {
    var bytes: [UInt8] = []
    appendCanonical(to: &bytes)
    return bytes
  }

  private func appendCanonical(to bytes: inout [UInt8]) {
    func append(_ text: String, as kind: Unicode.Scalar) {
      bytes.append(UInt8(ascii: kind))
      bytes += "\(text.utf8.count):".utf8
      bytes += text.utf8
    }
    switch content {
    case .null: bytes += "z".utf8
    case .boolean(let flag): bytes += (flag ? "t" : "f").utf8
    case .number(let text): append(ExactNumber(json: text)?.canonical ?? text, as: "n")
    case .string(let text): append(text, as: "s")
    case .secret(let scalar): append(scalar.parts.map(\.written).joined(), as: "x")
    case .sequence(let items):
      bytes += "[".utf8
      for item in items { item.appendCanonical(to: &bytes) }
      bytes += "]".utf8
    case .map(let members):
      bytes += "{".utf8
      for member in members.sorted(by: { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }) {
        append(member.key, as: "k")
        member.value.appendCanonical(to: &bytes)
      }
      bytes += "}".utf8
    }
  }

  /// Size of the value for limits: 1 for each value in it, and 1 for each byte of keys, strings and
  /// numbers.
  var weight: Int {
    switch content {
    case .null, .boolean, .secret: 1
    case .number(let text), .string(let text): 1 + text.utf8.count
    case .sequence(let items): items.reduce(1) { $0 + $1.weight }
    case .map(let members): members.reduce(1) { $0 + $1.key.utf8.count + $1.value.weight }
    }
  }

  var types: TypeSet {
    switch content {
    case .null: .null
    case .boolean: .boolean
    case .number(let text):
      ExactNumber(json: text)?.isInteger == true ? [.number, .integer] : .number
    case .string: .string
    case .secret(let scalar): scalar.type.types
    case .sequence: .array
    case .map: .object
    }
  }

  /// JSON type of the value with its article, for messages.
  var kindName: String {
    switch content {
    case .null: "null"
    case .boolean: "a boolean"
    case .number: types.contains(.integer) ? "an integer" : "a number"
    case .string: "a string"
    case .secret(let scalar): "a secret \(scalar.type.rawValue)"
    case .sequence: "an array"
    case .map: "an object"
    }
  }

  /// Returns the value as text for a message, cut to `longest` characters. Large maps and lists are
  /// described by their size.
  package func shown(longest: Int = 60) -> String {
    let text: String
    switch content {
    case .string(let string):
      // Cutting by bytes first avoids counting the characters of a huge string.
      let start = String(decoding: string.utf8.prefix(4 * longest), as: UTF8.self)
      text = string.utf8.count > start.utf8.count ? "'\(start)…" : "'\(string)'"
    case .secret: return Plaintext.redacted
    case .map(let members) where members.count > 3: return "an object of \(members.count) keys"
    case .sequence(let items) where items.count > 10: return "an array of \(items.count) items"
    case .map, .sequence, .null, .boolean, .number:
      text = String(decoding: canonicalJSON(nulls: .kept).prefix(4 * longest), as: UTF8.self)
    }
    return text.count <= longest ? text : text.prefix(longest - 1) + "…"
  }
}
