package import ConfigModel
import EtcdProtos
import Foundation
import GRPCCore
import StoreModel
import SwiftProtobuf

/// Permission of a role on a range of keys.
package struct ClientPermission: Hashable, Sendable {
  package var kind: AccessPolicy.Right
  /// The range as etcd encodes it: an empty `end` means the single key `key`, and a zero byte means
  /// all keys from `key` on.
  package var key: [UInt8]
  package var end: [UInt8]

  /// - Parameters:
  ///   - kind: the access that the permission gives.
  ///   - key: the first key of the range, as etcd encodes it.
  ///   - end: see `end`.
  package init(_ kind: AccessPolicy.Right, key: [UInt8], end: [UInt8]) {
    self.kind = kind
    self.key = key
    self.end = end
  }

  package init(_ kind: AccessPolicy.Right, _ range: ClientRange) {
    self.kind = kind
    (key, end) = range.wire
  }

  init(_ kind: AccessPolicy.Right, span: KeySpan) {
    self.init(kind, key: span.start, end: span.wireEnd)
  }
}

/// Users, roles and permissions. If the cluster refuses a change, the `ClientError` gives its
/// reason.
extension ConfigClient {
  /// Switches authentication, and with it all permissions, on or off.
  package func setAuth(enabled: Bool) async throws {
    if enabled {
      let _: Etcdserverpb_AuthEnableResponse = try await once { [self] connection in
        try await auth(connection).authEnable(.init(), options: options)
      }
    } else {
      let _: Etcdserverpb_AuthDisableResponse = try await once { [self] connection in
        try await auth(connection).authDisable(.init(), options: options)
      }
    }
  }

  package func authStatus() async throws -> (isEnabled: Bool, revision: UInt64) {
    let response: Etcdserverpb_AuthStatusResponse = try await repeatable { [self] connection in
      try await auth(connection).authStatus(.init(), options: options)
    }
    return (response.enabled, response.authRevision)
  }

  private func auth(
    _ connection: Connection
  ) -> Etcdserverpb_Auth.Client<ConnectionTransport> {
    Etcdserverpb_Auth.Client(wrapping: connection.client)
  }

  // MARK: - Users

  /// Adds a user.
  ///
  /// - Parameter name: a name that no user has.
  /// - Parameter password: nil for a user who can't log in with a password.
  package func addUser(_ name: String, password: String?) async throws {
    var request = Etcdserverpb_AuthUserAddRequest()
    request.name = name
    request.password = password ?? ""
    request.options.noPassword = password == nil
    let message = request
    let _: Etcdserverpb_AuthUserAddResponse = try await once { [self] connection in
      try await auth(connection).userAdd(message, options: options)
    }
  }

  package func deleteUser(_ name: String) async throws {
    let _: Etcdserverpb_AuthUserDeleteResponse = try await once { [self] connection in
      try await auth(connection).userDelete(.with { $0.name = name }, options: options)
    }
  }

  package func changePassword(of name: String, to password: String) async throws {
    let request = Etcdserverpb_AuthUserChangePasswordRequest.with {
      $0.name = name
      $0.password = password
    }
    let _: Etcdserverpb_AuthUserChangePasswordResponse = try await once { [self] connection in
      try await auth(connection).userChangePassword(request, options: options)
    }
  }

  /// Returns the names of all users, ascending.
  package func users() async throws -> [String] {
    let response: Etcdserverpb_AuthUserListResponse = try await repeatable { [self] connection in
      try await auth(connection).userList(.init(), options: options)
    }
    return response.users
  }

  /// Returns the names of the user's roles, ascending.
  package func roles(of user: String) async throws -> [String] {
    let response: Etcdserverpb_AuthUserGetResponse = try await repeatable { [self] connection in
      try await auth(connection).userGet(.with { $0.name = user }, options: options)
    }
    return response.roles
  }

  package func giveRole(_ role: String, to user: String) async throws {
    let request = Etcdserverpb_AuthUserGrantRoleRequest.with {
      $0.user = user
      $0.role = role
    }
    let _: Etcdserverpb_AuthUserGrantRoleResponse = try await once { [self] connection in
      try await auth(connection).userGrantRole(request, options: options)
    }
  }

  package func takeRole(_ role: String, from user: String) async throws {
    let request = Etcdserverpb_AuthUserRevokeRoleRequest.with {
      $0.name = user
      $0.role = role
    }
    let _: Etcdserverpb_AuthUserRevokeRoleResponse = try await once { [self] connection in
      try await auth(connection).userRevokeRole(request, options: options)
    }
  }

  // MARK: - Roles

  package func addRole(_ name: String) async throws {
    let _: Etcdserverpb_AuthRoleAddResponse = try await once { [self] connection in
      try await auth(connection).roleAdd(.with { $0.name = name }, options: options)
    }
  }

  package func deleteRole(_ name: String) async throws {
    let _: Etcdserverpb_AuthRoleDeleteResponse = try await once { [self] connection in
      try await auth(connection).roleDelete(.with { $0.role = name }, options: options)
    }
  }

  /// Returns the names of all roles, ascending.
  package func roles() async throws -> [String] {
    let response: Etcdserverpb_AuthRoleListResponse = try await repeatable { [self] connection in
      try await auth(connection).roleList(.init(), options: options)
    }
    return response.roles
  }

  /// Returns the permissions of a role, ascending by range.
  package func permissions(of role: String) async throws -> [ClientPermission] {
    let response: Etcdserverpb_AuthRoleGetResponse = try await repeatable { [self] connection in
      try await auth(connection).roleGet(.with { $0.role = role }, options: options)
    }
    return response.perm.map(ClientPermission.init)
  }

  package func grant(_ permission: ClientPermission, to role: String) async throws {
    let request = Etcdserverpb_AuthRoleGrantPermissionRequest(permission, to: role)
    let _: Etcdserverpb_AuthRoleGrantPermissionResponse = try await once { [self] connection in
      try await auth(connection).roleGrantPermission(request, options: options)
    }
  }

  package func revoke(_ range: ClientRange, from role: String) async throws {
    try await revoke(ClientPermission(.read, range), from: role)
  }

  /// Takes the permission for a range from a role, whatever it allows.
  package func revoke(_ permission: ClientPermission, from role: String) async throws {
    let request = Etcdserverpb_AuthRoleRevokePermissionRequest(permission, from: role)
    let _: Etcdserverpb_AuthRoleRevokePermissionResponse = try await once { [self] connection in
      try await auth(connection).roleRevokePermission(request, options: options)
    }
  }
}

extension Etcdserverpb_AuthRoleGrantPermissionRequest {
  init(_ permission: ClientPermission, to role: String) {
    self.init()
    name = role
    perm = Authpb_Permission(permission)
  }
}

extension Etcdserverpb_AuthRoleRevokePermissionRequest {
  init(_ permission: ClientPermission, from role: String) {
    self.init()
    self.role = role
    key = Data(permission.key)
    rangeEnd = Data(permission.end)
  }
}

extension ClientPermission {
  fileprivate init(_ permission: Authpb_Permission) {
    switch permission.permType {
    case .read, .UNRECOGNIZED: kind = .read
    case .write: kind = .write
    case .readwrite: kind = .readwrite
    }
    key = [UInt8](permission.key)
    end = [UInt8](permission.rangeEnd)
  }
}

extension Authpb_Permission {
  fileprivate init(_ permission: ClientPermission) {
    self.init()
    switch permission.kind {
    case .read: permType = .read
    case .write: permType = .write
    case .readwrite: permType = .readwrite
    }
    key = Data(permission.key)
    rangeEnd = Data(permission.end)
  }
}
