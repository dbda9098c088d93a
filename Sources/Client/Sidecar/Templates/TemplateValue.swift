import ConfigSyncClient
import RecordModel

/// A value as a template sees it. It is decoded only when a tag uses it, and at most once, so a
/// value that the template does not use can't cause an error.
final class TemplateValue {
  /// The keys of one rendering.
  struct Store {
    let keys: ConfigKeys
    /// Names of keys and prefixes whose values are strings, whatever their type.
    let strings: [String]
  }

  private enum Source {
    /// A key, a prefix, or both. Each key below it is given by the rest of its name.
    case keys(Store, name: String, own: ConfigKeys.Entry?, below: [Descendant])
    /// A literal, a result of a function, or a part of a stored value.
    case tree(ValueTree)
    case list([TemplateValue])
    case map([ExactText: TemplateValue])
  }

  private typealias Descendant = (rest: ArraySlice<UInt8>, entry: ConfigKeys.Entry)

  private enum Parts {
    case none
    case list([TemplateValue])
    case map([ExactText: TemplateValue])
  }

  private let source: Source
  private lazy var parts: Parts = makeParts()
  /// The value with the type that it has in Git; nil for a prefix.
  private lazy var typed: ValueTree? = ownTree?.typed
  /// The value as sections and names see it. A string from a `.env` or raw file may spell `false`,
  /// a list or a map.
  private lazy var spelled: ValueTree? = {
    guard case .string = typed, !isChosenString else { return typed }
    return ownTree?.unmarked.typed
  }()
  private var printed: [UInt8]?

  /// The members of a map as `key` and `value`, sorted by name; empty for anything else.
  private(set) lazy var entries: TemplateValue = TemplateValue(
    source: .list(
      sortedMembers.map { name, value in
        TemplateValue(source: .map(["key": TemplateValue(.string(name)), "value": value]))
      }))

  convenience init(_ tree: ValueTree) { self.init(source: .tree(tree)) }

  /// Creates the root, which is the key of the prefix itself if no key is below that.
  convenience init(_ store: Store) {
    let below: [Descendant] = store.keys.entries.map { ($0.key.bytes[...], $0.value) }
    let own: ConfigKeys.Entry? = below.isEmpty ? store.keys.own : nil
    self.init(source: .keys(store, name: "", own: own, below: below))
  }

  private init(source: Source) { self.source = source }

  var isNull: Bool { if case .none = parts { typed == .null } else { false } }

  /// False if a section leaves the value out: for null, `false`, `""` and `[]`.
  var isTrue: Bool {
    switch spelled {
    case .null, .boolean(false), .string(""): false
    default: items?.isEmpty != true
    }
  }

  /// True if the value is a number in Git.
  var isNumber: Bool { if case .number = typed { true } else { false } }

  /// The items of a list; nil for anything else.
  var items: [TemplateValue]? { if case .list(let items) = parts { items } else { nil } }

  /// Returns a member of a map.
  func member(_ name: String) -> TemplateValue? {
    if case .map(let members) = parts { members[ExactText(name)] } else { nil }
  }

  /// Returns a member of a map, or an item of a list by its index from 0.
  func part(_ name: String) -> TemplateValue? {
    guard let items else { return member(name) }
    return Int(name).flatMap { items.indices.contains($0) ? items[$0] : nil }
  }

  /// Returns a string or binary value as it is, and anything else as JSON.
  func bytes(_ budget: TemplateBudget) throws -> [UInt8] {
    if let printed { return printed }
    let bytes: [UInt8] =
      switch (typed, parts) {
      case (.stored(let entry), _): entry.bytes
      case (.string(let text), _), (.number(let text), _): Array(text.utf8)
      case (.boolean(let flag), _): Array(String(flag).utf8)
      default: try json(budget)
      }
    printed = bytes
    return bytes
  }

  /// Returns the same as `bytes`.
  ///
  /// - Throws: `ConfigRejection` for a binary value.
  func text(_ budget: TemplateBudget) throws -> [UInt8] {
    if case .stored = typed { throw binaryRejection }
    return try bytes(budget)
  }

  /// - Throws: `ConfigRejection` if JSON can't hold the value.
  func json(_ budget: TemplateBudget) throws -> [UInt8] {
    var output: [UInt8] = []
    try writeJSON(to: &output, depth: 0, budget)
    return output
  }

  private func writeJSON(to output: inout [UInt8], depth: Int, _ budget: TemplateBudget) throws {
    try budget.spend()
    try budget.check(size: output.count)
    if case .keys(_, _, let own, let below) = source, !below.isEmpty {
      guard own == nil else {
        throw ConfigRejection("JSON can't represent both a value and keys below it", key: key)
      }
      guard depth < TypeMark.depthLimit else {
        throw ConfigRejection("more than \(TypeMark.depthLimit) segments", key: key)
      }
    }
    switch (typed, parts) {
    case (.stored, _): throw binaryRejection
    case (.string(let text), _):
      try TemplateEscape.json.append(Array(text.utf8), to: &output, budget)
    case (_, .none): output += (typed?.text ?? "null").utf8
    case (_, .list(let items)):
      output += "[".utf8
      for (index, item) in items.enumerated() {
        if index > 0 { output += ",".utf8 }
        try item.writeJSON(to: &output, depth: depth + 1, budget)
      }
      output += "]".utf8
    case (_, .map):
      output += "{".utf8
      for (index, member) in sortedMembers.enumerated() {
        if index > 0 { output += ",".utf8 }
        try TemplateEscape.json.append(Array(member.name.utf8), to: &output, budget)
        output += ":".utf8
        try member.value.writeJSON(to: &output, depth: depth + 1, budget)
      }
      output += "}".utf8
    }
  }

  private var key: String? {
    guard case .keys(let store, let name, _, _) = source else { return nil }
    return name.isEmpty ? store.keys.ownKey : store.keys.prefix + name
  }

  private var binaryRejection: ConfigRejection {
    ConfigRejection("the value is not UTF-8 text: print it with base64() or url()", key: key)
  }

  private var isChosenString: Bool {
    guard case .keys(let store, let name, _, _) = source else { return false }
    let (relative, prefix) = name.isEmpty ? (store.keys.ownKey, "") : (name, store.keys.prefix)
    return store.strings.contains { ConfigKeys.name(relative, below: prefix, isIn: $0) }
  }

  private var ownTree: ValueTree? {
    switch source {
    case .tree(let tree): return tree
    case .keys(_, _, var own?, _):
      if isChosenString, !ValueTree.stored(own).isNull { own.mark = .string }
      return .stored(own)
    case .keys, .list, .map: return nil
    }
  }

  private var sortedMembers: [(name: String, value: TemplateValue)] {
    guard case .map(let members) = parts else { return [] }
    return members.sorted { $0.key < $1.key }.map { ($0.key.description, $0.value) }
  }

  private func makeParts() -> Parts {
    switch source {
    case .list(let items): return .list(items)
    case .map(let members): return .map(members)
    case .keys(let store, let name, let own, let below) where own == nil || !below.isEmpty:
      let members: [ExactText: TemplateValue] = TemplateValue.children(below, of: name, store)
      guard !name.isEmpty || store.keys.isValue, !store.keys.maps.contains(ExactText(name)),
        TypeMark.areIndexes(members.keys.lazy.map(\.description))
      else { return .map(members) }
      return .list((0..<members.count).compactMap { members[ExactText(String($0))] })
    case .keys, .tree:
      switch spelled {
      case .list(let items): return .list(items.map { TemplateValue($0) })
      case .map(let members): return .map(members.mapValues { TemplateValue($0) })
      default: return .none
      }
    }
  }

  /// Groups the keys below a prefix by their next segment.
  private static func children(_ below: [Descendant], of name: String, _ store: Store)
    -> [ExactText: TemplateValue]
  {
    var groups: [ExactText: (own: ConfigKeys.Entry?, below: [Descendant])] = [:]
    for (rest, entry) in below {
      let end: Int = rest.firstIndex(of: UInt8(ascii: "/")) ?? rest.endIndex
      let segment: ExactText = ExactText(String(decoding: rest[..<end], as: UTF8.self))
      if end == rest.endIndex {
        groups[segment, default: (nil, [])].own = entry
      } else {
        groups[segment, default: (nil, [])].below.append((rest[(end + 1)...], entry))
      }
    }
    var members: [ExactText: TemplateValue] = [:]
    // Two segments may spell one name. Sorting makes the same one win each time.
    for (segment, group) in groups.sorted(by: { $0.key < $1.key }) {
      // An empty map is published as `{}`, and a client may have put keys into it since.
      let isFilledMap: Bool = !group.below.isEmpty && group.own?.bytes == Array("{}".utf8)
      members[ValueTree.unescaped(segment.description)] = TemplateValue(
        source: .keys(
          store, name: ConfigKeys.folder(name) + segment.description,
          own: isFilledMap ? nil : group.own, below: group.below))
    }
    return members
  }
}
