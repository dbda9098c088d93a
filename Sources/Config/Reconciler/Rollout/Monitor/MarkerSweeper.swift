import RecordModel
import Records
import StoreModel

/// Deletes the trial markers that crashed canaries have left behind after a rollout.
struct MarkerSweeper: Sendable {
  private let source: String
  private let target: any ConfigTarget
  /// The folder of the records of the source's consumers; nil until a rollout has named it.
  private var folder: String?
  /// Sweeps repeat until one starts at or after this time; nil if none is needed. The first one finds what a
  /// predecessor has left.
  private var deadline: Duration? = .zero
  private var nextSweep: Duration = .zero

  init(source: String, target: any ConfigTarget) {
    self.source = source
    self.target = target
  }

  var isPending: Bool { deadline != nil }

  /// Notes the end of a rollout whose consumers have their records in a folder.
  mutating func schedule(under folder: String, at now: Duration) {
    self.folder = folder
    deadline = now + MonitorLimits.sweepPeriod
    nextSweep = .zero
  }

  /// Deletes the source's markers, except those of a running rollout, if a sweep is due.
  mutating func sweep(besides rollout: StoredRollout?, at now: Duration) async throws {
    guard let deadline, now >= nextSweep else { return }
    do {
      guard try await deleteMarkers(besides: rollout) else { return }
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      // A reconciler without the permissions for rollouts has caused no markers.
    }
    nextSweep = now + MonitorLimits.pollInterval / 2
    if now >= deadline { self.deadline = nil }
  }

  /// Returns the folder to sweep; nil if the source has no commit yet.
  private func consumers(during rollout: StoredRollout?) async throws -> String? {
    if let known: String = folder ?? rollout?.record.consumers { return known }
    let reader: StateReader = StateReader(target: target, source: source)
    return try await reader.read().headRecord.map { ReservedKeys.consumers(of: $0.path.inside) }
  }

  /// - Returns: true if no marker is left.
  private func deleteMarkers(besides rollout: StoredRollout?) async throws -> Bool {
    guard let folder: String = try await consumers(during: rollout) else { return true }
    let running: Int64? = rollout?.record.phase == .failed ? nil : rollout?.record.attempt
    let keys: RecordPage = try await target.records(
      matching: RecordQuery(keysIn: KeySpan(prefix: folder.utf8)))
    // Without this fence, the markers of a rollout that has just started would be deleted.
    var transaction = StoreTransaction(
      fences: [
        StoreTransaction.Fence(ReservedKeys.rollout(of: source), at: rollout?.revision ?? 0)
      ])
    for key in keys.records.map(\.key) where TrialMarker.isKey(key) {
      guard let item: StoredItem = try await target.item(key),
        let marker: TrialMarker = TrialMarker(key: key, value: item.value),
        marker.source == source, marker.attempt != running
      else { continue }
      transaction.fences.append(StoreTransaction.Fence(key: key, modRevision: item.modRevision))
      transaction.deletes.append(key)
      if transaction.deletes.count == MonitorLimits.keysPerTransaction { break }
    }
    guard !transaction.deletes.isEmpty else { return true }
    return try await target.commit(transaction) != .fenced
      && transaction.deletes.count < MonitorLimits.keysPerTransaction
  }
}
