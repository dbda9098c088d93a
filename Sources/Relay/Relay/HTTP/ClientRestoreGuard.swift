import ConfigSyncClient
import RecordModel
import RelayCore
import Store
import Synchronization

/// Keeps HTTP clients from replacing their values with older ones from a store that has lost revisions.
final class ClientRestoreGuard: Sendable {
  /// The longest wait of a request that is held. No change announces the end of the hold.
  static let retryInterval: Duration = .seconds(5)

  private let waits = Mutex(ClientRestoreWaits())

  /// Returns true if a client's version may be from another history than the replica.
  func suspects(_ request: ConfigRequest, of content: PrefixContent, in replica: Replica) -> Bool {
    let current: [String] = [content.live, content.candidate].compactMap { try? $0?.get().tag }
    guard case .revision(let theirs) = request.held,
      !request.knownVersions.contains(where: current.contains)
    else { return false }
    let version: ClientRestoreWaits.Version = Self.version(of: request, at: theirs)
    if theirs > replica.revision.rawValue
      || waits.withLock({ $0.isWaiting(for: version, at: ContinuousClock.now.uptime) })
    {
      return true
    }
    // A canary's version is not the live one of any revision.
    guard request.process == nil, !request.knownVersions.isEmpty, content.lastPut <= theirs,
      let earlier: ReplicaState = replica.state(at: Revision(theirs))
    else { return false }
    // No put explains the difference, so only a deletion could.
    return ["", TypeMark.prefix].map { KeyRange(subject: $0 + request.subject) }.allSatisfy {
      earlier.count(in: $0) == replica.newest.count(in: $0)
    }
  }

  /// Returns the reason why a suspect client keeps its version; nil if it gets the replica's.
  func reason(
    toHold request: ConfigRequest, at content: PrefixContent, of keeper: ReplicaKeeper
  ) -> RestoreWait.Reason? {
    guard case .revision(let theirs) = request.held,
      let cluster: UInt64 = keeper.served?.replica.cluster
    else { return nil }
    let client = RestoreWait.Position(cluster: keeper.savedCluster ?? 0, revision: theirs)
    let store = RestoreWait.Position(cluster: cluster, revision: content.lastPut)
    let origin: StoreOrigin = keeper.originForWaitingReader()
    return waits.withLock {
      $0.reason(
        toKeep: Self.version(of: request, at: theirs), at: client,
        against: store, origin: origin, now: ContinuousClock.now.uptime)
    }
  }

  private static func version(of request: ConfigRequest, at revision: Int64)
    -> ClientRestoreWaits.Version
  {
    .init(of: request.subject, name: request.knownVersions.first ?? String(revision))
  }
}
