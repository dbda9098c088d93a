/// The decision of a consumer or relay whose copy is from another history than the store's keys.
package struct RestoreWait: Sendable {
  /// The reason why a copy stays in use.
  package enum Reason: String, Error, Sendable, CustomStringConvertible {
    case lagging =
      "the store was restored, and its source has not caught up, so the newer values stay in use; see 'configsync status'"
    case noLiveSource =
      "the store is another cluster or has lost its data, and has no live source, so the previous values stay in use; check the endpoints and 'configsync status'"

    package var description: String { rawValue }
  }

  /// The place of a copy, or of the latest put among the store's keys.
  package struct Position: Sendable {
    let cluster: UInt64
    let revision: Int64
    /// See `StoreOrigin.secretsEpoch`.
    let epoch: UInt64

    package init(cluster: UInt64, revision: Int64, epoch: UInt64 = 0) {
      self.cluster = cluster
      self.revision = revision
      self.epoch = epoch
    }

    /// Returns false if the clusters are known to differ. A rebuilt one may have the same ID, but has another keyring.
    fileprivate func maySharePast(with other: Position) -> Bool {
      cluster == other.cluster && (epoch == other.epoch || epoch == 0 || other.epoch == 0)
    }
  }

  /// The time that a working reconciler gets to catch up after a restore that the store has no record of, as of etcd
  /// or of a disk. It exceeds the default poll, and the lease of a reconciler that the restore has brought back.
  package static let noticeTime: Duration = .seconds(45)

  private var start: Duration?
  private var hasSeenLag: Bool = false
  private var wasStale: Bool = false

  package init() {}

  /// True once the store was found to differ. A cluster that has kept its ID may later overtake the copy's revision.
  package var hasDiverged: Bool { start != nil }

  /// Returns true while the reconciler's time to catch up has not passed.
  package func isRunning(at now: Duration) -> Bool {
    start.map { now - $0 < Self.noticeTime } ?? false
  }

  /// Throws while the copy's source lags, or while the store has neither a live source nor keys.
  ///
  /// - Parameters:
  ///   - keys: the keys in which the store differs from the copy.
  ///   - now: the time on any monotonic clock.
  package mutating func check(
    _ copy: Position, against store: Position, differingIn keys: [[UInt8]], origin: StoreOrigin,
    at now: Duration
  ) throws(Reason) {
    let isBackupNewer: Bool =
      copy.revision < store.revision && store.revision <= origin.restoredRevision ?? 0
    guard !keys.isEmpty, !isBackupNewer else { return }
    let isStale: Bool = keys.contains(where: origin.isStale)
    if exchange(&wasStale, with: isStale) || isStale || start == nil { start = now }
    let lags: [Bool] = keys.compactMap { origin.isLagging(at: $0) }
    // A store that has only manually written keys may never get a source.
    let isEmpty: Bool = origin.awaitsSource && store.revision == 0
    guard !isEmpty, !lags.contains(true) else {
      hasSeenLag = true
      throw isEmpty ? .noLiveSource : .lagging
    }
    if !lags.isEmpty, !hasSeenLag, store.maySharePast(with: copy), isRunning(at: now) {
      throw .lagging
    }
  }
}
