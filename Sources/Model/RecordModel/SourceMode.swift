/// The way in which a source follows its branch, as operators and restores have left it.
package enum SourceMode: Hashable, Sendable {
  case following
  /// Nothing is applied until an operator resumes the source.
  case suspended
  /// An emergency rollback is live. The source advances only to a commit that includes it.
  case rolledBack
  /// An operator has overridden the rollbacks that the branch lacks.
  case overridden
  /// Every waiting commit gets its own revision, even if a later one reverts it.
  case replaying

  /// - Parameter revision: the revision of `decision`.
  package init(decision: SuspensionRecord?, revision: Int64, baseRevision: Int64) {
    switch decision?.hold(since: baseRevision)?.release {
    case .onAgreement: self = .rolledBack
    case .afterResume: self = .suspended
    case .forced: self = .overridden
    case nil where decision?.isSuspended == true: self = .suspended
    case nil: self = decision?.isReplay == true && revision > baseRevision ? .replaying : .following
    }
  }
}
