import Raft
import Synchronization

// Values for clients as plain integers, so that the API layers need not import `Raft`.

extension MemberStatus {
  package var term: UInt64 { leadership.term.rawValue }
  /// Id of the leader; 0 if none is known, as in etcd.
  package var leader: UInt64 { leadership.leader?.rawValue ?? 0 }
  package var committed: UInt64 { commitIndex.rawValue }
  package var applied: UInt64 { appliedIndex.rawValue }
  /// Returns true if the member receives the log without a vote.
  package func isLearner(_ id: UInt64) -> Bool { membership.isLearner(MemberID(id)) }
}

extension ClusterMember {
  package var id: UInt64 { configuration.id.rawValue }
  package var clusterID: UInt64 { configuration.clusterID }

  // Each request asks for these parts of `status`, which would copy its lists.
  package var term: UInt64 { published.withLock { $0.term } }
  package var isFenced: Bool { published.withLock { $0.isFenced } }
  package var isLearner: Bool { published.withLock { $0.isLearner(id) } }
}

/// A member as the API shows it to clients.
package struct MemberDescription: Hashable, Sendable {
  package var id: UInt64
  /// Empty until the member has started once, as are the client URLs.
  package var name: String
  package var peerURLs: [String]
  package var clientURLs: [String]
  package var isLearner: Bool
}
