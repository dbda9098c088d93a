package import ConfigSyncClient
import RecordModel

/// The formats in which keys are written without a template.
package enum FileFormat: String, Sendable, CaseIterable {
  case env, dotenv, json, yaml, toml, properties

  /// Returns the format that the name of a file suggests.
  package init?(file: String) {
    let suffix = file.split(separator: ".").last?.lowercased() ?? ""
    self.init(rawValue: suffix == "yml" ? "yaml" : suffix)
  }

  /// - Parameters:
  ///   - strings: names of keys and folders whose values are strings, whatever their type.
  ///   - naming: the names of variables, for `env` and `dotenv`.
  /// - Throws: `ConfigRejection` for keys that the format can't hold.
  package func text(
    of keys: ConfigKeys, strings: [String] = [], naming: Variables.Naming = Variables.Naming()
  ) throws -> String {
    func document() throws -> Document {
      let document: Document = try Document(keys, strings: strings)
      guard document.isMap || self == .json || self == .yaml else {
        throw ConfigRejection(
          "the format \(rawValue) needs a map: use json or yaml", key: keys.ownKey)
      }
      return document
    }
    let lines: [String]
    switch self {
    case .env:
      lines = try FileFormat.variables(of: keys, naming: naming).map {
        $0.name + "=" + EnvQuoting.shell($0.value)
      }
    case .dotenv:
      lines = try FileFormat.variables(of: keys, naming: naming).map {
        try $0.name + "=" + EnvQuoting.dotenv($0.value, of: $0.key)
      }
    case .json: lines = [try document().indentedJSON()]
    case .yaml: lines = try document().yamlLines
    case .toml: lines = try document().tomlLines(below: keys.prefix)
    case .properties:
      var names: Set<ExactText> = []
      lines = try document().properties().map { name, value in
        guard names.insert(ExactText(name)).inserted else {
          throw ConfigRejection("two keys would both become the property \(name)")
        }
        return Quoting.property(name, special: " =:#!") + "=" + Quoting.property(value)
      }
    }
    return lines.map { $0 + "\n" }.joined()
  }

  /// Returns a variable for each key. A single key that holds a map gives one for each of its leaves.
  private static func variables(of keys: ConfigKeys, naming: Variables.Naming) throws
    -> [Variables.Variable]
  {
    let variables: Variables
    if keys.entries.isEmpty, let own: ConfigKeys.Entry = keys.own,
      ValueTree.stored(own).kind == .map
    {
      let leaves = Document(.stored(own)).leaves().map { (keys.prefix + $0, Array($1.utf8)) }
      variables = try Variables(leaves, below: keys.prefix, naming: naming)
    } else {
      variables = try Variables(keys, naming: naming)
    }
    try variables.checkNames()
    return variables.all
  }
}
