import Administration
import ConfigSyncClient
public import Reconciler
public import RecordModel

extension EtcdConfigTarget {
  /// Commits a transaction together with its changes of users and roles.
  ///
  /// A real etcd gets the keys first, then one change after the other, and the record last. So an
  /// interrupted change is known to be unfinished.
  func publish(
    _ transaction: StoreTransaction, _ access: AccessEdit
  ) async throws -> CommitOutcome {
    let outcome: CommitOutcome? = try await client.publish(
      ClientTransaction(transaction.withAccessRecord), with: access.changes, at: access.revision)
    if let outcome { return outcome }
    guard try await client.authStatus().revision == access.revision,
      let revision = try await client.commit(ClientTransaction(transaction))
    else { return .fenced }
    do {
      for change in access.changes { try await client.apply(change) }
      let record = ClientTransaction(fences: [], puts: access.puts, deletes: access.deletes)
      _ = try await client.commit(record)
    } catch {
      // The keys are there already, whatever the reason is.
      throw StoreFailure.unknownOutcome(
        "the keys were applied, but updating users and roles failed: \(error)")
    }
    return .applied(revision: revision)
  }

  public func access(unlessAt revision: UInt64?) async throws -> StoredAccess? {
    try await asRoot {
      // The revision comes first: if something changes after it, the store refuses the plan.
      let current: UInt64 = try await client.authStatus().revision
      if current == revision { return nil }
      return try await readAccess(
        ofRoles: try await client.roles(), users: try await client.users(), at: current)
    }
  }

  public func access(ofRoles roles: [String], users: [ExactText]) async throws -> StoredAccess {
    try await asRoot {
      let current: UInt64 = try await client.authStatus().revision
      var found: StoredAccess = try await readAccess(
        ofRoles: roles, users: users.map(\.description), at: current)
      // In etcd a locked user has no roles, or is missing.
      if !Set(users).isSubset(of: found.members.values.joined()) {
        for user in try await client.lockedUsers() { found.roles[AccessNames.lock + user] = [:] }
      }
      return found
    }
  }

  public func restrictsAccess() async -> Bool {
    // If authentication is enabled, only root may ask.
    (try? await client.authStatus().isEnabled) ?? true
  }

  private func asRoot<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      return try await EtcdConfigTarget.translating(body)
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      throw StoreFailure.refused(
        "access.yaml changes users and roles, which requires the role 'root': grant it to "
          + "the reconciler with 'configsync auth user give-role NAME root' (Helm chart: auth.permissions.enabled)",
        cause: .rootRequired)
    }
  }

  private func readAccess(
    ofRoles roles: [String], users: [String], at revision: UInt64
  ) async throws -> StoredAccess {
    var found = StoredAccess()
    found.revision = revision
    for role in roles {
      guard let permissions = try await ifExists({ try await client.permissions(of: role) }) else {
        continue
      }
      found.roles[role] = [:]
      for permission in permissions {
        found.roles[role]?[KeySpan(permission)] = permission.kind
      }
    }
    for user in users {
      guard let held = try await ifExists({ try await client.roles(of: user) }) else { continue }
      found.users.insert(ExactText(user))
      for role in held { found.members[role, default: []].insert(ExactText(user)) }
    }
    return found
  }

  private func ifExists<Value>(_ read: () async throws -> Value) async throws -> Value? {
    do {
      return try await read()
    } catch let error as ClientError where error.cause == .unknownUserOrRole {
      return nil
    }
  }
}
