import Cluster
import Store
import Synchronization

/// Records the names that an issuer has proven and that are no users, so that a lockout can tell a person from a typo.
///
/// Relays check their callers at a member, so this sees those too. Only a name's first request writes a key.
final class SignInRecord: Sendable {
  /// The most names in the record. A new one replaces the oldest, which returns with its next request.
  private static let nameLimit: Int = 10_000
  /// The most writes at once. A further name is recorded with a later request.
  private static let pendingLimit: Int = 64
  /// `ReservedKeys.signIns` has the same value.
  private static let prefix: String = "/.configsync/sign-ins/"

  private let member: ClusterMember
  private let pending: Mutex<Set<Key>> = Mutex([])

  init(of member: ClusterMember) { self.member = member }

  /// Doesn't wait for the write, since a read must work without a quorum.
  func note(_ name: AuthName) {
    let key = Key(Self.prefix.utf8 + name.folded.bytes)
    guard
      (try? member.store.range(RangeQuery(.single(key), content: .countOnly)))?.result.count == 0,
      pending.withLock({ $0.count < Self.pendingLimit && $0.insert(key).inserted })
    else { return }
    Task { [self] in
      // The name's next request tries again.
      try? await add(key)
      pending.withLock { _ = $0.remove(key) }
    }
  }

  private func add(_ key: Key) async throws {
    let oldest: RangeResult = try member.store.range(
      RangeQuery(
        .prefix(Key(Self.prefix)), limit: 1, sort: .init(.create, .ascending), content: .keysOnly)
    ).result
    let evicted: [KeyValue] = oldest.count < Self.nameLimit ? [] : oldest.items
    _ = try await member.propose(
      .transaction(
        Transaction(
          success: evicted.map { .delete(DeleteRequest(.single($0.key))) }
            + [.put(PutRequest(key, .set([])))])))
  }
}
