import Foundation

/// The ways in which a text stays a text in a file.
package enum Quoting {
  /// Words that YAML 1.1 or 1.2 reads as something else than a string.
  private static let yamlWords: Set<String> = [
    "y", "n", "yes", "no", "on", "off", "true", "false", "null",
  ]

  /// Returns a key of TOML: a plain word as it is, and any other text in quotes.
  package static func word(_ text: String) -> String {
    let isPlain = text.allSatisfy {
      $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0))
    }
    return isPlain && text.first?.isLetter == true ? text : double(text)
  }

  /// Returns a key or a string of YAML, in quotes unless it is a plain word.
  package static func yamlWord(_ text: String) -> String {
    yamlWords.contains(text.lowercased()) ? double(text) : word(text)
  }

  package static func shell(_ text: String) -> String {
    "'" + text.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
  }

  /// Returns a shell's word without quotes, for a command that a message puts in quotes.
  package static func shellWord(_ text: String) -> String {
    text.map { $0.isLetter || $0.isNumber || "/._-@:=+,".contains($0) ? "\($0)" : "\\\($0)" }
      .joined()
  }

  /// Returns a string in double quotes that JSON, YAML and TOML read alike.
  package static func double(_ text: String) -> String {
    let parts = text.unicodeScalars.map { scalar -> String in
      switch scalar {
      case "\"", "\\": "\\" + String(scalar)
      case "\n": "\\n"
      case "\t": "\\t"
      case "\0"..<" ", "\u{7f}"..."\u{9f}", "\u{2028}", "\u{2029}", "\u{feff}", "\u{fffe}",
        "\u{ffff}":
        escaped(scalar)
      default: String(scalar)
      }
    }
    return "\"" + parts.joined() + "\""
  }

  /// Returns a text for Java's properties in ASCII, which all their encodings read alike.
  ///
  /// - Parameter special: further characters that need a backslash at this place.
  package static func property(_ text: String, special: String = "") -> String {
    text.unicodeScalars.enumerated().map { index, scalar in
      if scalar == "\\" || (scalar == " " && index == 0) || special.unicodeScalars.contains(scalar)
      {
        return "\\" + String(scalar)
      }
      return scalar == "\n"
        ? "\\n" : (" "..."~").contains(scalar) ? String(scalar) : escaped(scalar)
    }.joined()
  }

  private static func escaped(_ scalar: UnicodeScalar) -> String {
    scalar.utf16.map { String(format: "\\u%04x", $0) }.joined()
  }
}
