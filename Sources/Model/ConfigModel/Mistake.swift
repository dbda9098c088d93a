/// The mark of a warning that refuses the commit which adds it. Once it is live, it is only a warning.
package struct Mistake: Hashable, Sendable {
  /// Tells apart mistakes with the same message, wherever other edits move them. It is never shown.
  package let fingerprint: String
}

extension Diagnostic {
  /// Returns the diagnostic as a warning that refuses the commit which adds it.
  package func asMistake(_ fingerprint: String = "") -> Diagnostic {
    var marked: Diagnostic = self
    marked.severity = .warning
    marked.mistake = mistake ?? Mistake(fingerprint: fingerprint)
    return marked
  }
}

extension [Diagnostic] {
  /// True if there are errors, and each is a mistake that the commit adds. Its keys are known then.
  package var hasOnlyAddedMistakes: Bool {
    hasErrors && allSatisfy { $0.severity != .error || $0.mistake != nil }
  }
}
