package import RecordModel

/// Applies `RestoreWait` to the versions that HTTP clients have. A relay whose disk was restored together with a
/// member's agrees with the store, so only its clients show that both have gone back.
///
/// Each version has its own wait, so that no client can hold up those with other values.
package struct ClientRestoreWaits: Sendable {
  /// A client's copy of a prefix or key.
  package struct Version: Hashable, Sendable {
    let subject: String
    /// The hash in its ETag, or its revision if it has none.
    let name: String

    package init(of subject: String, name: String) {
      self.subject = subject
      self.name = name
    }
  }

  /// The most versions that are remembered. A further one stays in use until another wait has ended.
  package static let limit: Int = 10_000

  private var waits: [Version: RestoreWait] = [:]

  package init() {}

  /// Returns true while the reconciler may be replaying the commits that led to a lost version. Their new revisions
  /// can overtake the client's.
  package func isWaiting(for version: Version, at now: Duration) -> Bool {
    waits[version]?.isRunning(at: now) ?? false
  }

  /// Returns the reason why a version from another history stays in use; nil if the store's replaces it.
  ///
  /// - Parameter client: the client's revision, with the cluster of the relay's saved replica.
  package mutating func reason(
    toKeep version: Version, at client: RestoreWait.Position, against store: RestoreWait.Position,
    origin: StoreOrigin, now: Duration
  ) -> RestoreWait.Reason? {
    // A prefix may be wider than its sources.
    let sources: [String] = (origin.currentPrefixes + origin.laggingPrefixes).filter {
      $0.utf8.starts(with: version.subject.utf8)
    }
    let keys: [[UInt8]] = (sources + [version.subject]).map { Array($0.utf8) }
    var wait: RestoreWait = waits[version] ?? RestoreWait()
    do {
      try wait.check(
        client, against: store, differingIn: keys, origin: origin, at: now)
      return nil
    } catch {
      if waits[version] == nil, waits.count == Self.limit {
        waits = waits.filter { $0.value.isRunning(at: now) }
      }
      if waits[version] != nil || waits.count < Self.limit { waits[version] = wait }
      return error
    }
  }
}
