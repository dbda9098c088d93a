public import ConfigSyncClient
import HostSystem
public import Reconciler
public import RecordModel

/// Target of the reconciler that writes to a store through the etcd API.
public struct EtcdConfigTarget: ConfigTarget {
  let client: ConfigClient
  /// Lets a store that can't encrypt have secrets in clear text.
  var allowsUnencrypted = false

  public init(_ client: ConfigClient) {
    self.client = client
  }

  public func items(under prefix: [UInt8]) async throws -> [StoredItem] {
    try await EtcdConfigTarget.translating {
      let result = try await client.range(.prefix(prefix), secrets: .marked)
      return result.items.map(StoredItem.init)
    }
  }

  public func item(_ key: [UInt8]) async throws -> StoredItem? {
    try await EtcdConfigTarget.translating {
      try await client.range(.key(key), secrets: .marked).items.first.map(
        StoredItem.init)
    }
  }

  public func origin() async throws -> StoreOrigin {
    try await EtcdConfigTarget.translating { try await client.origin() }
  }

  public func grantLease(seconds: Int64) async throws -> Int64 {
    try await EtcdConfigTarget.translating { try await client.grantLease(seconds: seconds).id }
  }

  public func renewLease(_ id: Int64) async throws -> Bool {
    try await EtcdConfigTarget.translating { try await client.renewLease(id) != nil }
  }

  public func commit(_ transaction: StoreTransaction) async throws -> CommitOutcome {
    do {
      return try await EtcdConfigTarget.translating {
        if let outcome = try await commitEncrypted(transaction) { return outcome }
        if let access = transaction.access { return try await publish(transaction, access) }
        guard let revision = try await client.commit(ClientTransaction(transaction)) else {
          return .fenced
        }
        return .applied(revision: revision)
      }
    } catch var failure as StoreFailure {
      failure.description = EtcdConfigTarget.explain(failure, transaction)
      throw failure
    }
  }

  /// Commits a transaction whose secrets the store encrypts.
  ///
  /// - Returns: nil if it has no secrets, or if they are to be written in clear text.
  private func commitEncrypted(_ transaction: StoreTransaction) async throws -> CommitOutcome? {
    guard !transaction.secrets.isEmpty else { return nil }
    let outcome: CommitOutcome? = try await client.commit(
      ClientTransaction(transaction.withAccessRecord), encrypting: transaction.secrets.map(\.key),
      access: transaction.access.map { ($0.changes, $0.revision) })
    if let outcome { return outcome }
    if allowsUnencrypted { return nil }
    throw StoreFailure.refused(
      "it has secrets, but the store can't encrypt them. Nothing was changed. Start the "
        + "members with --encryption-config (Helm chart: encryption.generate), or store secrets in plaintext with "
        + "--allow-unencrypted-secrets (required for etcd)"
    )
  }

  /// Adds to a refusal the size of the commit and the flag that raises the limit. A commit that is
  /// too large is never split.
  static func explain(_ failure: StoreFailure, _ transaction: StoreTransaction) -> String {
    let reason: String = failure.description
    if failure.cause == .tooManyOperations {
      let count = transaction.puts.count + transaction.secrets.count + transaction.deletes.count
      return
        "the commit changes \(count) keys, including its records, which exceeds the store's "
        + "transaction limit: raise --max-txn-ops on the members (\(reason))"
    }
    if failure.cause == .tooLarge {
      let bytes = ClientTransaction(transaction).puts.reduce(0) {
        $0 + $1.key.count + $1.value.count
      }
      return
        "the commit's keys and values total \(bytes) bytes, which exceeds the store's "
        + "request limit: raise --max-request-bytes on the members (\(reason))"
    }
    return reason
  }

  public func watch(
    under prefix: String,
    _ changed: @escaping @Sendable (_ revision: Int64, _ keys: [[UInt8]]) -> Void
  ) async throws {
    try await EtcdConfigTarget.translating {
      // Changes from before the watch are not reported. Revision 0 without keys says that some may
      // have been missed.
      try await client.watchKeys(
        .prefix(Array(prefix.utf8)), created: { changed(0, []) }
      ) { batch in
        // A source with the prefix `/` also watches the program's records. They are not keys of the
        // source.
        let reserved = Array(ReservedKeys.prefix.utf8)
        let isMeant = prefix.hasPrefix(ReservedKeys.prefix)
        let keys = batch.events.map(\.key).filter { isMeant || !$0.starts(with: reserved) }
        if !keys.isEmpty { changed(batch.revision, keys) }
        return true
      }
    }
  }

  static func translating<Value>(_ body: () async throws -> Value) async throws -> Value {
    // A request that fails is progress, too: restarting the reconciler would not fix the store.
    defer { Watchdog.noteProgress() }
    do {
      return try await body()
    } catch let error as ClientError {
      throw StoreFailure(error)
    }
  }
}
