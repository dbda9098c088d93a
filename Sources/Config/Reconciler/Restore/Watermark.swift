import RecordModel

/// The latest commit or decision that a running reconciler has seen in the store.
///
/// Reads are linearizable, so a store that is behind it was restored from a backup. That also detects the
/// restores that leave no other trace, such as etcd's.
struct Watermark: Sendable {
  private let revision: Int64
  private let suspension: SuspensionRecord?
  private let time: String

  /// - Parameter time: the current time, in the format of records.
  init(of actual: ActualState, at time: String) {
    revision = actual.decidedRevision
    suspension = actual.suspension
    self.time = time
  }

  /// Returns true if the store has lost a commit or decision, and no operator has reacted to that yet.
  func isAhead(of actual: ActualState) -> Bool {
    guard revision > actual.decidedRevision else { return false }
    guard let decision = actual.suspension, decision != suspension else { return true }
    // All times of records have one format and are in UTC, so they sort as strings.
    return decision.time < time
  }
}

extension ActualState {
  /// The revision of the source's latest commit, suspension or resumption.
  var decidedRevision: Int64 { max(headRevision, suspensionRevision) }
}
