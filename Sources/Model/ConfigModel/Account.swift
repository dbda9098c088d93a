/// A user or a team at the Git provider, written as in CODEOWNERS: `@ada` or `@acme/platform`.
package struct Account: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The name without the `@`, in lower case, since no provider distinguishes case.
  package let name: String

  package init(named name: String) { self.name = name.lowercased() }

  /// Returns nil unless the text is well-formed, so that the name is safe in a URL.
  package init?(_ text: String) {
    // A regular expression would be compiled again for each name.
    guard text.utf8.first == UInt8(ascii: "@") else { return nil }
    var isAtStart = true
    for byte in text.utf8.dropFirst() {
      switch Unicode.Scalar(byte) {
      case "a"..."z", "A"..."Z", "0"..."9", "_": isAtStart = false
      case ".", "-", "/":
        guard !isAtStart else { return nil }
        isAtStart = byte == UInt8(ascii: "/")
      default: return nil
      }
    }
    guard !isAtStart else { return nil }
    self.init(named: String(text.dropFirst()))
  }

  /// The organization of a team, and its name there; nil for a user.
  package var team: (organization: String, name: String)? {
    name.firstIndex(of: "/").map { (String(name[..<$0]), String(name[$0...].dropFirst())) }
  }

  package var description: String { "@" + name }

  package static func < (left: Account, right: Account) -> Bool { left.name < right.name }
}
