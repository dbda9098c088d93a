import Foundation

/// The ways in which a text stays a text in a file.
enum Quoting {
  static func shell(_ text: String) -> String {
    "'" + text.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
  }

  /// Returns a string in double quotes that JSON, YAML and TOML read alike.
  static func double(_ text: String) -> String {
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
  static func property(_ text: String, special: String = "") -> String {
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
