package import RecordModel
package import Store
import Synchronization

/// The decisions of a relay about its upstream: where to continue, which keys may replace the replica, and
/// what to do after a failure. The last good copy is given up only if its permission is gone.
package struct FollowerState: Sendable {
  package enum Failure: Error, Hashable, Sendable {
    case unreachable
    case historyLost
    case tooLarge
    /// The upstream has another history, and no live source.
    case noLiveSource
    /// The upstream was restored, and a source has not caught up with the replica.
    case lagging
    /// The relay's user may not read keys that the replica has.
    case denied
    /// Any other failure that needs an operator, such as a wrong password or a mistyped prefix.
    case misconfigured
  }

  package enum Plan: Hashable, Sendable {
    /// Watch from a position on, and `verify` the keys at it.
    case follow(after: ReplicaFeed.Position)
    /// The upstream is stale too, but ahead: take its keys and their age.
    case copy
    /// The upstream is stale and not ahead. It may still have secrets that the replica lacks.
    case keep
  }

  package enum Verification: Hashable, Sendable {
    case resume
    case load
    /// Load the keys, and forget the revisions that consumers have reported.
    case restore
  }

  package struct Reaction: Hashable, Sendable {
    package enum Copy: Sendable {
      case serve
      /// Stop serving, but keep the file: the relay may only have been started as the wrong user.
      case withhold
      case erase
    }

    package enum Retry: Sendable {
      case now, soon
      /// Each attempt downloads all keys.
      case rarely
      /// Once the upstream's origin changes, or else rarely.
      case afterCatchUp
    }

    package var copy: Copy
    package var retry: Retry
    package var needsOperator: Bool
  }

  private let prefixes: [KeyRange]
  private let maxBytes: Int
  private var mayResume: Bool = true
  private var wait = RestoreWait()
  /// The prefixes of the sources that the replica's keys came from, as of the last connection.
  private var knownSources: [String] = []
  private var hasFollowed: Bool = false

  package init(prefixes: [KeyRange], maxBytes: Int) {
    self.prefixes = prefixes
    self.maxBytes = maxBytes
  }

  /// - Parameter ranges: the ranges that the relay may read now.
  package func plan(
    for replica: Replica?, in ranges: [KeyRange], head: ReplicaFeed.Position, isStale: Bool
  ) -> Plan {
    guard isStale else {
      let own: Replica? = mayResume && replica?.ranges == ranges ? replica : nil
      return .follow(
        after: .init(
          cluster: head.cluster, revision: ReplicaFeed.start(of: own?.position, following: head)))
    }
    guard let replica else { return .copy }
    let isAhead: Bool =
      head.revision > replica.revision
      || head.revision == replica.revision && !ranges.allSatisfy(replica.covers)
    return head.cluster == replica.cluster && isAhead ? .copy : .keep
  }

  /// Throws if the keys at the start of a watch must not replace a replica from another history.
  ///
  /// - Parameters:
  ///   - origin: the upstream's origin from before it reported `head`.
  ///   - now: the time on any monotonic clock.
  package mutating func checkRestore(
    of replica: Replica?, against items: [ReplicaItem], at start: ReplicaFeed.Position,
    head: Revision, origin: StoreOrigin, now: Duration
  ) throws(Failure) {
    let sources: [String] = origin.currentPrefixes + origin.laggingPrefixes
    guard let replica, mayBeFromAnotherHistory(replica, than: start) else {
      knownSources = sources
      return
    }
    // A rebuilt store gets its sources one at a time.
    var origin: StoreOrigin = origin
    if !sources.isEmpty {
      origin.laggingPrefixes += knownSources.filter { origin.isLagging(at: $0.utf8) == nil }
    }
    let live: [ReplicaItem] = items.filter {
      !ReservedKeys.contains($0.item.key.bytes) && replica.covers(.single($0.item.key))
    }
    let lastPut: Revision = live.map(\.item.modRevision).max() ?? Revision(0)
    let own: ReplicaState = replica.newest
    let present = Set(live.map(\.item.key))
    let changed: [ReplicaItem] = live.filter { own.item($0.item.key)?.item != $0.item }
    let removed: [ReplicaItem] = prefixes.flatMap { own.items(in: $0) }.filter {
      !present.contains($0.item.key) && !ReservedKeys.contains($0.item.key.bytes)
    }
    // Holding equal values would only keep canaries from the rollout that ends the lag.
    let replaced: [ReplicaItem] = changed.filter {
      $0.value == nil || own.item($0.item.key)?.value != $0.value
    }
    let differing: [[UInt8]] = (replaced + removed).map(\.item.key.bytes)
    let copy = RestoreWait.Position(
      cluster: replica.cluster, revision: replica.revision.rawValue,
      epoch: replica.secretsEpoch.load(ordering: .acquiring))
    let store = RestoreWait.Position(
      cluster: start.cluster, revision: lastPut.rawValue, epoch: origin.secretsEpoch)
    var reason: RestoreWait.Reason?
    do {
      try wait.check(copy, against: store, differingIn: differing, origin: origin, at: now)
    } catch {
      reason = error
    }
    // In another history, the replica's revision may have any old keys.
    if start.revision != head, differing.isEmpty ? !changed.isEmpty : wait.hasDiverged {
      throw .historyLost
    }
    if let reason { throw reason == .lagging ? .lagging : .noLiveSource }
    knownSources = sources
  }

  /// Compares the replica with all keys of the upstream at the start of a watch.
  package mutating func verify(
    _ replica: Replica?, against items: [ReplicaItem], in ranges: [KeyRange],
    at start: ReplicaFeed.Position
  ) throws(Failure) -> Verification {
    try checkSize(FollowerState.liveBytes(of: items))
    var result: Verification = .load
    if let replica, mayBeFromAnotherHistory(replica, than: start) {
      let isSame: Bool = replica.position == start && replica.newest.matches(items)
      if isSame, mayResume, replica.ranges == ranges { result = .resume }
      if !isSame, replica.position != start || replica.ranges == ranges { result = .restore }
    }
    mayResume = true
    hasFollowed = true
    wait = RestoreWait()
    return result
  }

  package mutating func react(to failure: Failure) -> Reaction {
    switch failure {
    case .unreachable: return Reaction(copy: .serve, retry: .soon, needsOperator: false)
    case .historyLost:
      return Reaction(
        copy: .serve, retry: exchange(&mayResume, with: false) ? .now : .soon, needsOperator: false)
    case .lagging, .noLiveSource:
      mayResume = false
      return Reaction(copy: .serve, retry: .afterCatchUp, needsOperator: failure == .noLiveSource)
    case .tooLarge:
      mayResume = false
      return Reaction(copy: .serve, retry: .rarely, needsOperator: true)
    case .misconfigured: return Reaction(copy: .serve, retry: .soon, needsOperator: true)
    case .denied:
      return Reaction(copy: hasFollowed ? .erase : .withhold, retry: .soon, needsOperator: true)
    }
  }

  // MARK: - The size limit

  /// Candidates don't count, so that a commit can't stop a relay before it is live. Each is one transaction.
  package static func liveBytes(of items: [ReplicaItem]) -> Int {
    items.reduce(0) { $0 + ($1.item.key.isCandidate ? 0 : $1.byteCount) }
  }

  package func checkSize(_ liveBytes: Int) throws(Failure) {
    if liveBytes > maxBytes { throw .tooLarge }
  }

  package func checkSize(of state: ReplicaState) throws(Failure) {
    guard state.byteCount > maxBytes else { return }
    try checkSize(
      state.items(in: .prefix(Key(CandidateKeys.prefix))).reduce(state.byteCount) {
        $0 - $1.byteCount
      })
  }

  private func mayBeFromAnotherHistory(_ replica: Replica, than start: ReplicaFeed.Position) -> Bool
  {
    wait.hasDiverged || replica.cluster != start.cluster || replica.revision >= start.revision
  }
}

extension Replica {
  package var position: ReplicaFeed.Position { .init(cluster: cluster, revision: revision) }
}
