/// Makes untrusted text safe to print: control characters could send commands to the terminal.
package enum TerminalText {
  /// Returns bytes as text for a terminal. Control characters, except newline and tab, become U+FFFD.
  package static func lines(_ bytes: [UInt8]) -> String {
    guard let text = String(validating: bytes, as: UTF8.self) else {
      return "(\(bytes.count) bytes, binary)"
    }
    return text.unicodeScalars.map { scalar in
      scalar == "\n" || scalar == "\t" ? String(scalar) : printable(scalar)
    }.joined()
  }

  /// Returns text for one line of a terminal. Newlines are replaced too, so that a name can't imitate
  /// a line of its own.
  package static func line(_ text: String) -> String {
    text.unicodeScalars.map(printable).joined()
  }

  package static func line(_ bytes: [UInt8]) -> String {
    String(validating: bytes, as: UTF8.self).map(line) ?? lines(bytes)
  }

  /// Returns true for a C0 or C1 control character, or one that changes the direction of text.
  static func isControl(_ scalar: UnicodeScalar) -> Bool {
    scalar.value < 0x20 || (0x7f...0x9f).contains(scalar.value)
      || (0x202a...0x202e).contains(scalar.value) || (0x2066...0x2069).contains(scalar.value)
  }

  private static func printable(_ scalar: UnicodeScalar) -> String {
    isControl(scalar) ? "\u{fffd}" : String(scalar)
  }
}
