import EtcdProtos
import Foundation
import GRPCCore
import SwiftProtobuf

/// A change of users or roles that belongs to a transaction.
public enum ClientAccessChange: Hashable, Sendable {
  /// Adds a user without a password, whom a certificate names.
  case addUser(String)
  case giveRole(String, to: String)
  case takeRole(String, from: String)
  case addRole(String)
  case deleteRole(String)
  /// Gives a role a permission, in the place of the one that it has for the same range.
  case grant(ClientPermission, to: String)
  /// Takes the permission for a range from a role.
  case revoke(ClientPermission, from: String)
}

/// The answer of a cluster to a transaction that also changes users and roles, or has secrets.
public enum ClientPublication: Hashable, Sendable {
  case applied(revision: Int64)
  /// A fence did not hold, or users and roles have changed since. Nothing was done.
  case fenced
  /// The cluster can't carry out such a transaction, like a real etcd. Nothing was done.
  case unsupported
}

extension ConfigClient {
  /// Commits a transaction and changes users and roles at the same revision.
  ///
  /// - Parameter transaction: the changes of keys.
  /// - Parameter changes: the changes of users and roles.
  /// - Parameter authRevision: the revision of the permissions for which the changes were made.
  public func publish(
    _ transaction: ClientTransaction, with changes: [ClientAccessChange], at authRevision: UInt64
  ) async throws -> ClientPublication {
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
        return .unsupported
      }
    }
  }

  /// Carries out one change of users or roles.
  public func apply(_ change: ClientAccessChange) async throws {
    switch change {
    case .addUser(let user): try await addUser(user, password: nil)
    case .giveRole(let role, let user): try await giveRole(role, to: user)
    case .takeRole(let role, let user): try await takeRole(role, from: user)
    case .addRole(let role): try await addRole(role)
    case .deleteRole(let role): try await deleteRole(role)
    case .grant(let permission, let role): try await grant(permission, to: role)
    case .revoke(let permission, let role): try await revoke(permission, from: role)
    }
  }
}

extension Configsync_V1_AccessChange {
  init(_ change: ClientAccessChange) {
    self.init()
    switch change {
    case .addUser(let user): addUser = user
    case .giveRole(let role, let user): giveRole = .with { ($0.role, $0.user) = (role, user) }
    case .takeRole(let role, let user): takeRole = .with { ($0.role, $0.name) = (role, user) }
    case .addRole(let role): addRole = role
    case .deleteRole(let role): deleteRole = role
    case .grant(let permission, let role): grant = .init(permission, to: role)
    case .revoke(let permission, let role): revoke = .init(permission, from: role)
    }
  }
}
