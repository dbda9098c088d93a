import Cluster
import Encryption
import KeyServices
import Store

/// The keys with which a member encrypts values, and the proposals that change them.
final class MemberEncryption: Sendable {
  private let member: ClusterMember
  let keeper: KeyringKeeper
  let turns = KeyTurns()

  init(_ member: ClusterMember, _ keeper: KeyringKeeper) {
    (self.member, self.keeper) = (member, keeper)
  }

  /// Returns the newest keyring. The first value to encrypt creates it, and not a member's start, so that
  /// a cluster without secrets never depends on its master key.
  func keyring() async throws -> Keyring {
    if member.store.keyring == nil {
      do {
        try await store(Keyring(cluster: member.clusterID, replacing: nil), for: .cluster)
      } catch StoreError.staleEncryption {
        // Another request has created it.
      }
    }
    return try await keeper.newest()
  }

  /// Wraps a keyring with this member's master keys, and makes it the cluster's.
  func store(_ keyring: Keyring, for caller: Caller) async throws {
    let wrapped = try await keyring.wrapped(by: keeper.currentSettings().masterKeys)
    _ = try await member.propose(.keyring(wrapped), for: caller).result.get()
  }

  /// Makes a keyring with other held keys the cluster's. Its master keys stay, whatever this member's settings name.
  func store(holding keyring: Keyring, for caller: Caller) async throws {
    guard let former = member.store.keyring else { throw StoreError.staleEncryption }
    _ = try await member.propose(.keyring(keyring.wrapped(like: former)), for: caller).result.get()
  }

  /// Replaces a keyring that none of this member's master keys has wrapped by an empty one.
  func giveUpKeyring(for caller: Caller) async throws {
    guard (try? await keeper.newest()) == nil else {
      throw EncryptionError.refused(
        """
        this member still has the data keys: rotate the master key instead, which preserves all \
        values
        """)
    }
    let former = member.store.keyring
    let wrapping = former.map(Keyring.masterKeys) ?? []
    for master in try keeper.currentSettings().masterKeys {
      // A key without a name can't wrap the new keyring either.
      guard let name = try? master.name(), wrapping.contains(name) else { continue }
      throw EncryptionError.refused(
        "--encryption-config still lists the master key \(name). Nothing was changed. If that "
          + "key is permanently lost, replace it there first")
    }
    try await store(Keyring(cluster: member.clusterID, replacing: former), for: caller)
  }
}
