import ConfigModel

/// A built-in schema, read from JSON without line numbers.
struct JSONLiteral: JSONTree {
  private static let place = SourceSpan(file: "json-schema.org")

  private let value: ConfigValue

  private init(_ content: ConfigValue.Content) {
    value = ConfigValue(content, at: Self.place)
  }

  /// Returns the value of a string that must be valid JSON.
  static func value(of text: String) -> ConfigValue {
    guard let literal = JSONTreeReader<Self>.read(Array(text.utf8)) else {
      preconditionFailure("a built-in schema is malformed")
    }
    return literal.value
  }

  static var null: Self { Self(.null) }
  static func boolean(_ value: Bool) -> Self { Self(.boolean(value)) }
  static func number(_ digits: String) -> Self { Self(.number(digits)) }
  static func string(_ text: String) -> Self { Self(.string(text)) }
  static func list(_ items: [Self]) -> Self { Self(.sequence(items.map(\.value))) }

  static func map(_ members: [ExactText: Self]) -> Self {
    let sorted: [ConfigValue.Member] = members.sorted { $0.key < $1.key }.map { name, member in
      ConfigValue.Member(key: name.description, keySpan: place, value: member.value)
    }
    return Self(.map(sorted))
  }
}
