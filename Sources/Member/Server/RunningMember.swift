package import Cluster
import Encryption
package import EtcdAPI
import Identity
import PeerTransport
import Raft
package import Store

/// The parts of a running member that other work in its process may use.
package struct RunningMember: Sendable {
  package let member: ClusterMember
  package let logins: MemberLogins
  package let alarms: StatusAlarms
  let identity: TLSIdentity?
  let keeper: KeyringKeeper
  let transport: TCPTransport

  /// The ids of the other members to which this one is connected.
  package var connectedPeers: Set<UInt64> {
    Set(transport.figures.filter(\.value.isConnected).keys.map(\.rawValue))
  }

  /// Returns true if a key is below a prefix of `--encryption-config`.
  package func encrypts(_ key: Key) -> Bool { keeper.settings.covers(key) }

  /// Asks a member about itself, on the members' port; nil without an answer.
  package func report(of peer: Peer) async -> PeerReport? {
    peer.id == member.configuration.id
      ? member.selfReport() : await inquireReport(of: peer, as: identity)
  }
}
