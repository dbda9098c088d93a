import Compiler

extension String {
  /// The string without control characters, except tabs and line breaks. Many editors run in a terminal.
  var printable: String { TerminalText.lines(Array(replacing("\r\n", with: "\n").utf8)) }
}
