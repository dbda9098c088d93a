import ConfigSyncClient
import RecordModel

/// Keys as nested values with types, and with the members of maps in the order of their names.
indirect enum Document: Sendable {
  typealias Member = (name: String, value: Document)

  case null
  case boolean(Bool)
  case number(String)
  case string(String)
  case list([Document])
  case map([Member])

  /// Gives each value the type that it has in Git. A prefix that is a key itself gives the value of that key.
  ///
  /// - Parameter strings: names of keys and folders whose values are strings, whatever their type.
  init(_ keys: ConfigKeys, strings: [String] = []) throws {
    func value(_ tree: ValueTree, key: String, isChosen: Bool) throws -> Document {
      guard !tree.isNull else { return .null }
      guard let text = tree.text else {
        throw ConfigRejection("this format can't represent binary data", key: key)
      }
      return isChosen ? .string(text) : Document(tree)
    }
    func convert(_ tree: ValueTree, _ name: String) throws -> Document {
      guard case .map(let members) = tree else {
        let isChosen = strings.contains { ConfigKeys.name(name, below: keys.prefix, isIn: $0) }
        return try value(tree, key: keys.prefix + name, isChosen: isChosen)
      }
      let below = { ConfigKeys.folder(name) + ValueTree.escaped($0) }
      if !name.isEmpty || keys.isValue, !keys.maps.contains(ExactText(name)), let items = tree.items
      {
        return .list(try items.enumerated().map { try convert($1, below(String($0))) })
      }
      return .map(
        try members.sorted { $0.key < $1.key }.map { ("\($0)", try convert($1, below("\($0)"))) })
    }
    if let own: ConfigKeys.Entry = keys.own, keys.entries.isEmpty {
      let isChosen: Bool = strings.contains { ConfigKeys.name(keys.ownKey, below: "", isIn: $0) }
      self = try value(.stored(own), key: keys.ownKey, isChosen: isChosen)
    } else {
      self = try convert(ValueTree(keys), "")
    }
  }

  /// Creates the document of one value. Bytes that are no text are null.
  init(_ tree: ValueTree) {
    self =
      switch tree.typed {
      case .null, .stored: .null
      case .boolean(let value): .boolean(value)
      case .number(let digits): .number(digits)
      case .string(let text): .string(text)
      case .list(let items): .list(items.map { Document($0) })
      case .map(let members):
        .map(members.sorted { $0.key < $1.key }.map { ("\($0)", Document($1)) })
      }
  }

  /// The members of a map; empty for anything else.
  var members: [Member] { if case .map(let members) = self { members } else { [] } }

  subscript(name: String) -> Document? {
    members.first { ExactText($0.name) == ExactText(name) }?.value
  }

  /// A string as it is, and anything else as JSON.
  var text: String { if case .string(let text) = self { text } else { json } }

  /// The document as JSON on one line.
  var json: String {
    switch self {
    case .null: "null"
    case .boolean(let value): String(value)
    case .number(let digits): digits
    case .string(let text): Quoting.double(text)
    case .list(let items): "[" + items.map(\.json).joined(separator: ",") + "]"
    case .map(let members):
      "{" + members.map { Quoting.double($0) + ":" + $1.json }.joined(separator: ",") + "}"
    }
  }
}
