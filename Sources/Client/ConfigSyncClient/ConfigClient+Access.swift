import ConfigModel
import EtcdProtos
import Foundation
import GRPCCore
package import StoreModel
import SwiftProtobuf

extension ConfigClient {
  /// Commits a transaction and changes users and roles at the same revision.
  ///
  /// - Parameter transaction: the changes of keys.
  /// - Parameter changes: the changes of users and roles.
  /// - Parameter authRevision: the revision of the permissions for which the changes were made.
  /// - Returns: nil if the cluster has no such transactions, like etcd. Nothing was done then.
  package func publish(
    _ transaction: ClientTransaction, with changes: [AccessChange], at authRevision: UInt64
  ) async throws -> CommitOutcome? {
    var request = Configsync_V1_PublishRequest()
    request.transaction = Etcdserverpb_TxnRequest(transaction)
    request.authRevision = authRevision
    request.changes = changes.map(Configsync_V1_AccessChange.init)
    let message = request
    return try await once { [self] connection in
      do {
        let client = Configsync_V1_Configuration.Client(wrapping: connection.client)
        let response = try await client.publish(message, options: options)
        return response.succeeded ? .applied(revision: response.header.revision) : .fenced
      } catch let error as RPCError where error.code == .unimplemented {
        return nil
      }
    }
  }

  /// Carries out one change of users or roles.
  package func apply(_ change: AccessChange) async throws {
    switch change {
    case .addUser(let user): try await addUser(user.description, password: nil)
    case .giveRole(let role, let user): try await giveRole(role, to: user.description)
    case .takeRole(let role, let user): try await takeRole(role, from: user.description)
    case .addRole(let role): try await addRole(role)
    case .deleteRole(let role): try await deleteRole(role)
    case .grant(let range, let right, let role):
      try await grant(ClientPermission(right, span: range), to: role)
    case .revoke(let range, let role):
      try await revoke(ClientPermission(.read, span: range), from: role)
    }
  }
}

extension Configsync_V1_AccessChange {
  init(_ change: AccessChange) {
    self.init()
    switch change {
    case .addUser(let user): addUser = user.description
    case .giveRole(let role, let user):
      giveRole = .with { ($0.role, $0.user) = (role, user.description) }
    case .takeRole(let role, let user):
      takeRole = .with { ($0.role, $0.name) = (role, user.description) }
    case .addRole(let role): addRole = role
    case .deleteRole(let role): deleteRole = role
    case .grant(let range, let right, let role):
      grant = .init(ClientPermission(right, span: range), to: role)
    case .revoke(let range, let role):
      revoke = .init(ClientPermission(.read, span: range), from: role)
    }
  }
}
