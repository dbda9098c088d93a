import ConfigModel
import ConfigSyncClient
public import Reconciler

extension EtcdConfigTarget {
  /// Commits a transaction together with its changes of users and roles.
  ///
  /// A real etcd gets the keys first, then one change after the other, and the record last. So an
  /// interrupted change is known to be unfinished.
  func publish(
    _ transaction: StoreTransaction, _ access: AccessEdit
  ) async throws -> CommitOutcome {
    let changes = access.changes.map(ClientAccessChange.init)
    let publication: ClientPublication = try await client.publish(
      ClientTransaction(transaction.withAccessRecord), with: changes, at: access.revision)
    if let outcome: CommitOutcome = CommitOutcome(publication) { return outcome }
    guard try await client.authStatus().revision == access.revision,
      let revision = try await client.commit(ClientTransaction(transaction))
    else { return .fenced }
    do {
      for change in changes { try await client.apply(change) }
      let record = ClientTransaction(fences: [], puts: access.puts, deletes: access.deletes)
      _ = try await client.commit(record)
    } catch {
      // The keys are there already, whatever the reason is.
      throw StoreFailure.unknownOutcome(
        "users and roles could not be changed after the keys: \(error)")
    }
    return .applied(revision: revision)
  }

  public func access(unlessAt revision: UInt64?) async throws -> StoredAccess? {
    do {
      return try await EtcdConfigTarget.translating { try await readAccess(unlessAt: revision) }
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      throw StoreFailure.refused(
        "access.yaml changes users and roles, which needs the role 'root': 'configsync auth user "
          + "give-role NAME root' gives it to the reconciler", cause: .rootRequired)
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
        found.roles[role]?[KeySpan(permission)] = AccessPolicy.Right(permission.kind)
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
