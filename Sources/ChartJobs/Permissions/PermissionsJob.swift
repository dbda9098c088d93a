import Administration
import ConfigModel
package import ConfigSyncClient
import RecordModel
import StoreModel

/// The chart's second Job. It gives the release's users their roles, and enables authentication. It is safe to repeat.
package struct PermissionsJob: Sendable {
  package var sources: [String] = []
  package var administrators: [String] = []
  package var onCall: [String] = []
  package var relayPrefixes: [String] = []
  package var sinkPrefixes: [String] = []
  package var sinkReadsAuditTrail: Bool = false

  package init() {}

  /// The roles of `auth init`. Only the repository knows a source's prefix, so they cover all keys.
  var grants: [SourceRoles.Grant] {
    let ofSources: [SourceRoles.Grant] = (sources.isEmpty ? ["default"] : sources).flatMap {
      var roles = SourceRoles(source: $0, prefix: "/")
      // Applying access.yaml takes the role root.
      roles.admin = administrators + ["reconciler"]
      roles.onCall = onCall
      roles.relay = relayPrefixes.map { "relay=" + $0 }
      roles.consumer = sinkPrefixes.map { "sink=" + $0 }
      return roles.grants().filter { !$0.role.hasPrefix("reconciler-") }
    }
    let trail = ClientPermission(.read, .prefix(Array(ReservedKeys.sources.utf8)))
    return ofSources
      + (sinkReadsAuditTrail
        ? [.init(role: "sink-audit", permissions: [trail], users: ["sink"])] : [])
  }

  /// - Parameter report: gets a line for each change.
  package func run(with client: ConfigClient, report: (String) -> Void) async throws {
    let wanted: Set<RoleLedger.Binding> = Set(
      grants.flatMap { grant in grant.users.map { .init(role: grant.role, user: $0) } })
    let held: Set<RoleLedger.Binding> = try await bindings(in: client)
    let stored: ClientItem? = try await client.range(.key(RoleLedger.key)).items.first
    var ledger: RoleLedger = try stored.map { try ReservedKeys.decode(from: $0.value) } ?? .init()
    var saved: RoleLedger = ledger
    func save() async throws {
      guard exchange(&saved, with: ledger) != ledger else { return }
      _ = try await client.put(RoleLedger.key, ReservedKeys.encode(ledger))
    }
    ledger.claim(wanted, beside: held)
    try await save()
    try await SourceRoles.create(grants, with: client)
    for binding in wanted.sorted() where !held.contains(binding) {
      report("gave the role \(binding.role) to \(Self.name(of: binding.user))")
    }
    for binding in ledger.release(allBut: wanted) where held.contains(binding) {
      try await client.takeRole(binding.role, from: binding.user)
      report("took the role \(binding.role) from \(Self.name(of: binding.user))")
    }
    try await save()
    if try await !client.authStatus().isEnabled { try await client.setAuth(enabled: true) }
    report("permissions are enabled")
  }

  private func bindings(in client: ConfigClient) async throws -> Set<RoleLedger.Binding> {
    var found: Set<RoleLedger.Binding> = []
    for user in try await client.users() {
      for role in try await client.roles(of: user) { found.insert(.init(role: role, user: user)) }
    }
    return found
  }

  private static func name(of user: String) -> String {
    AccessNames.group(ofUser: user).map { "group " + $0 } ?? user
  }
}
