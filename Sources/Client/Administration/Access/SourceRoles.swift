package import ConfigSyncClient
import RecordModel

/// The least-privilege roles that `auth init` creates for one source, and their users.
package struct SourceRoles: Sendable {
  /// A role, its permissions, and the users who get it.
  package struct Grant: Sendable {
    package var role: String
    package var permissions: [ClientPermission]
    package var users: [String]

    package init(role: String, permissions: [ClientPermission], users: [String]) {
      self.role = role
      self.permissions = permissions
      self.users = users
    }
  }

  private let source: String
  private let prefix: String
  /// True if the store can show keys without their secrets.
  private var masksSecrets: Bool = false
  package var admin: [String] = []
  package var reconciler: [String] = []
  package var `operator`: [String] = []
  package var operatorWithoutSecrets: [String] = []
  /// Operators who may also roll back without Git.
  package var onCall: [String] = []
  /// Entries of the form USER=PREFIX.
  package var reader: [String] = []
  /// Entries of the form USER=PREFIX.
  package var consumer: [String] = []
  /// Entries of the form USER=PREFIX. A relay is also a consumer of its prefixes.
  package var relay: [String] = []

  /// - Parameter prefix: the prefix of the source's keys, ending in `/`.
  package init(source: String, prefix: String) {
    self.source = source
    self.prefix = prefix
  }

  /// Creates the users and roles that are missing. Existing ones keep their permissions.
  ///
  /// - Returns: the users of every role in the store.
  package func apply(with client: ConfigClient) async throws -> [String: [String]] {
    var roles: SourceRoles = self
    roles.masksSecrets = await client.keyrings().contains {
      (try? $0.result.get())?.configuredKeys.isEmpty == false
    }
    return try await apply(roles.grants(), with: client)
  }

  /// Like `apply(with:)`, but changes the source's own roles only so that its operators can end the consumers' trials.
  package func applyConsumers(with client: ConfigClient) async throws -> [String: [String]] {
    let operators: [Grant] = try await client.roles().filter(
      ["operator-\(source)", secretlessRole].contains
    ).map { Grant(role: $0, permissions: selections, users: []) }
    return try await apply(
      grants().filter { $0.role.hasPrefix("consumer-") } + operators, with: client)
  }

  /// Adds the users, roles and permissions that are missing, and removes nothing.
  package static func create(_ grants: [Grant], with client: ConfigClient) async throws {
    let users: [String] = try await client.users()
    var roles: Set<String> = Set(try await client.roles())
    for user in Set(["root"] + grants.flatMap(\.users)).subtracting(users).sorted() {
      try await client.addUser(user, password: nil)
    }
    for grant in grants {
      if roles.insert(grant.role).inserted, grant.role != "root" {
        try await client.addRole(grant.role)
      }
      for permission in grant.permissions { try await client.grant(permission, to: grant.role) }
      for user in grant.users where try await !client.roles(of: user).contains(grant.role) {
        try await client.giveRole(grant.role, to: user)
      }
    }
  }

  private func apply(_ grants: [Grant], with client: ConfigClient) async throws -> [String:
    [String]]
  {
    try await Self.create(grants, with: client)
    let others: Set<String> = Set(try await client.roles()).subtracting(grants.map(\.role))
    try await grantMirrors(to: others, with: client)
    // Users who have got a role before are shown, too.
    var holders: [String: [String]] = [:]
    for user in try await client.users().sorted() {
      for role in try await client.roles(of: user) { holders[role, default: []].append(user) }
    }
    return holders
  }

  /// Lets the readers and consumers of an earlier call read the type marks and candidates of their prefixes.
  private func grantMirrors(to roles: Set<String>, with client: ConfigClient) async throws {
    for role in roles.sorted() {
      guard let kind = ["reader-", "consumer-"].first(where: { role.hasPrefix($0 + "/") }) else {
        continue
      }
      let prefix: [UInt8] = Array(role.utf8.dropFirst(kind.utf8.count))
      let held: [ClientPermission] = try await client.permissions(of: role)
      guard held.contains(ClientPermission(.read, .prefix(prefix))) else { continue }
      for start in [TypeMark.key(for: prefix), CandidateKeys.change(ofKey: prefix)] {
        let mirror: ClientPermission = ClientPermission(.read, .prefix(start))
        if held.contains(where: { $0.key == mirror.key && $0.end == mirror.end }) { continue }
        try await client.grant(mirror, to: role)
      }
    }
  }

  private var secretlessRole: String { "operator-without-secrets-\(source)" }

  /// Returns the other roles of the operators without secrets, sorted by role.
  package func rolesWithSecrets(among holders: [String: [String]]) -> [(user: String, role: String)]
  {
    holders.sorted { $0.key < $1.key }.filter { !$0.key.hasPrefix("operator-without-secrets-") }
      .flatMap { role, users in users.filter(operatorWithoutSecrets.contains).map { ($0, role) } }
  }

  private func readable(_ prefix: String) -> [ClientPermission] {
    [prefix, TypeMark.key(for: prefix), CandidateKeys.prefix + prefix].map { all(.read, $0) }
  }

  private func all(_ kind: AccessPolicy.Right, _ prefix: String) -> ClientPermission {
    ClientPermission(kind, .prefix(Array(prefix.utf8)))
  }

  private func one(_ key: String) -> ClientPermission {
    ClientPermission(.readwrite, .key(Array(key.utf8)))
  }

  private func servicePermissions(on prefix: String) -> [ClientPermission] {
    RolePurpose.service.grants(on: prefix, source: source).flatMap {
      $0.access == .read ? readable($0.prefix.description) : [all(.write, $0.prefix.description)]
    }
  }

  private var maskedReads: [ClientPermission] {
    [
      AccessNames.secretless + "/", TypeMark.key(for: "/"), ReservedKeys.prefix,
      AccessNames.secretless + CandidateKeys.prefix + "/",
    ].map { all(.read, $0) }
  }

  /// An emergency rollback writes the source's keys and records, as its reconciler does.
  private var emergencyPermissions: [ClientPermission] {
    [
      all(.readwrite, prefix), all(.readwrite, ReservedKeys.source(source)),
      all(.readwrite, TypeMark.key(for: prefix)), all(.readwrite, CandidateKeys.prefix + prefix),
    ] + (prefix == "/" ? [] : [one(String(prefix.dropLast()))])
  }

  private var reconcilerPermissions: [ClientPermission] {
    emergencyPermissions + [
      all(.read, ReservedKeys.sources), all(.read, ReservedKeys.removals),
      all(.readwrite, ReservedKeys.consumers(of: prefix)),
    ]
  }

  /// Operators can't write candidates, or they could give canaries values that no commit has.
  /// A selection has no values, and deleting it returns the canaries to the live keys.
  private var selections: [ClientPermission] {
    byPrefix(consumer + relay).map(\.0).filter { $0.hasPrefix(prefix) }.map {
      ClientPermission(.write, .key(CandidateKeys.selection(for: $0)))
    }
  }

  package func grants() -> [Grant] {
    let controls: [ClientPermission] =
      [
        one(ReservedKeys.suspension(of: source)),
        all(.readwrite, ReservedKeys.rejections(of: source)),
        one(ReservedKeys.ring(of: source)),
        one(ReservedKeys.rollout(of: source)),
        one(ReservedKeys.decision(of: source)),
      ] + selections
    var grants = [
      Grant(role: "root", permissions: [], users: ["root"] + admin),
      // Wider permissions no longer open the program's own records.
      Grant(
        role: "configsync-protected",
        permissions: [ClientPermission(.write, .prefix(Array(ReservedKeys.prefix.utf8)))],
        users: []),
      Grant(role: "reconciler-\(source)", permissions: reconcilerPermissions, users: reconciler),
      Grant(
        role: "operator-\(source)",
        permissions: (masksSecrets && prefix != "/"
          ? readable(prefix) + maskedReads : readable("/")) + controls, users: `operator` + onCall),
    ]
    if !operatorWithoutSecrets.isEmpty {
      grants.append(
        Grant(
          role: secretlessRole, permissions: maskedReads + controls, users: operatorWithoutSecrets))
    }
    for (prefix, users) in byPrefix(reader) {
      grants.append(
        Grant(role: "reader-\(prefix)", permissions: readable(prefix), users: users))
    }
    for (prefix, users) in byPrefix(consumer + relay) {
      grants.append(
        Grant(
          role: "consumer-\(prefix)", permissions: servicePermissions(on: prefix),
          users: users))
    }
    if !onCall.isEmpty {
      grants.append(
        Grant(role: "emergency-\(source)", permissions: emergencyPermissions, users: onCall))
    }
    if !relay.isEmpty {
      // The records of sources tell a relay which commit it serves.
      grants.append(
        Grant(
          role: "configsync-relay", permissions: [all(.read, ReservedKeys.sources)],
          users: Set(byPrefix(relay).flatMap(\.users)).sorted()))
    }
    return grants
  }

  /// Groups texts of the form USER=PREFIX.
  private func byPrefix(_ texts: [String]) -> [(prefix: String, users: [String])] {
    let readers = texts.compactMap { text -> (user: String, prefix: String)? in
      (text.lastRange(of: "=/") ?? text.firstRange(of: "=")).map { sign in
        (String(text[..<sign.lowerBound]), String(text[sign.lowerBound...].dropFirst()))
      }
    }
    return Dictionary(grouping: readers, by: \.prefix).sorted { $0.key < $1.key }.map {
      ($0, $1.map(\.user))
    }
  }
}

extension String {
  /// Returns the last place of a text.
  fileprivate func lastRange(of text: String) -> Range<String.Index>? { ranges(of: text).last }
}
