import ConfigSyncClient
import RecordModel

/// A flag file in the store: one key with JSON (a document or a raw file), or a prefix of leaves.
struct StoredFlagFile {
  /// The key or prefix of the file, relative to the server's prefix.
  var name: String
  var value: ConfigValue

  /// Returns the files below a prefix, sorted by the segments of their keys.
  ///
  /// - Throws: `ConfigRejection` for a secret, and for a key that belongs to no flag file.
  static func all(in keys: ConfigKeys) throws -> [StoredFlagFile] {
    if let secret: ExactText = keys.entries.filter(\.value.isSecret).keys.min() {
      throw ConfigRejection(
        "flags are served without authentication, so they must not be secrets",
        key: keys.prefix + secret.description)
    }
    return try files(in: ValueTree(keys), named: "", keys)
  }

  private static func files(in tree: ValueTree, named name: String, _ keys: ConfigKeys) throws
    -> [StoredFlagFile]
  {
    if case .map(let members) = tree, !holdsLeaves(members["flags"]) {
      return try members.sorted { $0.key < $1.key }.flatMap { key, member in
        try files(in: member, named: child(key, of: name), keys)
      }
    }
    let content: ValueTree? = if case .stored(let entry) = tree { json(entry) } else { tree }
    guard let content, case .map(let members) = content, members["flags"] != nil else {
      throw ConfigRejection(
        "expected a document with 'flags': only flag files belong below this prefix, and a raw one must be JSON",
        key: keys.prefix + name)
    }
    return [StoredFlagFile(name: name, value: try value(of: content, named: name, keys))]
  }

  /// Parses the value of a key, whatever its type mark: a raw file is marked as a string.
  private static func json(_ entry: ConfigKeys.Entry) -> ValueTree? {
    JSONTreeReader<ValueTree>.read(Array(entry.bytes.trimmingPrefix([0xef, 0xbb, 0xbf])))
  }

  /// Returns true if a segment `flags` is the member of a flag file, rather than a directory or a
  /// file of that name.
  private static func holdsLeaves(_ flags: ValueTree?) -> Bool {
    switch flags {
    case .stored(let entry):
      switch json(entry) {
      case .list: return true
      case .map(let members): return members.isEmpty
      default: return false
      }
    case .map(let members):
      return members.values.contains { flag in
        guard case .map(let parts) = flag, case .string = parts["state"]?.typed else {
          return false
        }
        return true
      }
    default: return false
    }
  }

  private static func child(_ key: ExactText, of name: String) -> String {
    ConfigKeys.folder(name) + ValueTree.escaped(key.description)
  }

  /// Returns an indexed list in a rule whose nulls were dropped, with the gaps filled again.
  private static func operands(_ members: [ExactText: ValueTree], named name: String)
    -> [ValueTree]?
  {
    let segments: ArraySlice<String> = ConfigPath.segments(of: name).dropLast()
    let indexes: [Int] = members.keys.compactMap { Int($0.description) }
    guard segments.contains("targeting") || segments.contains("$evaluators"),
      indexes.count == members.count, let last: Int = indexes.max(),
      (0...2 * members.count).contains(last)
    else { return nil }
    return (0...last).map { members[ExactText(String($0))] ?? .null }
  }

  /// - Parameter member: the last segment of `name`.
  private static func value(
    of tree: ValueTree, named name: String, member: ExactText = "", _ keys: ConfigKeys
  ) throws -> ConfigValue {
    let span: SourceSpan = SourceSpan(file: "")
    // The value of a variant is data, whose members may have any name.
    let isData: Bool = ConfigPath.segments(of: name).dropLast().contains("variants")
    switch tree {
    case .stored where member == "defaultVariant" && !isData && !tree.isNull:
      // The name of a variant is a string, even if the store has no type marks.
      return ConfigValue(.string(tree.text ?? ""), at: span)
    case .stored:
      guard tree.isNull || tree.text != nil else {
        throw ConfigRejection("the value is not UTF-8 text", key: keys.prefix + name)
      }
      return try value(of: tree.typed, named: name, keys)
    case .null: return ConfigValue(.null, at: span)
    case .boolean(let flag): return ConfigValue(.boolean(flag), at: span)
    case .number(let digits): return ConfigValue(.number(digits), at: span)
    case .string(let text): return ConfigValue(.string(text), at: span)
    case .list(let items):
      return ConfigValue(
        .sequence(try items.map { try value(of: $0, named: name, keys) }), at: span)
    case .map(let members):
      let isPrefix: Bool = keys.entries[ExactText(name)] == nil
      let converted: (ExactText, ValueTree) throws -> ConfigValue = { key, inner in
        // Values inside one key keep its name, so they are never taken for an indexed list.
        try value(of: inner, named: isPrefix ? child(key, of: name) : name, member: key, keys)
      }
      if isPrefix, isData || member != "variants", !keys.maps.contains(ExactText(name)),
        let items: [ValueTree] = tree.items ?? (isData ? nil : operands(members, named: name))
      {
        let values: [ConfigValue] = try items.enumerated().map {
          try converted(ExactText(String($0)), $1)
        }
        return ConfigValue(.sequence(values), at: span)
      }
      let values: [ConfigValue.Member] = try members.sorted { $0.key < $1.key }.map {
        ConfigValue.Member(key: $0.description, keySpan: span, value: try converted($0, $1))
      }
      return ConfigValue(.map(values), at: span)
    }
  }
}
