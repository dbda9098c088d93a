public import RecordModel
package import Records

/// An event of a source, reported once.
public struct SourceEvent: Sendable {
  public enum Kind: String, Hashable, Sendable, CaseIterable {
    /// The store has applied a commit.
    case applied
    /// A commit was refused; only a newer commit can correct that.
    case refused
    /// A commit that was reported as waiting will not be applied: the store has moved past it.
    case superseded
    /// The reconciler has restored keys that another client had changed.
    case corrected
    /// The reconciler has written secrets again, since they have changed in another store or were lost.
    case refreshed
    /// The store matches the source: for the first time, or again after another state.
    case running
    /// Commits wait for the end of a suspension or of a freeze.
    case suspended, frozen
    /// The source can't be read; the reconciler works with the commits that were fetched before.
    case stale
    /// Another client has changed keys, and the reconciler leaves them as they are.
    case drifted
    /// The reconciler can't go on until an operator has decided.
    case stopped
    /// An attempt has failed; the reconciler tries again.
    case failing
    /// A commit's rollout has started. The commit is not live.
    case staged
    /// A rollout has entered its next step, or has resumed after a stall.
    case advanced
    /// A rollout can't advance, because the health of its canaries is unknown.
    case stalled
    /// A step has baked, and waits for an operator.
    case approval
    /// A rollout has failed, or an operator has aborted it.
    case aborted
  }

  public var kind: Kind
  /// Description for people, on one line.
  public var message: String
  /// The commit that the event is about. For `running` it is the one that the store holds, for a
  /// state that blocks the source the newest one, which waits.
  public var commit: CommitID?
  /// Facts of a commit that was applied or refused; nil for other events.
  public var facts: CommitFacts?
  /// The revision that applied the commit or restored the keys.
  public var revision: Int64?
  public var puts = 0
  public var deletes = 0
  /// Findings of a refused commit.
  public var findings: [Diagnostic] = []
  /// See `Plan.warnings`.
  package var warnings: [Diagnostic] = []
  /// The keys that the commit or another client has changed, in order.
  public var keys: [ConfigPath] = []
  /// The changes by which users and roles were restored, for people.
  public var restoredAccess: [String] = []
  /// The rollout that the event is about. For `running`, the one that keeps the store behind the branch.
  package var rollout: RolloutStatus?
  /// For `suspended`: the emergency rollback that suspended the source. Its keys don't select destinations.
  package var rollback: EmergencySummary?
  /// True if the event only updates the commit's status at the Git provider.
  package var isStatusOnly: Bool = false
  /// True if the commit's status already says more than this event would.
  package var keepsStatus: Bool = false
  /// True if the only news is a commit that doesn't concern the source. People are not notified of it.
  package var isUnrelated: Bool = false

  /// For the refusal that follows a failed rollout: that rollout.
  var failedRollout: RolloutRecord?

  /// The prefixes that the event's rollout has staged.
  package var stagedPrefixes: [String] {
    (rollout?.record ?? failedRollout)?.commits.flatMap(\.folders) ?? []
  }

  init(_ kind: Kind, _ message: String, commit: CommitID? = nil) {
    self.kind = kind
    self.message = message
    self.commit = commit
  }
}
