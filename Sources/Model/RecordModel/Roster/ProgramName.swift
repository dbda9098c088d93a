/// The name that a user declares for a program, such as `web` or `worker`.
package enum ProgramName {
  package static let rule: String = "1 to \(maxBytes) letters, digits, '.', '_' or '-'"
  private static let maxBytes: Int = 63

  package static func isValid(_ name: String) -> Bool {
    (1...maxBytes).contains(name.utf8.count)
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
  }
}
