import ConfigSyncClient
import RecordModel

/// The lines of a document in each format. Strings always stand in quotes, so that no reader takes them for more.
extension Document {
  /// Size of a key above which YAML needs the explicit form `? key`. Its readers look 1,024 characters ahead.
  private static let yamlImplicitKeyBytes: Int = 1000

  func indentedJSON(_ indent: String = "") -> String {
    guard hasParts else { return json }
    let inner = indent + "  "
    guard case .list(let items) = self else {
      let lines = members.map { inner + Quoting.double($0) + ": " + $1.indentedJSON(inner) }
      return "{\n\(lines.joined(separator: ",\n"))\n\(indent)}"
    }
    return "[\n\(items.map { inner + $0.indentedJSON(inner) }.joined(separator: ",\n"))\n\(indent)]"
  }

  var yamlLines: [String] {
    switch self {
    case .list(let items) where hasParts:
      return items.flatMap { $0.yamlLines.enumerated().map { ($0 == 0 ? "- " : "  ") + $1 } }
    case .map(let members) where hasParts:
      return members.flatMap { name, value -> [String] in
        let word: String = Quoting.yamlWord(name)
        let isLong: Bool = word.utf8.count > Document.yamlImplicitKeyBytes
        let (start, key): ([String], String) = isLong ? (["? " + word], "") : ([], word)
        return value.hasParts
          ? start + ["\(key):"] + value.yamlLines.map { "  " + $0 }
          : start + ["\(key): \(value.yamlLines[0])"]
      }
    case .number(let digits):
      // YAML 1.1 takes an exponent only after a point, and with a sign.
      let parts = digits.lowercased().split(separator: "e")
      guard parts.count == 2 else { return [digits] }
      let (point, sign) = (
        parts[0].contains(".") ? "" : ".0", parts[1].allSatisfy(\.isNumber) ? "+" : ""
      )
      return ["\(parts[0])\(point)e\(sign)\(parts[1])"]
    default: return [json]
    }
  }

  /// - Throws: `ConfigRejection` for a null, and for an integer of more than 64 bits. TOML has neither.
  func tomlLines(below prefix: String, _ path: [String] = []) throws -> [String] {
    var (lines, tables): ([String], [String]) = ([], [])
    for (name, value) in members {
      if value.members.isEmpty {
        let key = prefix + (path + [name]).map(ValueTree.escaped).joined(separator: "/")
        lines.append("\(Quoting.word(name)) = \(try value.inlineTOML(key))")
      } else {
        tables += try value.tomlLines(below: prefix, path + [name])
      }
    }
    guard !path.isEmpty else { return Array((lines + tables).drop(while: \.isEmpty)) }
    return ["", "[\(path.map(Quoting.word).joined(separator: "."))]"] + lines + tables
  }

  /// Returns the scalars by the names that Spring reads: `pool.hosts[0]`. A null, `[]` and `{}` are empty values.
  func properties(_ name: String? = nil) -> [(name: String, value: String)] {
    switch self {
    case .list(let items) where hasParts:
      items.enumerated().flatMap { $1.properties("\(name ?? "")[\($0)]") }
    case .map(let members) where hasParts:
      members.flatMap { member, value in value.properties(name.map { "\($0).\(member)" } ?? member)
      }
    case .null, .list, .map: name.map { [($0, "")] } ?? []
    case .boolean, .number, .string: [(name ?? "", text)]
    }
  }

  /// Returns the values below a map by the names of their keys, as if the document were published as leaves.
  func leaves(below folder: String = "") -> [(name: String, value: String)] {
    members.flatMap { member, value -> [(name: String, value: String)] in
      let name: String = folder + ValueTree.escaped(member)
      return value.members.isEmpty
        ? [(name, value.isNull ? "" : value.text)] : value.leaves(below: name + "/")
    }
  }

  var isMap: Bool { if case .map = self { true } else { false } }

  var isNull: Bool { if case .null = self { true } else { false } }

  private var hasParts: Bool {
    if case .list(let items) = self { !items.isEmpty } else { !members.isEmpty }
  }

  private func inlineTOML(_ key: String) throws -> String {
    switch self {
    case .null: throw ConfigRejection("TOML has no null", key: key)
    case .number(let digits)
    where Int64(digits) == nil && digits.dropFirst().allSatisfy(\.isNumber):
      throw ConfigRejection("TOML integers are limited to 64 bits: use --string", key: key)
    case .list(let items):
      return "[" + (try items.map { try $0.inlineTOML(key) }).joined(separator: ", ") + "]"
    case .map(let members):
      let parts = try members.map {
        "\(Quoting.word($0)) = \(try $1.inlineTOML(key))"
      }
      return "{" + parts.joined(separator: ", ") + "}"
    default: return json
    }
  }

}
