import ConfigModel
import ConfigSyncClient

/// Keys as nested values with types, and with the members of maps in the order of their names.
indirect enum Document: Sendable {
  typealias Member = (name: String, value: Document)

  case null
  case boolean(Bool)
  case number(String)
  case string(String)
  case list([Document])
  case map([Member])

  /// Gives each value the type that it spells. A secret that spells a number or a boolean is a string: most are
  /// passwords.
  ///
  /// - Parameter strings: names of keys and folders whose values are strings, whatever they spell.
  init(_ keys: ConfigKeys, strings: [String] = []) throws {
    func convert(_ tree: ValueTree, _ name: String) throws -> Document {
      if case .map(let members) = tree {
        let below = { ConfigKeys.folder(name) + ValueTree.escaped($0) }
        if !name.isEmpty, let items = tree.items {
          return .list(try items.enumerated().map { try convert($1, below(String($0))) })
        }
        return .map(
          try members.sorted { $0.key < $1.key }.map { ("\($0)", try convert($1, below("\($0)"))) })
      }
      guard let text = tree.text else {
        throw ConfigRejection(
          "this format can't hold bytes that are no text", key: keys.prefix + name)
      }
      let typed = tree.typed
      let isChosen = strings.contains { ConfigKeys.name(name, below: keys.prefix, isIn: $0) }
      // The short id of a commit may spell a number, as 1234e56 does.
      let isHash = text.count >= 7 && text.contains("e") && text.allSatisfy(\.isHexDigit)
      return isChosen || isHash || (tree.hasSecret && typed.text != nil)
        ? .string(text) : Document(typed)
    }
    self = try convert(ValueTree(keys), "")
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
