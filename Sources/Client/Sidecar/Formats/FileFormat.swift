import ConfigModel
package import ConfigSyncClient

/// The formats in which keys are written without a template.
package enum FileFormat: String, Sendable, CaseIterable {
  case env, json, yaml, toml, properties

  /// Returns the format that the name of a file suggests.
  package init?(file: String) {
    let suffix = file.split(separator: ".").last?.lowercased() ?? ""
    self.init(rawValue: suffix == "yml" ? "yaml" : suffix)
  }

  /// - Parameters:
  ///   - strings: names of keys and folders whose values are strings, whatever they spell.
  ///   - variablePrefix: a text before the name of each variable.
  /// - Throws: `ConfigRejection` for keys that the format can't hold.
  package func text(of keys: ConfigKeys, strings: [String] = [], variablePrefix: String = "") throws
    -> String
  {
    let document = { try Document(keys, strings: strings) }
    let lines: [String]
    switch self {
    case .env:
      let variables = try Variables(keys, naming: Variables.Naming(start: variablePrefix))
      try variables.checkNames()
      return variables.script
    case .json: lines = [try document().indentedJSON()]
    case .yaml: lines = try document().yamlLines
    case .toml: lines = try document().tomlLines(below: keys.prefix)
    case .properties:
      var names: Set<ExactText> = []
      lines = try document().properties().map { name, value in
        guard names.insert(ExactText(name)).inserted else {
          throw ConfigRejection("two keys would both be the property \(name)")
        }
        return Quoting.property(name, special: " =:#!") + "=" + Quoting.property(value)
      }
    }
    return lines.map { $0 + "\n" }.joined()
  }
}
