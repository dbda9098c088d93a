import ConfigModel
package import ConfigSyncClient
package import GRPCServer
package import Identity
import Synchronization

/// A cluster behind the etcd API, as the reconciler reaches it. A user's reads carry the user's own token,
/// so the cluster checks each of them.
package final class EtcdStore: ConsoleStore {
  /// An answer about permissions. Each question takes an entry of etcd's log, so the answer is kept for
  /// `ConsoleLimits.healthPause`. One that was current when the majority was lost stays until that is back.
  private final class Kept<Value: Sendable>: Sendable {
    private let last = Mutex<(value: Value, at: ContinuousClock.Instant)?>(nil)

    func value(in store: EtcdStore, _ ask: () async throws -> Value) async throws -> Value {
      if let (value, at) = last.withLock({ $0 }),
        .now < at + ConsoleLimits.healthPause
          || store.lead.withLock({ $0.isLost && $0.seenAt < at + ConsoleLimits.healthPause * 2 })
      {
        return value
      }
      let value = try await ask()
      last.withLock { $0 = (value, .now) }
      return value
    }
  }

  private let client: ConfigClient
  private let lead = Mutex((isLost: false, seenAt: ContinuousClock.now))
  private let hasPermissions = Kept<Bool>()
  private let members = Mutex<[ClientMember]>([])
  private let tls: TLSSettings

  package init(_ client: ConfigClient, tls: TLSSettings) { (self.client, self.tls) = (client, tls) }

  package func access(of request: HTTPRequest) -> Access {
    { [self] in
      guard try await !hasPermissions.value(in: self, askForPermissions) else {
        throw ConsoleError.signIn
      }
      return try await EtcdReader(client.acting(as: nil), user: nil, readable: .all)
    }
  }

  private func askForPermissions() async throws -> Bool {
    do { return try await client.authStatus().isEnabled } catch let error as ClientError
      where error.kind == .refused
    {
      return true
    }
  }

  package func signIn(_ proof: Proof, by request: HTTPRequest) async throws -> Access {
    // While permissions are off, the cluster would check no password.
    guard case .password(let user, let password) = proof, try await askForPermissions() else {
      throw ConsoleError.wrongPassword
    }
    let (own, rights) = (
      client.acting(as: ClientCredentials(user: user, password: password)), Kept<KeySet>()
    )
    return { [self] in
      let readable = try await rights.value(in: self) {
        try await EtcdStore.readable(by: user, own)
      }
      return try await EtcdReader(own, user: user, readable: readable)
    }
  }

  private static func readable(by user: String, _ client: ConfigClient) async throws -> KeySet {
    try await EtcdReader.translating {
      let roles = try await client.roles(of: user)
      if roles.contains("root") { return .all }
      var spans: [KeySpan] = []
      for role in roles {
        spans += try await client.permissions(of: role).filter { $0.kind != .write }.map {
          $0.end.isEmpty
            ? KeySpan(key: $0.key) : KeySpan(from: $0.key, to: $0.end == [0] ? nil : $0.end)
        }
      }
      return .union(spans)
    }
  }

  package func recordReader() async throws -> any StoreReader {
    try await EtcdReader(client, user: nil, readable: .union([Ledger.span]))
  }

  package func health() async -> ClusterHealth {
    var statuses = await client.statuses().compactMap { try? $0.status.get() }
    // Without a majority the last list of members counts.
    let isLed = statuses.contains { $0.leader != 0 }
    lead.withLock { $0 = (!isLed, isLed ? .now : $0.seenAt) }
    if isLed, let listed = try? await client.members() {
      members.withLock { $0 = listed }
    }
    var rows: [ClusterHealth.Member] = []
    for member in members.withLock({ $0 }) {
      let url = member.clientURLs.first ?? ""
      if !statuses.contains(where: { $0.member == member.id }),
        let more = try? await withConfigClient(
          endpoints: [url], tls: tls, timeout: ConsoleLimits.healthPause,
          { try await $0.statuses()[0].status.get() })
      {
        statuses.append(more)
      }
      let status = statuses.first { $0.member == member.id }
      var row = ClusterHealth.Member(
        member.name, at: url,
        as: member.isLearner ? .learner : status?.leader == member.id ? .leader : .follower)
      (row.appliedIndex, row.databaseBytes) = (status?.appliedIndex, status?.databaseBytes)
      row.alarms = status?.errors ?? []
      rows.append(row)
    }
    return ClusterHealth(rows)
  }
}
