import ConfigSyncClient
import RecordModel
import RelayCore
import Store
import Synchronization

/// Keeps HTTP clients from replacing their values with older ones from a store that has lost revisions.
final class ClientRestoreGuard: Sendable {
  /// The longest wait of a request that is held. No change announces the end of the hold.
  static let retryInterval: Duration = .seconds(5)

  private let wait = Mutex(ClientRestoreWait())

  /// Returns true if a client's version may be from another history than the replica.
  func suspects(_ request: ConfigRequest, of content: PrefixContent, in replica: Replica) -> Bool {
    // A canary's version is not the live one of any revision.
    guard case .revision(let theirs) = request.held, request.process == nil,
      (try? content.live.get()).map({ request.knownVersions.contains($0.tag) }) != true
    else { return false }
    if theirs > replica.revision.rawValue { return true }
    if wait.withLock({ $0.isOpen(at: ContinuousClock.now.uptime) }) { return true }
    guard !request.knownVersions.isEmpty, content.lastPut <= theirs,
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
    let client: RestoreWait.Position = (keeper.savedCluster ?? 0, theirs)
    let origin: StoreOrigin = keeper.origin
    // A prefix may be wider than its sources.
    let key: String =
      origin.currentPrefixes.first { $0.utf8.starts(with: request.subject.utf8) } ?? request.subject
    return wait.withLock {
      $0.reason(
        toHold: client, against: (cluster, content.lastPut), at: key, origin: origin,
        now: ContinuousClock.now.uptime)
    }
  }
}
