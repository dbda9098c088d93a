import Foundation
package import RecordModel

typealias JSONReader = JSONTreeReader<ValueTree>

/// Keys as nested maps, with the lists and documents in their values.
package enum ValueTree: Hashable, Sendable, JSONTree {
  /// The value of a key, whose type `typed` tells.
  case stored(ConfigKeys.Entry)
  case null
  case boolean(Bool)
  /// A number in JSON syntax, with all of its digits.
  case number(String)
  case string(String)
  case list([ValueTree])
  case map([ExactText: ValueTree])

  /// Nests keys by their segments.
  ///
  /// - Throws: `ConfigRejection` if a key has both a value and keys below it, or too many segments.
  package init(_ keys: ConfigKeys) throws(ConfigRejection) {
    self = .map([:])
    for (name, entry) in keys.sorted {
      let path = name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        .map { ValueTree.unescaped(String(decoding: $0, as: UTF8.self)) }
      guard path.count <= ConsumerLimits.depth else {
        throw ConfigRejection("more than \(ConsumerLimits.depth) segments", key: keys.prefix + name)
      }
      guard insert(entry, at: path[...]) else {
        throw ConfigRejection("another key has a value at or above it", key: keys.prefix + name)
      }
    }
  }

  /// The tree with a type at its top. A stored value gets the type that it has in Git, and stays `stored` if it is not
  /// UTF-8.
  package var typed: ValueTree {
    guard case .stored(let entry) = self, let text = String(validating: entry.bytes, as: UTF8.self)
    else { return self }
    switch entry.type {
    case .string, .map: return .string(text)
    case .null: return .null
    case .number: return .number(text)
    case .boolean: return .boolean(text == "true")
    case .json: return JSONReader.read(entry.bytes) ?? .string(text)
    }
  }

  /// True for a null, whether it is in a document or a key of its own.
  package var isNull: Bool {
    guard case .stored(let entry) = self else { return self == .null }
    return entry.mark == .null && entry.bytes.isEmpty
  }

  /// The tree as a reader that expects a list or a map sees it: a stored string may spell one.
  package var unmarked: ValueTree {
    guard case .stored(let entry) = self, entry.mark == .string else { return self }
    return .stored(ConfigKeys.Entry(entry.bytes, isSecret: entry.isSecret))
  }

  /// The items of a list, or of a map whose names count from 0, as `lists: indexed` publishes them.
  package var items: [ValueTree]? {
    switch typed {
    case .list(let items): return items
    case .map(let members) where members["0"] != nil:
      let items = (0..<members.count).compactMap { members[ExactText(String($0))] }
      return items.count == members.count ? items : nil
    default: return nil
    }
  }

  /// The text of a stored value or a scalar; nil for anything else.
  package var text: String? {
    switch self {
    case .stored(let entry): isNull ? nil : String(validating: entry.bytes, as: UTF8.self)
    case .string(let text), .number(let text): text
    case .boolean(let value): String(value)
    case .null, .list, .map: nil
    }
  }

  /// True if the tree is, or has, the value of a secret key.
  package var hasSecret: Bool {
    switch self {
    case .stored(let entry): entry.isSecret
    case .map(let members): members.values.contains(where: \.hasSecret)
    default: false
    }
  }

  /// Returns a name of a map as the segment of a key.
  package static func escaped(_ name: String) -> String {
    name.replacingOccurrences(of: "%", with: "%25", options: .literal)
      .replacingOccurrences(of: "/", with: "%2F", options: .literal)
  }

  /// Returns the segment of a key as a name of a map.
  package static func unescaped(_ segment: String) -> ExactText {
    guard segment.utf8.contains(UInt8(ascii: "%")) else { return ExactText(segment) }
    return ExactText(
      segment.replacingOccurrences(of: "%2F", with: "/", options: .literal)
        .replacingOccurrences(of: "%25", with: "%", options: .literal))
  }

  /// - Returns: false if a value is in the way.
  private mutating func insert(_ entry: ConfigKeys.Entry, at path: ArraySlice<ExactText>) -> Bool {
    // An empty map is published as `{}`, and a client may have put keys into it since.
    if case .stored(let own) = self, own.bytes.elementsEqual("{}".utf8) { self = .map([:]) }
    guard case .map(var members) = self, let name = path.first else { return false }
    // With a single owner the members change without a copy.
    self = .null
    defer { self = .map(members) }
    guard path.count > 1 else { return members.updateValue(.stored(entry), forKey: name) == nil }
    return members[name, default: .map([:])].insert(entry, at: path.dropFirst())
  }
}
