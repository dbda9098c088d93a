import Foundation
import RecordModel

/// Decodes a part of a `ValueTree`. The wanted type decides how a stored value is read. No error quotes a secret.
package struct TreeDecoder: Decoder, Sendable {
  /// The treatment of a value whose type in Git is not the wanted one, such as `"8080"` for an `Int`.
  enum Conversions: Sendable { case allowed, refused }

  var conversions: Conversions = .allowed
  private let prefix: String
  private let maps: Set<ExactText>
  private var tree: ValueTree
  package private(set) var codingPath: [any CodingKey] = []
  /// True inside of the value of a secret key.
  private var isInSecret = false
  /// True inside of the value of any key, where a map is never a list.
  private var isInValue: Bool = false
  /// Number of steps of `codingPath` that an error may name. The names inside of a secret are secret, too.
  private var openSteps = 0

  package init(_ keys: ConfigKeys) throws(ConfigRejection) {
    (prefix, tree) = (keys.prefix, try ValueTree(keys))
    maps = keys.maps
  }

  package var userInfo: [CodingUserInfoKey: Any] { [:] }
  package var hasSecret: Bool { isInSecret || tree.hasSecret }

  /// Returns the decoder of a member; nil if it is missing or null.
  package func member(_ name: String) -> TreeDecoder? {
    guard case .map(let members) = container.typed, let member = members[ExactText(name)],
      !member.isNull
    else { return nil }
    return below(PathSegment(stringValue: name), member)
  }

  package func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<
    Key
  > {
    guard case .map(let members) = container.typed else { throw expected("a map") }
    return KeyedDecodingContainer(MapContainer(decoder: self, members: members))
  }

  package func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    guard let items = container.items, isOfKind(.list) else { throw expected("a list") }
    return ListContainer(decoder: self, items: items)
  }

  package func singleValueContainer() -> any SingleValueDecodingContainer { self }

  func below(_ segment: any CodingKey, _ part: ValueTree) -> TreeDecoder {
    var decoder = self
    if case .stored(let entry) = tree, entry.isSecret { decoder.isInSecret = true }
    if case .stored = tree { decoder.isInValue = true }
    decoder.codingPath.append(segment)
    if !decoder.isInSecret { decoder.openSteps += 1 }
    decoder.tree = part
    return decoder
  }

  private var container: ValueTree { conversions == .allowed ? tree.unmarked : tree }

  /// Returns false if conversions are refused, and the value has another type in Git.
  private func isOfKind(_ wanted: ConfigKeys.Kind?) -> Bool {
    guard conversions == .refused, let wanted else { return true }
    guard case .map = tree, wanted == .list else { return tree.kind == wanted }
    let name: String = codingPath.map { ValueTree.escaped($0.stringValue) }.joined(separator: "/")
    return !isInValue && !maps.contains(ExactText(name))
  }

  private func rejection(_ problem: String) -> ConfigRejection {
    let name = codingPath.prefix(openSteps).map { ValueTree.escaped($0.stringValue) }.joined(
      separator: "/")
    return ConfigRejection(problem, key: prefix + name)
  }

  private func expected(_ wanted: String) -> ConfigRejection {
    let found =
      switch tree.typed {
      case .stored: "binary data"
      case .null: "nothing"
      case .boolean: "a boolean"
      case .number: "a number"
      case .string: "a string"
      case .list: "a list"
      case .map: "a map"
      }
    return rejection("expected \(wanted), found \(found)")
  }
}

extension TreeDecoder: SingleValueDecodingContainer {
  package func decodeNil() -> Bool { tree.isNull }

  package func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    if let scalar = type as? any StoredScalar.Type {
      guard isOfKind(scalar.kind), let value = scalar.read(tree), let value = value as? Value else {
        throw expected(scalar.expectation)
      }
      return value
    }
    do {
      return try Value(from: self)
    } catch DecodingError.dataCorrupted(let cause) where !hasSecret {
      throw rejection("expected \(type): \(cause.debugDescription)")
    } catch is DecodingError {
      // The texts of these errors may quote the value.
      throw expected("\(type)")
    }
  }
}
