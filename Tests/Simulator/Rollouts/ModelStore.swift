import Reconciler

/// A store with transactions and leases that is only a `KeyLedger`. It replaces the members where
/// minutes of simulated time must cost milliseconds.
// Unchecked: a simulation runs in one thread.
final class ModelStore: ConfigTarget, @unchecked Sendable {
  private struct Lease {
    var lifetime: VirtualTime
    var end: VirtualTime
  }

  let ledger: KeyLedger = KeyLedger()
  private let world: World
  private var leases: [Int64: Lease] = [:]
  private var lastLease: Int64 = 0
  private var downUntil: VirtualTime = 0

  init(_ world: World) { self.world = world }

  /// Refuses all requests for a while. Every lease then starts again, as under a new leader.
  func fail(for pause: Duration) {
    downUntil = max(downUntil, world.now + VirtualTime(pause.microseconds))
    leases = leases.mapValues { Lease(lifetime: $0.lifetime, end: downUntil + $0.lifetime) }
  }

  func items(under prefix: [UInt8]) throws -> [StoredItem] {
    try requireLeader()
    return ledger.items(in: KeySpan(prefix: prefix))
  }

  func item(_ key: [UInt8]) throws -> StoredItem? {
    try requireLeader()
    return ledger.item(key)
  }

  func access(unlessAt revision: UInt64?) -> StoredAccess? { StoredAccess() }

  /// Always throws: processes watch the ledger.
  func watch(under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void) throws
  {
    throw StoreFailure.unavailable("the model has no watches")
  }

  func commit(_ transaction: StoreTransaction) throws -> CommitOutcome {
    try requireLeader()
    guard transaction.fences.allSatisfy({ ledger.item($0.key)?.modRevision ?? 0 == $0.modRevision })
    else { return .fenced }
    guard transaction.leasedPuts.allSatisfy({ leases[$0.lease] != nil }) else {
      throw StoreFailure.refused("requested lease not found", cause: .leaseNotFound)
    }
    let spans: [KeySpan] = transaction.deletes.map(KeySpan.init(key:)) + transaction.deletedRanges
    let puts: [StoreTransaction.LeasedPut] =
      transaction.puts.map { .init(key: $0.key, value: $0.value, lease: 0) }
      + transaction.leasedPuts
    for (index, put) in puts.enumerated()
    where spans.contains(where: { $0.contains(put.key) })
      || puts[..<index].contains(where: { $0.key == put.key })
    {
      world.fail("etcd would refuse a transaction that changes \(put.key.text) twice")
    }
    let revision: Int64 = ledger.revision + 1
    let written: [KeyLedger.Change] = puts.map { put in
      let item: StoredItem = StoredItem(
        key: put.key, value: put.value,
        createRevision: ledger.item(put.key)?.createRevision ?? revision, modRevision: revision,
        lease: put.lease)
      return KeyLedger.Change(key: put.key, item: item)
    }
    write(spans.flatMap(ledger.items(in:)).map { KeyLedger.Change(key: $0.key) } + written)
    return .applied(revision: ledger.revision)
  }

  func grantLease(seconds: Int64) throws -> Int64 {
    try requireLeader()
    let lifetime: VirtualTime = VirtualTime(seconds) * 1_000_000
    lastLease += 1
    leases[lastLease] = Lease(lifetime: lifetime, end: world.now + lifetime)
    expireWhenDue(lastLease)
    return lastLease
  }

  func renewLease(_ id: Int64) throws -> Bool {
    try requireLeader()
    leases[id] = leases[id].map { Lease(lifetime: $0.lifetime, end: world.now + $0.lifetime) }
    return leases[id] != nil
  }

  private func expireWhenDue(_ id: Int64) {
    guard let end: VirtualTime = leases[id]?.end else { return }
    guard end <= world.now else {
      return world.after(end - world.now, owner: nil, "expire") { [self] in expireWhenDue(id) }
    }
    leases[id] = nil
    write(ledger.items(in: .all).filter { $0.lease == id }.map { KeyLedger.Change(key: $0.key) })
  }

  private func write(_ changes: [KeyLedger.Change]) {
    if !changes.isEmpty { ledger.apply(changes, at: ledger.revision + 1) }
  }

  private func requireLeader() throws {
    if world.now < downUntil { throw StoreFailure.unavailable("no leader") }
  }
}
