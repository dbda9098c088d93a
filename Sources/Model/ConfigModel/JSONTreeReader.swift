import Foundation

/// A value that `JSONTreeReader` can build.
package protocol JSONTree {
  static var null: Self { get }
  static func boolean(_ value: Bool) -> Self
  /// Creates a number from its digits, in JSON syntax.
  static func number(_ digits: String) -> Self
  static func string(_ text: String) -> Self
  static func list(_ items: [Self]) -> Self
  static func map(_ members: [ExactText: Self]) -> Self
}

/// Reads the JSON of a stored value (RFC 8259). Foundation's readers round numbers, and the compiler's would bring
/// its C libraries into every service.
package struct JSONTreeReader<Tree: JSONTree> {
  private var rest: ArraySlice<UInt8>

  /// Returns nil if the bytes are no JSON, or nest deeper than `TypeMark.depthLimit`.
  package static func read(_ bytes: [UInt8]) -> Tree? {
    var reader = JSONTreeReader(rest: bytes[...])
    let value = reader.value(depth: 0)
    return reader.rest.isEmpty ? value : nil
  }

  private mutating func value(depth: Int) -> Tree? {
    guard depth <= TypeMark.depthLimit else { return nil }
    skipSpace()
    defer { skipSpace() }
    if take("{") { return map(depth: depth + 1) }
    if take("[") { return list(depth: depth + 1) }
    if take("null") { return .null }
    if take("true") { return .boolean(true) }
    if take("false") { return .boolean(false) }
    return rest.first == UInt8(ascii: "\"") ? string().map(Tree.string) : number()
  }

  private mutating func map(depth: Int) -> Tree? {
    var members: [ExactText: Tree] = [:]
    skipSpace()
    while !take("}") {
      guard members.isEmpty || take(","), let name = name(), take(":"),
        let member = value(depth: depth),
        members.updateValue(member, forKey: ExactText(name)) == nil
      else { return nil }
    }
    return .map(members)
  }

  private mutating func name() -> String? {
    skipSpace()
    defer { skipSpace() }
    return rest.first == UInt8(ascii: "\"") ? string() : nil
  }

  private mutating func list(depth: Int) -> Tree? {
    var items: [Tree] = []
    skipSpace()
    while !take("]") {
      guard items.isEmpty || take(","), let item = value(depth: depth) else { return nil }
      items.append(item)
    }
    return .list(items)
  }

  private mutating func string() -> String? {
    let start = rest
    var hasEscapes = false
    rest.removeFirst()
    while true {
      rest = rest.drop { $0 >= 0x20 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }
      if take("\"") { break }
      guard take("\\"), let escaped: UInt8 = rest.popFirst(), escaped >= 0x20 else { return nil }
      hasEscapes = true
    }
    let quoted = start[..<rest.startIndex]
    return hasEscapes
      ? try? JSONDecoder().decode(String.self, from: Data(quoted))
      : String(validating: quoted.dropFirst().dropLast(), as: UTF8.self)
  }

  private mutating func number() -> Tree? {
    let start = rest
    _ = take("-")
    guard take("0") || takeDigits(), !take(".") || takeDigits() else { return nil }
    if take("e") || take("E") {
      _ = take("+") || take("-")
      guard takeDigits() else { return nil }
    }
    return .number(String(decoding: start[..<rest.startIndex], as: UTF8.self))
  }

  private mutating func take(_ text: String) -> Bool {
    guard rest.starts(with: text.utf8) else { return false }
    rest = rest.dropFirst(text.utf8.count)
    return true
  }

  private mutating func takeDigits() -> Bool {
    let count = rest.count
    rest = rest.drop { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
    return rest.count < count
  }

  private mutating func skipSpace() {
    rest = rest.drop {
      $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r")
        || $0 == UInt8(ascii: "\t")
    }
  }
}
