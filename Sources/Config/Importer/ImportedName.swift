import Compiler
import ConfigModel

/// The name under which a configuration file is copied, and how it is read.
struct ImportedName: Equatable {
  /// Words that mark a sample or a backup.
  private static let copyWords: Set<String> = [
    "example", "examples", "sample", "samples", "template", "tmpl", "tpl", "dist", "skel", "j2",
    "bak", "bk", "bkp", "bkup", "backup", "backups", "old", "orig", "original", "prev", "previous",
    "copy", "save", "saved", "swp", "swo", "tmp", "temp", "rej", "disabled", "rpmnew", "rpmsave",
  ]
  /// Endings after `.env` that don't name an environment: dotenvx's private keys, ciphertexts, code.
  private static let otherEndings: Set<String> = [
    "keys", "vault", "me", "enc", "encrypted", "gpg", "age", "schema", "js", "ts", "md", "gz",
    "zip",
  ]
  private static let dependencyDirectories: Set<String> = [
    "node_modules", "bower_components", "jspm_packages", "vendor", "venv", "site-packages",
    "dist-packages", "__pycache__", "pods", "target", "build", "_build", "dist", "out", "obj",
  ]
  private static let copyDirectories: Set<String> = [
    "example", "examples", "sample", "samples", "backup", "backups", "bak", "old",
  ]
  /// The syntax of each file extension.
  private static let syntaxes: [String: String] = [
    "env": "env", "properties": "properties", "ini": "ini", "cnf": "ini", "yaml": "yaml",
    "yml": "yaml", "json": "json", "toml": "toml",
  ]

  var stem: String
  /// The value of `syntax` in configsync.yaml, and the extension of the copy.
  var syntax: String

  var fileName: String { "\(stem).\(syntax)" }
  /// True if such a file is imported without `--include`.
  var isDefault: Bool { syntax == "env" || syntax == "properties" }
  var isHidden: Bool { stem.utf8.first == UInt8(ascii: ".") }

  init(stem: String, syntax: String) {
    self.stem = stem
    self.syntax = syntax
  }

  /// Returns nil if the name is not that of a configuration file.
  init?(_ name: String) {
    let lower: String = name.lowercased()
    let ending: String = ImportedName.ending(of: lower)
    if lower == ".env" {
      self.init(stem: "_", syntax: "env")
    } else if lower.hasPrefix(".env."), name.count > 5, !ImportedName.otherEndings.contains(ending)
    {
      self.init(stem: String(name.dropFirst(5)), syntax: "env")
    } else if let syntax = ImportedName.syntaxes[ending] {
      let stem: String = ConfigPath.stem(of: name)
      self.init(stem: stem.isEmpty ? "_" : stem, syntax: syntax)
    } else {
      return nil
    }
  }

  /// Returns true if a name only resembles that of a configuration file, like `app.env.bak`.
  static func resemblesConfiguration(_ name: String) -> Bool {
    name.lowercased().contains(/\.(?:env|properties)(?![a-z])/)
  }

  /// Returns true if the name of a file marks it as a sample or a backup. Only whole words count,
  /// so `threshold.env` and `backup-service.env` don't.
  static func isCopy(_ name: String) -> Bool {
    let lower: String = name.lowercased()
    guard let stem = ImportedName(lower)?.stem else { return false }
    let words: [String] = stem.split { !$0.isLetter && !$0.isNumber }.map(String.init)
    // A date or a counter may follow the word: `.env.bak2`, `app-old-2024.env`.
    let last: String? = words.last { !$0.allSatisfy(\.isNumber) }
    let parts: [String] = stem.split(separator: ".").map(String.init)
    var marks: [String] = lower.hasPrefix(".env.") ? parts : Array(parts.dropFirst())
    if let last { marks.append(last) }
    return marks.contains { copyWords.contains($0) || copyWords.contains(withoutDigits($0)) }
      || stem.hasSuffix("~") || stem.hasSuffix("#")
      || stem.contains(/^(?:(?:example|sample)[-_]|copy of |~\$)| \(\d+\)$|conflicted copy/)
      || lower.contains(/^\.env\.[\d._-]+$|\.20\d\d-?\d\d-?\d\d/)
  }

  /// Returns the reason for which a directory of this name is not imported; nil if it is.
  static func exclusion(ofDirectory name: String) -> String? {
    let lower: String = name.lowercased()
    if dependencyDirectories.contains(lower) { return "it contains dependencies or build output" }
    guard
      copyDirectories.contains(lower) || lower.contains(/[._-](?:bak|old|orig)$|\.backup$|~$/)
    else { return nil }
    return "it contains samples or backups"
  }

  /// Returns true if a file or directory of this name can be published.
  static func isPublishable(_ name: String) -> Bool {
    name.utf8.count <= CompilerLimits.nameBytes
      && name.unicodeScalars.allSatisfy {
        $0.value >= 0x20 && !"\u{7f}\\\u{fffd}".unicodeScalars.contains($0)
      }
  }

  private static func ending(of name: String) -> String {
    name.utf8.lastIndex(of: UInt8(ascii: ".")).map {
      String(decoding: name.utf8[$0...].dropFirst(), as: UTF8.self)
    } ?? ""
  }

  private static func withoutDigits(_ word: String) -> String {
    String(word.prefix { !$0.isNumber })
  }
}
