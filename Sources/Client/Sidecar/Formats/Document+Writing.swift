import ConfigModel
import ConfigSyncClient

/// The lines of a document in each format. Strings always stand in quotes, so that no reader takes them for more.
extension Document {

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
        let key =
          Quoting.yamlWord(name)
        return value.hasParts
          ? ["\(key):"] + value.yamlLines.map { "  " + $0 } : ["\(key): \(value.yamlLines[0])"]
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

  /// - Throws: `ConfigRejection` for a null in a list, and for an integer of more than 64 bits. TOML has neither.
  func tomlLines(below prefix: String, _ path: [String] = []) throws -> [String] {
    var (lines, tables): ([String], [String]) = ([], [])
    for (name, value) in members where !value.isNull {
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

  /// Returns the scalars by the names that Spring reads: `pool.hosts[0]`.
  func properties(_ name: String = "") -> [(name: String, value: String)] {
    switch self {
    case .null: []
    case .list(let items) where items.isEmpty: [(name, "")]
    case .list(let items): items.enumerated().flatMap { $1.properties("\(name)[\($0)]") }
    case .map(let members): members.flatMap { $1.properties(name.isEmpty ? $0 : "\(name).\($0)") }
    case .boolean, .number, .string: [(name, text)]
    }
  }

  var isNull: Bool { if case .null = self { true } else { false } }

  private var hasParts: Bool {
    if case .list(let items) = self { !items.isEmpty } else { !members.isEmpty }
  }

  private func inlineTOML(_ key: String) throws -> String {
    switch self {
    case .null: throw ConfigRejection("TOML has no null for a list", key: key)
    case .number(let digits)
    where Int64(digits) == nil && digits.dropFirst().allSatisfy(\.isNumber):
      throw ConfigRejection("TOML has no integer of more than 64 bits: use --string", key: key)
    case .list(let items):
      return "[" + (try items.map { try $0.inlineTOML(key) }).joined(separator: ", ") + "]"
    case .map(let members):
      let parts = try members.filter { !$1.isNull }.map {
        "\(Quoting.word($0)) = \(try $1.inlineTOML(key))"
      }
      return "{" + parts.joined(separator: ", ") + "}"
    default: return json
    }
  }

}
