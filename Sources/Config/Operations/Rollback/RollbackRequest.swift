package import Records

/// A rollback as an operator asks for it, however it is delivered.
package struct RollbackRequest: Hashable, Sendable {
  package enum Goal: Hashable, Sendable {
    /// Undo the latest revision that changed keys, unless that is a rollback.
    case undoLatest
    case undo(HistoryPoint)
    /// Return all keys to an earlier state.
    case restore(HistoryPoint)
  }

  /// The treatment of the secrets that have changed since a restored state.
  package enum Secrets: Hashable, Sendable {
    /// A replaced secret stays as it is, and a removed one returns.
    case keptUnlessRemoved
    /// No earlier secret may return.
    case kept
    case restored
  }

  package var goal: Goal
  package var reason: String?
  /// Also reverts the commits that are not live yet.
  package var revertsWaiting: Bool = false
  package var allowsPrune: Bool = false
  package var allowsPlaintext: Bool = false
  package var secrets: Secrets = .keptUnlessRemoved
  /// Lets the return to an earlier state change the keys of other sources.
  package var allowsShared: Bool = false
  /// Skips the checks of the result.
  package var isForced: Bool = false

  package init(_ goal: Goal) { self.goal = goal }

  package var point: HistoryPoint? {
    switch goal {
    case .undoLatest: nil
    case .undo(let point), .restore(let point): point
    }
  }

  var keepsSecrets: Bool { isRestore && secrets != .restored }

  var isRestore: Bool { if case .restore = goal { true } else { false } }
}
