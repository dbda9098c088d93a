import EtcdProtos
import GRPCCore
import StoreModel
import SwiftProtobuf

/// A member's status as another member has found it. `PeersResponse` describes the fields.
package struct ClientPeer: Sendable {
  package let status: ClientStatus
  package let isComplete: Bool
  package let isUnresolved: Bool
}

extension ConfigClient {
  /// Returns the members as a quorum confirms them. A single member may be behind.
  package func confirmedMembers() async throws -> [ClientMember] {
    let request: Etcdserverpb_MemberListRequest = .with { $0.linearizable = true }
    do {
      return try await repeatable { [self] connection in
        try await Etcdserverpb_Cluster.Client(wrapping: connection.client)
          .memberList(request, metadata: .requiringLeader, options: options)
      }.members.map(ClientMember.init)
    } catch let error as ClientError where error.cause == .timedOut {
      throw ClientError(.unreachable, "no quorum has confirmed the member list", cause: .noLeader)
    }
  }

  /// Asks one member for the status of all that it reaches. Returns none from etcd.
  package func peers() async throws -> [ClientPeer] {
    try await repeatable { [self] connection in
      do {
        let response: Configsync_V1_PeersResponse = try await Configsync_V1_Members.Client(
          wrapping: connection.client
        ).peers(.init(), options: options)
        return response.peers.map {
          ClientPeer(
            status: ClientStatus($0.status), isComplete: $0.isComplete,
            isUnresolved: $0.isUnresolved)
        }
      } catch let error as RPCError where error.code == .unimplemented {
        return []
      }
    }
  }
}
