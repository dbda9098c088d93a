import ConfigModel
import RecordModel
import StoreModel

/// The live files and the open decisions that a reconciler has last seen in the store.
///
/// Reads are linearizable, so a store that is behind it was restored or rebuilt.
struct Watermark: Equatable, Sendable, Codable {
  struct Rejection: Equatable, Sendable, Codable {
    let commit: CommitID
    let record: RejectionRecord
  }

  /// The most rejections that are remembered. They must fit into one transaction of etcd.
  private static let rejectionLimit: Int = 100

  let head: CommitID
  /// The time of the read, in the format of records.
  var time: String
  let suspension: SuspensionRecord?
  /// Nil if they are unknown, because the store had been restored. Release 0.12.0 also omits them during a rollback.
  let lastLive: SuspensionRecord.LastLive?
  /// True if the store had been restored already, and had been given all that the reconciler knew.
  let isAfterRestore: Bool
  private let revision: Int64
  private let rejections: [Rejection]
  private let hold: EmergencyHold?

  /// - Returns: nil before the source's first commit.
  init?(of actual: ActualState, at time: String) {
    guard let head: CommitID = actual.head else { return nil }
    self.head = head
    self.time = time
    revision = actual.decidedRevision
    suspension = actual.suspension
    isAfterRestore = actual.restore != nil
    hold = actual.hold?.release == .forced ? nil : actual.hold
    lastLive =
      isAfterRestore
      ? suspension?.lastLive
      : actual.liveFiles.map {
        .init($0, revision: actual.hold == nil ? actual.headRevision : actual.decidedRevision)
      }
    rejections = actual.rejections.sorted {
      ($0.value.time, $0.key.text) < ($1.value.time, $1.key.text)
    }
    .suffix(Self.rejectionLimit).map { Rejection(commit: $0.key, record: $0.value) }
  }

  var liveFiles: LiveFiles? { lastLive?.files ?? hold?.files }

  /// True if an operator had suspended the source. An emergency hold alone only looks like a suspension.
  var wasSuspended: Bool { suspension?.isSuspended == true && hold?.release != .onAgreement }

  /// Returns true if a record is the removal of the source that this is the memory of.
  func isErased(by item: StoredItem, of source: String) -> Bool {
    item.modRevision > revision
      && (try? ReservedKeys.decode(RemovalRecord.self, from: item.value))?.source == source
  }

  func lostRejections(in actual: ActualState) -> [Rejection] {
    rejections.filter { actual.rejections[$0.commit] == nil }
  }

  /// Returns the record of an emergency rollback that was live, and that the store lacks.
  func lostRollback(in actual: ActualState) -> SuspensionRecord? {
    guard actual.suspension?.needsForce != true, revision > actual.headRevision else { return nil }
    let isLost: Bool =
      hold.map { $0.revision != actual.hold?.revision || $0.undoes != actual.hold?.undoes }
      ?? (suspension?.needsForce == true)
    return isLost ? suspension : nil
  }

  /// Returns true if the store has lost a commit or decision, and nobody has written a later one.
  func isAhead(of actual: ActualState) -> Bool {
    // All times of records have one format and are in UTC, so they sort as strings.
    guard revision > actual.decidedRevision, actual.headRecord?.appliedAt ?? "" <= time else {
      return false
    }
    guard let decision = actual.suspension, decision != suspension else { return true }
    return decision.time < time || decision.isSuspended && decision.isAfterRestore != true
  }
}

extension ActualState {
  /// The revision of the source's latest commit, suspension or resumption.
  var decidedRevision: Int64 { max(headRevision, suspensionRevision) }

  var restore: RestorePhase? {
    RestorePhase(
      in: origin, head: amendment ?? headRecord, headRevision: headRevision,
      baseRevision: baseRevision, decision: suspension, decisionRevision: suspensionRevision)
  }

  /// The value of `CommitRecord.gapEnd` for the next revision.
  var gapEnd: String? {
    restore != nil && suspensionRevision > headRevision ? suspension?.time : nil
  }

  /// True if the commits up to the latest decision go live as one revision, because the store was restored.
  var isCatchingUp: Bool {
    suspension?.isAfterRestore == true && suspensionRevision > baseRevision && mode != .replaying
  }

  /// The commit that consumers had before a restore, and that therefore needs no rollout.
  var provenCommit: CommitID? { restore == .waiting ? suspension?.lastLive?.commit : nil }
}
