import ConfigModel
import ConfigSyncClient
public import Reconciler

extension EtcdConfigTarget {
  /// Commits a transaction together with its changes of users and roles.
  ///
  /// A real etcd gets the keys first, then one change after the other, and the record last. So an
  /// interrupted change is known to be unfinished.
  func publish(
    _ transaction: TargetTransaction, _ access: AccessEdit
  ) async throws -> TargetOutcome {
    let changes = access.changes.map(ClientAccessChange.init)
    switch try await client.publish(
      ClientTransaction(transaction.withAccessRecord), with: changes, at: access.revision)
    {
    case .applied(let revision): return .applied(revision: revision)
    case .fenced: return .fenced
    case .unsupported: break
    }
    guard try await client.authStatus().revision == access.revision,
      let revision = try await client.commit(ClientTransaction(transaction))
    else { return .fenced }
    do {
      for change in changes { try await client.apply(change) }
      let record = ClientTransaction(fences: [], puts: access.puts, deletes: access.deletes)
      _ = try await client.commit(record)
    } catch {
      // The keys are there already, whatever the reason is.
      throw TargetError.unknownOutcome(
        "users and roles could not be changed after the keys: \(error)")
    }
    return .applied(revision: revision)
  }

  public func access(unlessAt revision: UInt64?) async throws -> StoredAccess? {
    do {
      return try await EtcdConfigTarget.translating { try await readAccess(unlessAt: revision) }
    } catch TargetError.refused(let reason) where reason.contains("permission denied") {
      throw TargetError.refused(
        "access.yaml changes users and roles, which needs the role 'root': 'configsync auth user "
          + "give-role NAME root' gives it to the reconciler")
    }
  }

  private func readAccess(unlessAt revision: UInt64?) async throws -> StoredAccess? {
    var found = StoredAccess()
    // The revision comes first: if something changes after it, the store refuses the plan.
    found.revision = try await client.authStatus().revision
    if found.revision == revision { return nil }
    for role in try await client.roles() {
      found.roles[role] = [:]
      for permission in try await client.permissions(of: role) {
        let range = StoredRange(key: permission.key, end: permission.end)
        found.roles[role]?[range] = AccessPolicy.Right(permission.kind)
      }
    }
    for user in try await client.users() {
      found.users.insert(ExactText(user))
      for role in try await client.roles(of: user) {
        found.members[role, default: []].insert(ExactText(user))
      }
    }
    return found
  }
}

extension TargetTransaction {
  /// The transaction with the record of its changes of users and roles.
  var withAccessRecord: TargetTransaction {
    var whole = self
    whole.puts += access?.puts ?? []
    whole.deletes += access?.deletes ?? []
    return whole
  }
}

extension AccessPolicy.Right {
  fileprivate init(_ kind: ClientPermission.Kind) {
    switch kind {
    case .read: self = .read
    case .write: self = .write
    case .readWrite: self = .readwrite
    }
  }
}

extension ClientPermission {
  fileprivate init(_ range: StoredRange, _ right: AccessPolicy.Right) {
    let kind: Kind =
      switch right {
      case .read: .read
      case .write: .write
      case .readwrite: .readWrite
      }
    self.init(kind, key: range.key, end: range.end)
  }
}

extension ClientAccessChange {
  init(_ change: AccessChange) {
    switch change {
    case .addUser(let user): self = .addUser(user.description)
    case .giveRole(let role, let user): self = .giveRole(role, to: user.description)
    case .takeRole(let role, let user): self = .takeRole(role, from: user.description)
    case .addRole(let role): self = .addRole(role)
    case .deleteRole(let role): self = .deleteRole(role)
    case .grant(let range, let right, let role):
      self = .grant(ClientPermission(range, right), to: role)
    case .revoke(let range, let role): self = .revoke(ClientPermission(range, .read), from: role)
    }
  }
}
