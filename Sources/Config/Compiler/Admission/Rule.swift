import ConfigModel

/// A reason to refuse a change whose files are valid.
package enum Rule: CaseIterable, Sendable {
  /// The change adds text that is read differently than it looks.
  case ambiguousText
  /// A file that still exists has lost all its values.
  case emptyFile
  /// A layer is removed, or an override has lost its default.
  case lostValues
  case unsealedSecret
  /// The change adds a violation of a schema or a format that the settings don't enforce.
  case optionalSchema
  /// A secret becomes plaintext.
  case declassification
  case prune
  case protect
  /// A policy reports an error. An excuse lifts only those about the change, and never one about its result.
  case policy
  /// A key is changed without its owners.
  case keyOwner
  /// A service's binding is changed without its owners.
  case serviceBinding
  /// A schema, a policy or a setting that determines keys is changed without its owners.
  case restorableRule
  /// Any other setting, or a public key file, is changed without its owners.
  case otherRule
  /// `owners`, `onCall`, `bots`, `delegate` or other permissions are changed without their owners.
  case ownership

  /// The only table of which excuse lifts which rule.
  var excuses: Set<Excuse> {
    switch self {
    case .ambiguousText: [.allowAmbiguous, .rollback, .firstSync, .replay]
    case .emptyFile: [.allowAmbiguous, .allowPrune, .rollback, .firstSync, .replay]
    case .lostValues: [.allowPrune, .pendingMessage, .rollback, .firstSync, .replay]
    case .unsealedSecret: [.allowPlaintext, .rollback, .firstSync, .replay]
    case .optionalSchema: [.rollback, .firstSync, .replay]
    case .declassification: [.allowPlaintext, .firstSync]
    case .prune: [.allowPrune, .pendingMessage, .earlierValues]
    case .protect: [.undoneRevisions]
    case .policy: [.earlierValues]
    case .keyOwner: [.mergedAuthors, .onCall]
    case .serviceBinding: [.mergedAuthors, .restoredBindings]
    case .restorableRule: [.mergedAuthors, .restoredRules, .firstSync, .replay]
    case .otherRule: [.mergedAuthors, .firstSync, .replay]
    case .ownership: [.mergedAuthors]
    }
  }

  /// The rules that a `Mistake` can break.
  static let mistakes: Set<Rule> = [
    .ambiguousText, .emptyFile, .lostValues, .unsealedSecret, .optionalSchema,
  ]

  init(brokenBy mistake: Diagnostic) {
    self =
      switch mistake.code.waiver {
      case .ambiguous: mistake.code == .fileEmpty ? .emptyFile : .ambiguousText
      case .prune: .lostValues
      case .plaintext: .unsealedSecret
      case nil: .optionalSchema
      }
  }

  func isLifted(by granted: some Sequence<Excuse>) -> Bool { !excuses.isDisjoint(with: granted) }

  /// Returns the first of some waivers that lifts the rule.
  func waiver(among waivers: Set<Waiver>) -> Waiver? {
    Waiver.allCases.first { waivers.contains($0) && excuses.contains(Excuse($0)) }
  }
}
