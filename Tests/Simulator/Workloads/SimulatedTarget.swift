import Cluster
import Reconciler
import RecordModel
import Store

/// The simulated members as the target of a reconciler. An answer may be lost, and then the outcome
/// is unknown.
struct SimulatedTarget: ConfigTarget {
  private let world: World
  private let number: Int

  init(_ world: World, number: Int) {
    self.world = world
    self.number = number
  }

  private func member() throws -> ClusterMember {
    let ready = world.hosts.filter { $0.pausedUntil <= world.now }
    guard !ready.isEmpty, let member = ready[(world.events + number) % ready.count].member else {
      throw StoreFailure.unavailable("no member is up")
    }
    return member
  }

  func items(under prefix: [UInt8]) async throws -> [StoredItem] {
    try await read(.prefix(Key(prefix)))
  }

  func item(_ key: [UInt8]) async throws -> StoredItem? {
    try await read(.single(Key(key))).first
  }

  private func read(_ range: KeyRange) async throws -> [StoredItem] {
    let member = try member()
    do throws(ClusterError) {
      try await member.readBarrier()
    } catch {
      throw StoreFailure.unavailable("\(error)")
    }
    return try member.store.range(RangeQuery(range)).result.items.map(StoredItem.init)
  }

  func access(unlessAt revision: UInt64?) async throws -> StoredAccess? {
    let member = try member()
    do throws(ClusterError) {
      try await member.readBarrier()
    } catch {
      throw StoreFailure.unavailable("\(error)")
    }
    let auth = member.store.auth
    return auth.version.revision == revision ? nil : StoredAccess(auth)
  }

  /// Always throws: the simulated reconcilers poll the store instead of watching it.
  func watch(under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void)
    async throws
  {
    throw StoreFailure.unavailable("watches are not simulated")
  }

  func commit(_ transaction: StoreTransaction) async throws -> CommitOutcome {
    let member = try member()
    let edit = transaction.access
    let deletes = transaction.deletes + (edit?.deletes ?? [])
    let puts = transaction.puts + (edit?.puts ?? [])
    let action = Transaction(
      compares: transaction.fences.map { fence in
        Compare(.single(Key(fence.key)), .mod(Revision(fence.modRevision)))
      },
      success: deletes.map { .delete(DeleteRequest(.single(Key($0)))) }
        + puts.map { .put(PutRequest(Key($0.key), .set($0.value))) }
        + rolloutOperations(in: transaction))
    let outcome: Outcome
    do throws(ClusterError) {
      outcome = try await member.propose(
        edit.map { .publish(action, Store.AccessEdit($0)) } ?? .transaction(action))
    } catch {
      switch error {
      case .dropped, .overloaded: throw StoreFailure.unavailable("\(error)")
      default: throw StoreFailure.unknownOutcome("\(error)")
      }
    }
    if case .failure(.leaseNotFound) = outcome.result {
      throw StoreFailure.refused("requested lease not found", cause: .leaseNotFound)
    }
    guard case .success(.transaction(let result)) = outcome.result else {
      throw StoreFailure.refused("\(outcome.result)")
    }
    return result.hasSucceeded ? .applied(revision: outcome.revision.rawValue) : .fenced
  }

  func grantLease(seconds: Int64) async throws -> Int64 {
    let member: ClusterMember = try member()
    do {
      return try await member.grantLease(0, ttl: seconds).id
    } catch {
      throw StoreFailure.unavailable("\(error)")
    }
  }

  func renewLease(_ id: Int64) async throws -> Bool {
    let member: ClusterMember = try member()
    do {
      return try await member.renewLease(id) != nil
    } catch {
      throw StoreFailure.unavailable("\(error)")
    }
  }

  /// Returns the operations that delete ranges, and that put keys with a lease.
  private func rolloutOperations(in transaction: StoreTransaction) -> [Store.Operation] {
    transaction.deletedRanges.map {
      .delete(DeleteRequest(KeyRange(key: $0.wireKey, rangeEnd: $0.wireEnd)))
    }
      + transaction.leasedPuts.map {
        .put(PutRequest(Key($0.key), .set($0.value), lease: .set($0.lease)))
      }
  }
}

extension StoredItem {
  init(_ item: KeyValue) {
    self.init(
      key: item.key.bytes, value: item.value, createRevision: item.createRevision.rawValue,
      modRevision: item.modRevision.rawValue, lease: item.lease)
  }
}
