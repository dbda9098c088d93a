package import ConfigModel

/// A breach of a rule. It refuses the change unless an excuse lifts it.
package struct Objection: Sendable {
  package let rule: Rule
  /// An error, or the warning that a `Mistake` is once it is live.
  package var diagnostic: Diagnostic
  /// Set if a pull request's review can meet the objection. Only the reconciler knows whether one has.
  var need: ReviewNeed?
  /// The changed rules that it is about.
  package var parts: [RulePart] = []

  init(_ rule: Rule, _ diagnostic: Diagnostic, about parts: [RulePart] = []) {
    self.parts = parts
    self.rule = rule
    self.diagnostic = diagnostic
  }

  init(_ rule: Rule, needing need: ReviewNeed, about parts: [RulePart]) {
    self.init(rule, need.denial, about: parts)
    self.need = need
  }

  /// The diagnostic if no excuse lifts the objection.
  var error: Diagnostic {
    var error = diagnostic
    error.severity = .error
    // The hints about lost values name their waiver already, since a working tree gets them as warnings.
    if diagnostic.mistake != nil, let waiver = diagnostic.code.waiver, waiver != .prune {
      error.hint = [diagnostic.hint, waiver.advice].compactMap(\.self).joined(separator: "; ")
    }
    return error
  }
}
