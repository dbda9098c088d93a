import Administration
package import ConfigSyncClient
import Daemon
package import GRPCServer
package import Identity
import RecordModel
package import Records
import StoreModel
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
        spans += try await client.permissions(of: role).filter { $0.kind != .write }.map(
          KeySpan.init)
      }
      return .union(spans)
    }
  }

  package func recordReader() async throws -> any StoreReader {
    try await EtcdReader(client, user: nil, readable: .union([Ledger.span]))
  }

  package func health() async -> HealthTable {
    var probes: [EndpointProbe] = await client.statuses().map(EndpointProbe.init)
    // Without a majority the last list of members counts.
    let isLed: Bool = ClusterHealth(members: [], probes: probes).hasLeader
    lead.withLock { $0 = (!isLed, isLed ? .now : $0.seenAt) }
    if isLed, let listed = try? await client.members() {
      members.withLock { $0 = listed }
    }
    let listed: [ListedMember] = members.withLock { $0 }.map(ListedMember.init)
    // A second probe of an endpoint must not be shadowed by the failure of the first.
    probes.removeAll { $0.report == nil }
    for member in listed where !probes.contains(where: { $0.report?.member == member.id }) {
      // A member without a probe counts as unreachable.
      if let probe = await EndpointProbe(of: member, tls: tls) { probes.append(probe) }
    }
    return HealthTable(ClusterHealth(members: listed, probes: probes))
  }
}

extension EndpointProbe {
  /// Asks a member for its status at its client URL.
  ///
  /// - Returns: nil if it has no client URL, or if the TLS files can't be read.
  package init?(of member: ListedMember, tls: TLSSettings) async {
    guard let url = member.clientURLs.first else { return nil }
    let found: [EndpointStatus]? = try? await withConfigClient(
      endpoints: [url], tls: tls, timeout: ConsoleLimits.healthPause
    ) { await $0.statuses() }
    guard let status = found?.first else { return nil }
    self.init(status)
  }
}
