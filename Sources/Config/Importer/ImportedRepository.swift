import Compiler
package import ConfigModel
import Foundation

/// The failure of an import. Nothing was written.
package struct ImportError: Error, CustomStringConvertible {
  package var description: String
}

/// The files of a new repository that publishes what another system holds.
package struct ImportedRepository: Sendable {
  /// A key or file that the repository does not publish.
  package struct Omission: Hashable, Sendable, Encodable {
    package var name: String
    package var reason: String

    package init(_ name: String, because reason: String) {
      (self.name, self.reason) = (name, reason)
    }
  }

  package let prefix: ConfigPath
  package var omissions: [Omission] = []
  /// Files and directories that may hold configuration, but were not candidates for the import.
  package var skipped: [Omission] = []
  /// The files below `config/`.
  var files: [ExactText: [UInt8]] = [:]
  /// The entries of `files` in configsync.yaml.
  var rules: [String] = []
  /// The keys that the files must give; nil if they were copied.
  var expected: [ConfigPath: [UInt8]]?
  /// The path from which each file was copied.
  var origins: [ExactText: String] = [:]
  /// The line-based formats of the copied files. Each gets a rule.
  var syntaxes: Set<String> = []
  var syntaxesWithDuplicates: Set<String> = []
  /// The lines of the copied files that count towards `ImportLimits.keys`.
  var lineCount: Int = 0
  /// True if a copied file needs more than the default limit for a value.
  var hasLargeValues: Bool = false
  /// The formats for the setting `allowCiphertext`.
  package var allowedCiphertext: [String] = []

  /// Returns true if the name of a key suggests a secret, or if its value is a private key or a URL with a password.
  package static func mayBeSecret(_ key: ConfigPath, _ value: [UInt8]) -> Bool {
    let words = [
      "pass", "pwd", "secret", "token", "credential", "private", "apikey", "_key", "-key", ".key",
    ]
    return words.contains(where: key.text.lowercased().contains) || UnsealedSecrets.areIn(value)
  }

  /// Returns all files.
  ///
  /// - Parameter name: the name of the source.
  package func tree(name: String) -> SourceTree {
    // The keys without a leading slash have no prefix but the empty one.
    let start = prefix.isBare ? "" : prefix == .root ? "/" : prefix.text
    var settings = [
      "apiVersion: configsync/v1", "name: \(Quoting.double(name))", "root: config",
      "prefix: \(Quoting.double(start))", "nulls: keep", "schemas: enforce",
      "formats: enforce",
    ]
    if hasLargeValues || expected?.values.contains(where: { $0.count > 1 << 20 }) == true {
      settings.append("limits: {maxValueBytes: 8MiB}")
    }
    if !allowedCiphertext.isEmpty {
      settings.append("allowCiphertext: [\(allowedCiphertext.joined(separator: ", "))]")
    }
    let rules: [String] =
      rules
      + syntaxes.sorted().map { syntax in
        let duplicates: String = syntaxesWithDuplicates.contains(syntax) ? ", duplicates: last" : ""
        return "{match: \"**/*.\(syntax)\", syntax: \(syntax)\(duplicates)}"
      }
    if !rules.isEmpty { settings += ["files:"] + rules.map { "  - " + $0 } }
    let own = [
      ("configsync.yaml", settings.joined(separator: "\n") + "\n"),
      (".gitattributes", "# Git must not change the line ends of values.\nconfig/** -text\n"),
      (
        ".gitignore",
        "# A user's own patterns, such as *.env, must not leave out published files.\n!/config/**\n/config/**/.*\n"
      ),
    ]
    let all = own.map { ($0, Array($1.utf8)) } + files.map { ("config/\($0)", $1) }
    return SourceTree(
      all.map { path, bytes in .init(path: path, byteCount: bytes.count) { bytes } })
  }

  /// Checks that the compiled files give exactly the imported keys.
  package func verify(_ keys: KeySpace) throws(ImportError) {
    guard let expected else { return }
    let wrong = expected.filter { keys[$0]?.value != $1 || keys[$0]?.secret != nil }.map(\.key)
    if let first = (wrong + keys.items.map(\.key).filter { expected[$0] == nil }).min() {
      throw ImportError(
        description:
          "the generated files would change the value of '\(first)': choose a prefix that "
          + "excludes it")
    }
  }
}
