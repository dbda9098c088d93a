import EtcdProtos
import Foundation
import SwiftProtobuf

@testable import EtcdAPI

/// The right that a call needs, by `Documentation/reference/access.md`.
enum Need: Equatable {
  /// Nothing, not even a user.
  case nothing
  case anyUser
  case root
  case read, write, readAndWrite
}

/// A method of the API, with a request that is harmless for everybody who may make it.
struct AccessRow: Sendable {
  /// The lease that `AccessFixture` has granted.
  static let lease: Int64 = 7001

  var need: Need
  var request: [UInt8]
  /// True if the audit log has each such request, and not only refused ones.
  var isAudited: Bool

  init(_ need: Need, _ request: some Message) {
    self.need = need
    isAudited = request is any AdministrativeRequest
    // These messages have no required fields, without which they could not be written.
    self.request = (try? request.serializedBytes()) ?? []
  }
}

extension AccessRow {
  private static let key = Data("/a/x".utf8)
  private static let unknown: UInt64 = 99
  private static let nobody = "no such name"

  private static let leader = V3electionpb_LeaderKey.with {
    ($0.name, $0.key, $0.rev, $0.lease) = (Data("/a/e".utf8), Data("/a/e/none".utf8), 1, lease)
  }

  private static let keys: [String: AccessRow] = [
    "etcdserverpb.KV/Range": .init(.read, Etcdserverpb_RangeRequest.with { $0.key = key }),
    "etcdserverpb.KV/Put": .init(.write, Etcdserverpb_PutRequest.with { $0.key = key }),
    "etcdserverpb.KV/DeleteRange": .init(
      .write, Etcdserverpb_DeleteRangeRequest.with { $0.key = Data("/a/none".utf8) }),
    // The read stands in a transaction inside of another one, in the branch that is not taken.
    "etcdserverpb.KV/Txn": .init(
      .readAndWrite,
      Etcdserverpb_TxnRequest.with {
        $0.success = [.with { $0.requestPut = .with { $0.key = key } }]
        $0.failure = [
          .with {
            $0.requestTxn = .with {
              $0.success = [.with { $0.requestRange = .with { $0.key = key } }]
            }
          }
        ]
      }),
    "etcdserverpb.KV/Compact": .init(
      .root, Etcdserverpb_CompactionRequest.with { $0.revision = 1 }),
    "etcdserverpb.Watch/Watch": .init(
      .read,
      Etcdserverpb_WatchRequest.with {
        $0.createRequest = .with { ($0.key, $0.startRevision) = (key, 1) }
      }),
    "etcdserverpb.Lease/LeaseGrant": .init(
      .anyUser, Etcdserverpb_LeaseGrantRequest.with { $0.ttl = 600 }),
    "etcdserverpb.Lease/LeaseKeepAlive": .init(
      .anyUser, Etcdserverpb_LeaseKeepAliveRequest.with { $0.id = lease }),
    "etcdserverpb.Lease/LeaseLeases": .init(.anyUser, Etcdserverpb_LeaseLeasesRequest()),
    "etcdserverpb.Lease/LeaseTimeToLive": .init(
      .read, Etcdserverpb_LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (lease, true) }),
    "etcdserverpb.Lease/LeaseRevoke": .init(
      .write, Etcdserverpb_LeaseRevokeRequest.with { $0.id = lease + 1 }),
  ]

  private static let lines: [String: AccessRow] = [
    "v3lockpb.Lock/Lock": .init(
      .readAndWrite, V3lockpb_LockRequest.with { ($0.name, $0.lease) = (Data("/a/l".utf8), lease) }),
    "v3lockpb.Lock/Unlock": .init(
      .write, V3lockpb_UnlockRequest.with { $0.key = Data("/a/l/none".utf8) }),
    "v3electionpb.Election/Campaign": .init(
      .readAndWrite,
      V3electionpb_CampaignRequest.with { ($0.name, $0.lease) = (Data("/a/c".utf8), lease) }),
    "v3electionpb.Election/Leader": .init(
      .read, V3electionpb_LeaderRequest.with { $0.name = Data("/a/e".utf8) }),
    "v3electionpb.Election/Observe": .init(
      .read, V3electionpb_LeaderRequest.with { $0.name = Data("/a/e".utf8) }),
    // Both compare the leader's key first, which is a read.
    "v3electionpb.Election/Proclaim": .init(
      .readAndWrite, V3electionpb_ProclaimRequest.with { $0.leader = leader }),
    "v3electionpb.Election/Resign": .init(
      .readAndWrite, V3electionpb_ResignRequest.with { $0.leader = leader }),
  ]

  private static let cluster: [String: AccessRow] = [
    "etcdserverpb.Cluster/MemberList": .init(.anyUser, Etcdserverpb_MemberListRequest()),
    "etcdserverpb.Cluster/MemberAdd": .init(.root, Etcdserverpb_MemberAddRequest()),
    "etcdserverpb.Cluster/MemberRemove": .init(
      .root, Etcdserverpb_MemberRemoveRequest.with { $0.id = unknown }),
    "etcdserverpb.Cluster/MemberUpdate": .init(
      .root, Etcdserverpb_MemberUpdateRequest.with { $0.id = unknown }),
    "etcdserverpb.Cluster/MemberPromote": .init(
      .root, Etcdserverpb_MemberPromoteRequest.with { $0.id = unknown }),
    "configsync.v1.Members/Replace": .init(
      .root, Configsync_V1_ReplaceRequest.with { ($0.oldID, $0.newID) = (unknown, unknown) }),
    "configsync.v1.Members/Peers": .init(.anyUser, Configsync_V1_PeersRequest()),
    "configsync.v1.Configuration/Authors": .init(
      .read, Configsync_V1_AuthorsRequest.with { $0.versions = [.with { $0.key = key }] }),
    "configsync.v1.Configuration/Login": .init(.nothing, Configsync_V1_LoginRequest()),
    // Of these users only root is as good as a relay.
    "configsync.v1.Configuration/Rights": .init(.root, Configsync_V1_RightsRequest()),
    "configsync.v1.Configuration/Origin": .init(.anyUser, Configsync_V1_OriginRequest()),
    // The changes are for another revision of the permissions, so nothing is done.
    "configsync.v1.Configuration/Publish": .init(
      .root,
      Configsync_V1_PublishRequest.with {
        $0.transaction.success = [.with { $0.requestPut = .with { $0.key = key } }]
      }),
    "configsync.v1.Secrets/Commit": .init(
      .write,
      Configsync_V1_SecretCommitRequest.with {
        $0.publication.transaction.success = [.with { $0.requestPut.key = key }]
        $0.secretKeys = [key]
      }),
    "configsync.v1.Secrets/Status": .init(.root, Configsync_V1_KeyringStatusRequest()),
    "configsync.v1.Secrets/Rotate": .init(.root, Configsync_V1_RotateRequest()),
    "configsync.v1.Secrets/Hold": .init(.root, Configsync_V1_HoldRequest()),
    // Of these users only root may write the head of a source.
    "configsync.v1.Secrets/Held": .init(.root, Configsync_V1_HeldRequest.with { $0.source = "a" }),
    "etcdserverpb.Maintenance/Status": .init(.nothing, Etcdserverpb_StatusRequest()),
    "etcdserverpb.Maintenance/Alarm": .init(
      .root, Etcdserverpb_AlarmRequest.with { ($0.action, $0.alarm) = (.deactivate, .nospace) }),
    "etcdserverpb.Maintenance/MoveLeader": .init(
      .root, Etcdserverpb_MoveLeaderRequest.with { $0.targetID = unknown }),
    "etcdserverpb.Maintenance/Hash": .init(.root, Etcdserverpb_HashRequest()),
    "etcdserverpb.Maintenance/HashKV": .init(.root, Etcdserverpb_HashKVRequest()),
    "etcdserverpb.Maintenance/Defragment": .init(.root, Etcdserverpb_DefragmentRequest()),
    "etcdserverpb.Maintenance/Snapshot": .init(.root, Etcdserverpb_SnapshotRequest()),
    "etcdserverpb.Maintenance/Downgrade": .init(.root, Etcdserverpb_DowngradeRequest()),
    "grpc.health.v1.Health/Check": .init(.nothing, Grpc_Health_V1_HealthCheckRequest()),
    "grpc.health.v1.Health/Watch": .init(.nothing, Grpc_Health_V1_HealthCheckRequest()),
    "grpc.reflection.v1.ServerReflection/ServerReflectionInfo": .init(
      .nothing, Grpc_Reflection_V1_ServerReflectionRequest()),
    "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo": .init(
      .nothing, Grpc_Reflection_V1_ServerReflectionRequest()),
  ]

  private static let auth: [String: AccessRow] = [
    "Authenticate": .init(.nothing, Etcdserverpb_AuthenticateRequest.with { $0.name = nobody }),
    "AuthStatus": .init(.root, Etcdserverpb_AuthStatusRequest()),
    // The call changes nothing: permissions are on.
    "AuthEnable": .init(.nothing, Etcdserverpb_AuthEnableRequest()),
    "UserAdd": .init(
      .root,
      Etcdserverpb_AuthUserAddRequest.with { ($0.name, $0.options.noPassword) = ("new", true) }),
    "UserGet": .init(.root, Etcdserverpb_AuthUserGetRequest.with { $0.name = nobody }),
    "UserList": .init(.root, Etcdserverpb_AuthUserListRequest()),
    "UserDelete": .init(.root, Etcdserverpb_AuthUserDeleteRequest.with { $0.name = nobody }),
    "UserChangePassword": .init(
      .root, Etcdserverpb_AuthUserChangePasswordRequest.with { $0.name = nobody }),
    "UserGrantRole": .init(.root, Etcdserverpb_AuthUserGrantRoleRequest.with { $0.user = nobody }),
    "UserRevokeRole": .init(
      .root, Etcdserverpb_AuthUserRevokeRoleRequest.with { $0.name = nobody }),
    "RoleAdd": .init(.root, Etcdserverpb_AuthRoleAddRequest()),
    "RoleGet": .init(.root, Etcdserverpb_AuthRoleGetRequest.with { $0.role = nobody }),
    "RoleList": .init(.root, Etcdserverpb_AuthRoleListRequest()),
    "RoleDelete": .init(.root, Etcdserverpb_AuthRoleDeleteRequest.with { $0.role = nobody }),
    "RoleGrantPermission": .init(
      .root, Etcdserverpb_AuthRoleGrantPermissionRequest.with { $0.name = nobody }),
    "RoleRevokePermission": .init(
      .root, Etcdserverpb_AuthRoleRevokePermissionRequest.with { $0.role = nobody }),
    // The last of all: it switches permissions off.
    "AuthDisable": .init(.root, Etcdserverpb_AuthDisableRequest()),
  ]

  /// The rows of all methods, by path.
  static let all: [String: AccessRow] = {
    var rows: [String: AccessRow] = [:]
    for (path, row) in [keys, lines, cluster].flatMap({ Array($0) }) { rows["/" + path] = row }
    for (name, row) in auth { rows["/etcdserverpb.Auth/" + name] = row }
    return rows
  }()
}
