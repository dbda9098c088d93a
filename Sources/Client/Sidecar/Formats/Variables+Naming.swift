package import ConfigSyncClient
import RecordModel

extension Variables {
  /// The rule that turns a key into the name of an environment variable.
  package struct Naming: Sendable, Hashable {
    /// The case of the letters that come from the key.
    package enum Case: String, Sendable, CaseIterable { case upper, keep }

    /// A string before each name.
    package var start: String
    package var letterCase: Case
    /// The string that replaces each slash of a key.
    package var separator: String

    package init(start: String = "", letterCase: Case = .upper, separator: String = "_") {
      self.start = start
      self.letterCase = letterCase
      self.separator = separator
    }

    /// Returns true if a string can be part of a variable's name.
    package static func isValid(separator: String) -> Bool {
      !separator.isEmpty && separator.allSatisfy(isAllowed)
    }

    /// Returns the keys that look like case-sensitive variable names and would be converted to upper
    /// case, such as `TF_VAR_region` and `no_proxy`. Ordinary keys such as `max_size` are not among them.
    package func namesLosingCase(in keys: ConfigKeys) -> [String] {
      guard letterCase == .upper, start.isEmpty else { return [] }
      return keys.names.filter { name in
        guard name.allSatisfy(Naming.isAllowed), name.contains(where: \.isLowercase),
          name.contains("_")
        else { return false }
        return name.first?.isUppercase == true || name.hasPrefix("npm_config_")
          || ["http", "https", "ftp", "all", "no"].contains { name == $0 + "_proxy" }
      }
    }

    package func name(of key: String, below prefix: String) -> String {
      var rest: Substring = Substring(
        decoding: key.utf8.dropFirst(prefix.utf8.count), as: UTF8.self
      )
      .drop { $0 == "/" }
      if rest.isEmpty { rest = key.split(separator: "/").last ?? "_" }
      let path: String = (letterCase == .upper ? rest.uppercased() : String(rest))
        .split(separator: "/", omittingEmptySubsequences: false).joined(separator: separator)
      let name: [Character] = (start + path).map { Naming.isAllowed($0) ? $0 : "_" }
      return (name.first?.isNumber == true ? "_" : "") + String(name)
    }

    /// Returns the flag that gives two colliding keys different names.
    func advice(toSeparate one: String, from other: String, below prefix: String) -> String {
      let alternatives: [(naming: Naming, flag: String)] = [
        (Naming(letterCase: .keep, separator: separator), "--variable-case keep"),
        (Naming(letterCase: letterCase, separator: "__"), "--variable-separator __"),
      ]
      let flag: String? = alternatives.first {
        $0.naming.name(of: one, below: prefix) != $0.naming.name(of: other, below: prefix)
      }?.flag
      return "select fewer keys with --prefix" + (flag.map { ", or use \($0)" } ?? "")
    }

    private static func isAllowed(_ character: Character) -> Bool {
      character.isASCII && (character.isLetter || character.isNumber || character == "_")
    }
  }
}
