import ConfigModel
public import ConfigSyncClient
public import Reconciler

/// Target of the reconciler that writes to a store through the etcd API.
public struct EtcdConfigTarget: ConfigTarget {
  let client: ConfigClient
  private let consistency: ClientConsistency
  /// Lets a store that can't encrypt have secrets in clear text.
  var allowsUnencrypted = false

  /// - Parameter consistency: `serializable` reads from one member, which may lag behind.
  public init(_ client: ConfigClient, reading consistency: ClientConsistency = .linearizable) {
    self.client = client
    self.consistency = consistency
  }

  public func items(under prefix: [UInt8]) async throws -> [StoredItem] {
    try await EtcdConfigTarget.translating {
      let result = try await client.range(.prefix(prefix), consistency, secrets: .marked)
      return result.items.map(StoredItem.init)
    }
  }

  public func item(_ key: [UInt8]) async throws -> StoredItem? {
    try await EtcdConfigTarget.translating {
      try await client.range(.key(key), consistency, secrets: .marked).items.first.map(
        StoredItem.init)
    }
  }

  public func commit(_ transaction: TargetTransaction) async throws -> TargetOutcome {
    do {
      return try await EtcdConfigTarget.translating {
        if let outcome = try await commitEncrypted(transaction) { return outcome }
        if let access = transaction.access { return try await publish(transaction, access) }
        guard let revision = try await client.commit(ClientTransaction(transaction)) else {
          return .fenced
        }
        return .applied(revision: revision)
      }
    } catch TargetError.refused(let reason) {
      throw TargetError.refused(EtcdConfigTarget.explain(reason, transaction))
    }
  }

  /// Commits a transaction whose secrets the store encrypts.
  ///
  /// - Returns: nil if it has no secrets, or if they are to be written in clear text.
  private func commitEncrypted(_ transaction: TargetTransaction) async throws -> TargetOutcome? {
    guard !transaction.secrets.isEmpty else { return nil }
    switch try await client.commit(
      ClientTransaction(transaction.withAccessRecord), encrypting: transaction.secrets.map(\.key),
      access: transaction.access.map { ($0.changes.map(ClientAccessChange.init), $0.revision) })
    {
    case .applied(let revision): return .applied(revision: revision)
    case .fenced: return .fenced
    case .unsupported where allowsUnencrypted: return nil
    case .unsupported:
      throw TargetError.refused(
        "it has secrets, and the store can't encrypt them. Nothing was changed. Start its members with "
          + "--encryption-config; or accept clear text in the store, as etcd needs it, by --allow-unencrypted-secrets"
      )
    }
  }

  /// Adds to a refusal the size of the commit and the flag that raises the limit. A commit that is
  /// too large is never split.
  static func explain(_ reason: String, _ transaction: TargetTransaction) -> String {
    if reason.contains("too many operations in txn request") {
      let count = transaction.puts.count + transaction.secrets.count + transaction.deletes.count
      return
        "the commit changes \(count) keys with its records, and the store takes fewer in one transaction: raise "
        + "--max-txn-ops of its members (\(reason))"
    }
    if reason.contains("request is too large") || reason.contains("larger than max") {
      let bytes = ClientTransaction(transaction).puts.reduce(0) {
        $0 + $1.key.count + $1.value.count
      }
      return
        "the commit's keys and values have \(bytes) bytes, and the store takes fewer in one request: raise "
        + "--max-request-bytes of its members (\(reason))"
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
      try await client.watch(
        .prefix(Array(prefix.utf8)), secrets: .hidden, created: { changed(0, []) }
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
    do {
      return try await body()
    } catch let error as ClientError {
      switch error.kind {
      case .unreachable: throw TargetError.unavailable(error.description)
      case .unknownOutcome: throw TargetError.unknownOutcome(error.description)
      case .refused: throw TargetError.refused(error.description)
      }
    }
  }
}

extension ClientTransaction {
  init(_ transaction: TargetTransaction) {
    self.init(
      fences: transaction.fences.map { ($0.key, $0.modRevision) },
      puts: transaction.puts + transaction.secrets.map { ($0, $1.exposed) },
      deletes: transaction.deletes)
  }
}

extension StoredItem {
  public init(_ item: ClientItem) {
    let secrecy: Secrecy =
      switch item.secrecy {
      case .plain: .plain
      case .encrypted: .encrypted(Plaintext(item.value))
      case .locked: .locked
      case .lost: .lost
      }
    self.init(
      key: item.key, value: item.value, createRevision: item.createRevision,
      modRevision: item.modRevision, secrecy)
  }
}
