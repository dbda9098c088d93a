package import Cluster
import Encryption
package import EtcdAPI
import Identity
import PeerTransport
package import Store

/// The parts of a running member that other work in its process may use.
package struct RunningMember: Sendable {
  package let member: ClusterMember
  package let logins: MemberLogins
  let identity: TLSIdentity?
  let keeper: KeyringKeeper

  /// Returns true if a key is below a prefix of `--encryption-config`.
  package func encrypts(_ key: Key) -> Bool { keeper.settings.covers(key) }

  /// Asks a member about itself, on the members' port; nil without an answer.
  package func report(of peer: Peer) async -> PeerReport? {
    peer.id == member.configuration.id
      ? member.selfReport() : await inquireReport(of: peer, as: identity)
  }
}
