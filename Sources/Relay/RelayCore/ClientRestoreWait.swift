package import RecordModel

/// Applies `RestoreWait` to the versions that HTTP clients have. A relay whose disk was restored together with a
/// member's agrees with the store, so only its clients show that both have gone back.
package struct ClientRestoreWait: Sendable {
  private var wait = RestoreWait()
  /// The time at which a client was first found to be from another history.
  private var start: Duration?

  package init() {}

  /// Returns true while the reconciler may be replaying the lost commits, whose revisions can overtake a client's.
  package func isOpen(at now: Duration) -> Bool {
    start.map { now - $0 < RestoreWait.noticeTime } ?? false
  }

  /// Returns the reason why a client from another history keeps its version; nil if it gets the store's.
  ///
  /// - Parameter client: the client's revision, with the cluster of the relay's saved replica.
  package mutating func reason(
    toHold client: RestoreWait.Position, against store: RestoreWait.Position, at key: String,
    origin: StoreOrigin, now: Duration
  ) -> RestoreWait.Reason? {
    do {
      try wait.check(
        client, against: store, differingIn: [Array(key.utf8)], origin: origin, at: now)
      return nil
    } catch {
      start = start ?? now
      return error
    }
  }
}
