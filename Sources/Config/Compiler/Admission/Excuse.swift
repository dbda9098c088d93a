package import ConfigModel

/// A fact about a change that lifts objections to it. `Rule.excuses` says which.
///
/// The cases are in the order in which their evidence is gathered, so a costly one is asked for only if it is needed.
package enum Excuse: CaseIterable, Sendable {
  /// The commit belongs to the source's first sync.
  case firstSync
  /// The commit may have been live before: it is part of a restore's catch-up, or of a replay of a base branch.
  case replay
  /// The change has no commit message yet, so it may still get a waiver. The objection becomes a warning.
  case pendingMessage
  /// Owners wrote the merged commits, whoever has merged them.
  case mergedAuthors
  /// The change only returns keys to recently live values, whatever its message says.
  case earlierValues
  /// The same, and its message says that it is a revert.
  case rollback
  /// A rollback that undoes whole revisions, none of which was a rollback itself.
  case undoneRevisions
  /// Someone on call returns keys to recently live values.
  case onCall
  /// Someone on call undoes recent changes of services' bindings.
  case restoredBindings
  /// A rollback returns the rule to what it was with the restored values.
  case restoredRules
  /// The waivers come last, because listing the commits of a merge can deepen a shallow clone.
  case allowAmbiguous
  case allowPrune
  case allowPlaintext

  package init(_ waiver: Waiver) {
    self =
      switch waiver {
      case .ambiguous: .allowAmbiguous
      case .prune: .allowPrune
      case .plaintext: .allowPlaintext
      }
  }
}
