import RecordModel

/// The latest commit or decision that a running reconciler has seen in the store.
///
/// Reads are linearizable, so a store that is behind it was restored from a backup. That also detects the
/// restores that leave no other trace, such as etcd's.
struct Watermark: Sendable {
  /// The most rejections that are remembered. They must fit into one transaction of etcd.
  private static let rejectionLimit: Int = 100

  private let revision: Int64
  private let suspension: SuspensionRecord?
  private let time: String
  /// The latest rejections, which a restored store gets back.
  let rejections: [(commit: CommitID, record: RejectionRecord)]
  private let hasRollback: Bool

  /// - Parameter time: the current time, in the format of records.
  init(of actual: ActualState, at time: String) {
    revision = actual.decidedRevision
    suspension = actual.suspension
    self.time = time
    hasRollback = actual.hold.map { $0.release != .forced } ?? (suspension?.needsForce == true)
    rejections = actual.rejections.sorted {
      ($0.value.time, $0.key.text) < ($1.value.time, $1.key.text)
    }.suffix(Self.rejectionLimit).map { ($0.key, $0.value) }
  }

  /// Returns the record of an emergency rollback that was live, and that the store lacks.
  func lostRollback(in actual: ActualState) -> SuspensionRecord? {
    hasRollback && suspension != actual.suspension ? suspension : nil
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
