/// The decision of a consumer or relay whose copy is from another history than the store's keys.
package struct RestoreWait: Sendable {
  package static let reason: String =
    "the store was restored, and its source has not caught up, so the newer values stay in use; see 'configsync status'"
  /// The time that a reconciler gets to notice a restore of etcd that has kept its ID. It exceeds the default poll.
  package static let noticeTime: Duration = .seconds(45)

  private var start: Duration?
  private var hasSeenLag: Bool = false

  package init() {}

  /// Returns true if the copy must stay in use.
  ///
  /// - Parameters:
  ///   - cluster: the ID of the cluster that the copy is from.
  ///   - keys: the keys in which the store differs from it.
  ///   - now: the time on any monotonic clock.
  package mutating func keepsCopy(
    from cluster: UInt64, differingIn keys: [[UInt8]], origin: StoreOrigin, at now: Duration
  ) -> Bool {
    let since: Duration = start ?? now
    start = since
    let lags: [Bool] = keys.compactMap { origin.isLagging(at: $0) }
    hasSeenLag = hasSeenLag || lags.contains(true)
    return lags.contains(true)
      || !lags.isEmpty && !hasSeenLag && origin.etcdCluster == cluster
        && now - since < Self.noticeTime
  }
}
