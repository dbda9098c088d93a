import EtcdProtos
import Foundation
import SwiftProtobuf

/// A request whose names the audit log keeps if it is refused. Values and passwords are never among them.
protocol NamedRequest: Message {
  var auditNames: [String: String] { get }
}

/// A request that changes the cluster, its users or its members. The audit log has each of them.
protocol AdministrativeRequest: NamedRequest {
  /// False if the request only reads.
  var changes: Bool { get }
}

extension AdministrativeRequest {
  var changes: Bool { true }
}

/// Returns the names in a request, each cut to `AuditLimits.nameBytes`; none for a request of another
/// kind.
func auditNames(of request: any Message) -> [String: String] {
  ((request as? any NamedRequest)?.auditNames ?? [:]).mapValues { name in
    guard name.utf8.count > AuditLimits.nameBytes else { return name }
    return String(decoding: name.utf8.prefix(AuditLimits.nameBytes), as: UTF8.self) + "…"
  }
}

/// A key may have the size of a request.
private func text(_ bytes: Data) -> String {
  String(decoding: bytes.prefix(AuditLimits.nameBytes + 1), as: UTF8.self)
}

private func range(_ key: Data, _ end: Data) -> [String: String] {
  end.isEmpty ? ["key": text(key)] : ["key": text(key), "rangeEnd": text(end)]
}

// MARK: - Keys

extension Etcdserverpb_RangeRequest: NamedRequest {
  var auditNames: [String: String] { range(key, rangeEnd) }
}
extension Etcdserverpb_PutRequest: NamedRequest {
  var auditNames: [String: String] { ["key": text(key)] }
}
extension Etcdserverpb_DeleteRangeRequest: NamedRequest {
  var auditNames: [String: String] { range(key, rangeEnd) }
}
extension Etcdserverpb_WatchCreateRequest: NamedRequest {
  var auditNames: [String: String] { range(key, rangeEnd) }
}
extension Etcdserverpb_TxnRequest: NamedRequest {
  /// The first keys that the transaction names.
  var auditNames: [String: String] {
    let operations = (success + failure).prefix(AuditLimits.keys).compactMap { operation in
      switch operation.request {
      case .requestPut(let put): text(put.key)
      case .requestDeleteRange(let delete): text(delete.key)
      case .requestRange(let range): text(range.key)
      case .requestTxn, nil: nil
      }
    }
    let keys = compare.prefix(AuditLimits.keys).map { text($0.key) } + operations
    return keys.isEmpty ? [:] : ["keys": keys.joined(separator: " ")]
  }
}
extension Etcdserverpb_CompactionRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["revision": "\(revision)"] }
}

// MARK: - Users and roles

extension Etcdserverpb_AuthenticateRequest: NamedRequest {
  var auditNames: [String: String] { ["user": name] }
}
extension Etcdserverpb_AuthEnableRequest: AdministrativeRequest {
  var auditNames: [String: String] { [:] }
}
extension Etcdserverpb_AuthDisableRequest: AdministrativeRequest {
  var auditNames: [String: String] { [:] }
}
extension Etcdserverpb_AuthUserAddRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["user": name] }
}
extension Etcdserverpb_AuthUserDeleteRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["user": name] }
}
extension Etcdserverpb_AuthUserChangePasswordRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["user": name] }
}
extension Etcdserverpb_AuthUserGrantRoleRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["user": user, "role": role] }
}
extension Etcdserverpb_AuthUserRevokeRoleRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["user": name, "role": role] }
}
extension Etcdserverpb_AuthRoleAddRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["role": name] }
}
extension Etcdserverpb_AuthRoleDeleteRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["role": role] }
}
extension Etcdserverpb_AuthRoleGrantPermissionRequest: AdministrativeRequest {
  var auditNames: [String: String] {
    range(perm.key, perm.rangeEnd).merging(["role": name, "permission": "\(perm.permType)"]) { $1 }
  }
}
extension Etcdserverpb_AuthRoleRevokePermissionRequest: AdministrativeRequest {
  var auditNames: [String: String] { range(key, rangeEnd).merging(["role": role]) { $1 } }
}
extension Configsync_V1_PublishRequest: AdministrativeRequest {
  /// The first changes, each as the request that would make it alone.
  var auditNames: [String: String] {
    let named = changes.prefix(AuditLimits.changes).compactMap { change -> String? in
      switch change.change {
      case .addUser(let name): "add user \(name)"
      case .giveRole(let request): "give \(request.role) to \(request.user)"
      case .takeRole(let request): "take \(request.role) from \(request.name)"
      case .addRole(let name): "add role \(name)"
      case .deleteRole(let name): "delete role \(name)"
      case .grant(let request):
        "grant \(request.name) \(request.perm.permType) \(text(request.perm.key))"
      case .revoke(let request): "revoke \(text(request.key)) from \(request.role)"
      case nil: nil
      }
    }
    let rest = changes.count > named.count ? ["and \(changes.count - named.count) more"] : []
    return ["access": (named + rest).joined(separator: "; ")]
      .merging(transaction.auditNames) { $1 }
  }
}
extension Etcdserverpb_LeaseRevokeRequest: NamedRequest {
  var auditNames: [String: String] { ["lease": String(id, radix: 16)] }
}

// MARK: - Members

extension Etcdserverpb_MemberAddRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["peerURLs": peerUrls.joined(separator: ",")] }
}
extension Etcdserverpb_MemberRemoveRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["member": String(id, radix: 16)] }
}
extension Etcdserverpb_MemberUpdateRequest: AdministrativeRequest {
  var auditNames: [String: String] {
    ["member": String(id, radix: 16), "peerURLs": peerUrls.joined(separator: ",")]
  }
}
extension Etcdserverpb_MemberPromoteRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["member": String(id, radix: 16)] }
}
extension Configsync_V1_ReplaceRequest: AdministrativeRequest {
  var auditNames: [String: String] {
    ["member": String(oldID, radix: 16), "by": String(newID, radix: 16)]
  }
}
extension Etcdserverpb_MoveLeaderRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["member": String(targetID, radix: 16)] }
}
extension Etcdserverpb_AlarmRequest: AdministrativeRequest {
  var changes: Bool { action != .get }
  var auditNames: [String: String] { ["action": "\(action)", "alarm": "\(alarm)"] }
}
extension Etcdserverpb_DefragmentRequest: AdministrativeRequest {
  var auditNames: [String: String] { [:] }
}
extension Etcdserverpb_SnapshotRequest: AdministrativeRequest {
  var auditNames: [String: String] { [:] }
}
extension Etcdserverpb_DowngradeRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["version": version] }
}

// MARK: - Secrets

extension Configsync_V1_SecretCommitRequest: AdministrativeRequest {
  var changes: Bool { publication.authRevision > 0 || !publication.changes.isEmpty }
  var auditNames: [String: String] { publication.auditNames }
}
extension Configsync_V1_RotateRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["givesUpLost": "\(givesUpLost)"] }
}
extension Configsync_V1_HoldRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["source": source] }
}
/// The request changes nothing, but hands out private keys.
extension Configsync_V1_HeldRequest: AdministrativeRequest {
  var auditNames: [String: String] { ["source": source] }
}
