// A mark is a key beside a value, or beside a folder:
//
//     .type:/production/api/version    string
//     .type:/production/api/codes/     map
//
// It is written only for a secret, and where the guess in this file would be wrong. Stored data depends on the guess, so
// it must never change.

/// The type that a value has in Git. The store keeps only bytes, which are the same for `1` and `"1"`.
public enum TypeMark: String, Hashable, Sendable, Codable, CaseIterable {
  case string, number, boolean
  /// A list or a map, as JSON; or a document that is a single string, with its quotes.
  case json
  /// A null, whose value is empty.
  case null
  /// A folder that is a map although its names count from 0.
  case map

  /// The start of the key of every mark.
  public static let prefix: String = ".type:"
  /// Levels of JSON in a value. A deeper value is a string.
  package static let depthLimit: Int = 200

  /// Returns the key of the mark of a key, or of a folder that ends in a slash.
  public static func key(for key: String) -> String { prefix + key }

  /// Returns the key of the mark of a key, or of a folder that ends in a slash.
  public static func key(for key: [UInt8]) -> [UInt8] { Array(prefix.utf8) + key }

  /// Reads the value of a mark; nil if this version does not know it.
  public init?(stored bytes: [UInt8]) {
    self.init(rawValue: String(decoding: bytes, as: UTF8.self))
  }

  /// Returns the type that bytes spell in JSON: `number`, `boolean` or `json`, and otherwise `string`.
  public static func spelled(by bytes: [UInt8]) -> TypeMark {
    guard let first: UInt8 = bytes.first, jsonStarts.contains(first) else { return .string }
    let isTrimmed: Bool = first > 0x20 && bytes[bytes.count - 1] > 0x20
    switch JSONTreeReader<Shape>.read(bytes) {
    case .list, .map: return .json
    case .number where isTrimmed: return .number
    case .boolean where isTrimmed: return .boolean
    default: return .string
    }
  }

  /// Returns the type of a value without a mark. It is the one that the bytes spell, but a scalar secret is a string,
  /// as is a number like `1234e56`: most are passwords and commit ids.
  public static func guess(for bytes: [UInt8], isSecret: Bool = false) -> TypeMark {
    let spelled: TypeMark = spelled(by: bytes)
    guard spelled != .json else { return .json }
    return isSecret || resemblesHash(bytes) ? .string : spelled
  }

  /// Returns the mark that a value needs unless it is a secret; nil if the guess is right.
  ///
  /// - Parameter isString: false if the bytes are the JSON of a number, boolean, list or map.
  public static func needed(for bytes: [UInt8], isString: Bool) -> TypeMark? {
    let actual: TypeMark = isString ? .string : spelled(by: bytes)
    return actual == guess(for: bytes) ? nil : actual
  }

  /// Returns the type of a value. A mark that does not fit the bytes, as after a manual `put`, is ignored.
  public static func type(of bytes: [UInt8], mark: TypeMark?, isSecret: Bool = false) -> TypeMark {
    switch mark {
    case .string: .string
    case .null where bytes.isEmpty: .null
    case .json where isQuoted(bytes): .json
    case let mark? where mark == spelled(by: bytes): mark
    default: guess(for: bytes, isSecret: isSecret)
    }
  }

  /// Returns true if a folder with these distinct names is taken for a list unless it has the mark `map`.
  public static func areIndexes(_ names: some Collection<String>) -> Bool {
    let count: Int = names.count
    return count > 0
      && names.allSatisfy { name in
        Int(name).map { (0..<count).contains($0) && String($0) == name } ?? false
      }
  }

  private static let jsonStarts: [UInt8] = Array("{[tf-0123456789 \t\r\n".utf8)

  private static func isQuoted(_ bytes: [UInt8]) -> Bool {
    guard bytes.first == UInt8(ascii: "\""), case .string? = JSONTreeReader<Shape>.read(bytes)
    else {
      return false
    }
    return true
  }

  private static func resemblesHash(_ bytes: [UInt8]) -> Bool {
    bytes.count >= 7 && bytes.contains(UInt8(ascii: "e"))
      && bytes.allSatisfy { "0123456789eE".utf8.contains($0) }
  }

  private enum Shape: JSONTree {
    case null
    case boolean(Bool)
    case number(String)
    case string(String)
    case list([Shape])
    case map([ExactText: Shape])
  }
}
