/// A text that is compared by its bytes, as names and keys in the store are. Swift's own comparison
/// takes two spellings of one letter in Unicode for the same.
public struct ExactText: Hashable, Comparable, Sendable, Codable, ExpressibleByStringLiteral,
  CustomStringConvertible
{
  public let description: String

  public init(_ text: String) { description = text }
  public init(stringLiteral text: String) { description = text }

  public init(from decoder: any Decoder) throws {
    description = try decoder.singleValueContainer().decode(String.self)
  }

  public func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(description)
  }

  public var bytes: [UInt8] { Array(description.utf8) }
  public var isFolder: Bool { description.utf8.last == UInt8(ascii: "/") }

  public static func == (left: ExactText, right: ExactText) -> Bool {
    left.description.utf8.count == right.description.utf8.count
      && ConfigPath(escaped: left.description) == ConfigPath(escaped: right.description)
  }

  public func hash(into hasher: inout Hasher) {
    ConfigPath(escaped: description).hash(into: &hasher)
  }

  public static func < (left: ExactText, right: ExactText) -> Bool {
    left.description.utf8.lexicographicallyPrecedes(right.description.utf8)
  }
}
