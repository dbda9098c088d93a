import RecordModel

extension ConfigKeys {
  /// The type that a value has in Git.
  public enum Kind: String, Hashable, Sendable {
    case string, number, boolean, null, list, map
    /// Bytes that are not UTF-8, such as those of a raw file.
    case bytes
  }

  /// Returns the type of a key's value; nil if there is no key of this name.
  public func kind(of name: String) -> Kind? {
    entries[ExactText(name)].map { ValueTree.stored($0).kind }
  }

  /// Decodes the keys without converting between types, as `JSONDecoder` does: the string `"1.10"` is not a `Double`.
  /// Use it for a type that tries several alternatives.
  ///
  /// - Throws: ``ConfigRejection`` with the key and the expected type; errors of the type's own initializer.
  public func decodeStrictly<Value: Decodable>(_ type: Value.Type = Value.self) throws -> Value {
    var decoder: TreeDecoder = try TreeDecoder(self)
    decoder.conversions = .refused
    return try decoder.decode(type)
  }
}

extension ValueTree {
  /// The type at the top of the tree.
  package var kind: ConfigKeys.Kind {
    switch typed {
    case .stored: .bytes
    case .null: .null
    case .boolean: .boolean
    case .number: .number
    case .string: .string
    case .list: .list
    case .map: .map
    }
  }
}
