package import Raft
package import RaftLog
import Store

/// A member's id and name, with the URLs at which other members reach it.
package struct Peer: Hashable, Sendable {
  package var id: MemberID
  package var name: String
  package var urls: [String]
  package init(id: MemberID, name: String, urls: [String]) {
    self.id = id
    self.name = name
    self.urls = urls
  }
}

package struct ClusterConfiguration: Sendable {
  package var clusterID: UInt64
  package var id: MemberID
  package var name: String
  /// Voters of a new cluster; empty if this member joins an existing one.
  package var founders: [Peer]
  /// Members to contact until this member's own store names the members.
  package var contacts: [Peer]
  package var peerURLs: [String]
  package var clientURLs: [String]
  package var dataDirectory: String
  package var heartbeatInterval: Duration = .milliseconds(100)
  package var electionTimeout: Duration = .seconds(1)
  /// Interval at which the leader stores the remaining time of leases with a longer TTL; etcd's
  /// default.
  package var leaseCheckpointInterval: Duration = .seconds(300)
  /// Time after its last use at which a token expires; etcd's default.
  package var tokenLifetime: Duration = .seconds(300)
  /// Rule for automatic compaction; nil if only clients compact.
  package var autoCompaction: AutoCompaction?
  /// Interval at which the leader has the members' states compared; nil for never.
  package var integrityInterval: Duration? = .seconds(3600)
  package var bootstrapRule: BootstrapRule = .quorum
  package var limits = ClusterLimits()

  /// Creates the configuration of a member that founds a cluster. `founders` includes this member.
  package init(
    clusterID: UInt64, id: MemberID, founders: [Peer], clientURLs: [String],
    dataDirectory: String
  ) {
    let own = founders.first { $0.id == id }
    self.init(
      clusterID: clusterID, id: id, name: own?.name ?? "", contacts: founders,
      peerURLs: own?.urls ?? [], clientURLs: clientURLs, dataDirectory: dataDirectory)
    self.founders = founders
  }

  /// Creates the configuration of a member that joins the cluster of `contacts`.
  package init(
    clusterID: UInt64, id: MemberID, name: String, contacts: [Peer], peerURLs: [String],
    clientURLs: [String], dataDirectory: String
  ) {
    self.clusterID = clusterID
    self.id = id
    self.name = name
    self.founders = []
    self.contacts = contacts
    self.peerURLs = peerURLs
    self.clientURLs = clientURLs
    self.dataDirectory = dataDirectory
  }

  /// Command of a new cluster's first entry; equal on every founder.
  var founding: [UInt8] {
    guard !founders.isEmpty else { return [] }
    let founders = founders.sorted { $0.id < $1.id }
      .map { Founder(id: $0.id.rawValue, peerURLs: $0.urls) }
    let nobody = RequestID(member: 0, number: 0)
    return Command(request: nobody, action: .memberChange(.found(founders))).encoded()
  }

  var electionTicks: Int { max(2, Int(electionTimeout / heartbeatInterval)) }
  /// Shortest TTL of a lease in seconds: 1.5 election timeouts, rounded up, so that a lease
  /// outlives an election, as in etcd.
  var shortestLease: Int64 {
    let milliseconds = Int64(electionTimeout / .milliseconds(1)) * 3 / 2
    return (milliseconds + 999) / 1000
  }
  var integrityTicks: Int? { integrityInterval.map { max(1, Int($0 / heartbeatInterval)) } }
  var tokenTicks: Int { max(1, Int(tokenLifetime / heartbeatInterval)) }
  /// Ticks after which a request times out: 5 seconds plus two election timeouts, as in etcd.
  var requestTicks: Int { Int(.seconds(5) / heartbeatInterval) + 2 * electionTicks }
}

package struct ClusterLimits: Hashable, Sendable {
  /// Applied entries between two cuts of the log (`--snapshot-count`).
  package var entriesBeforeCompaction: UInt64 = 10_000
  /// Entries kept when the log is cut, for members that are slightly behind.
  package var entriesKept: UInt64 = 5_000
  /// Payload bytes in memory above which the log is cut whatever its length. No entries are kept
  /// then.
  package var bytesBeforeCompaction = 256 << 20
  /// Payload bytes in memory above which entries older than `entryAge` are dropped, unless this
  /// member leads and a follower lacks them.
  package var agedBytes: Int = 512 << 10
  package var entryAge: Duration = .seconds(10)
  /// Sizes of the log's segment files.
  package var segments = SegmentLimits()
  /// Limits of the queues and messages of `RaftNode`.
  package var raft = RaftLimits()
  /// Committed entries waiting to be applied, above which proposals are refused.
  package var applyBacklog: UInt64 = 5_000
  /// Proposals that wait for a leader; more are refused.
  package var heldProposals = 10_000
  /// Total bytes of the proposals of this member's clients that are under way; more are refused.
  package var proposalBytes = 512 << 20
  /// Events waiting for the member loop. Above this, messages are dropped and proposals refused.
  package var inboxEvents = 100_000
  /// Upper bound of learners, which receive the log without a vote; etcd's default.
  package var learners = 1
  /// Lease questions of other members that are answered at a time.
  package var leaseQuestions = 10_000
  /// Concurrent reads of the whole database: hashes, and snapshots until their clients have them.
  package var wholeReads = 4
  /// Bytes of data in the database above which the no-space alarm is raised
  /// (`--quota-backend-bytes`); etcd's default.
  package var quotaBytes: Int64 = 2 << 30
  /// Encoded bytes of one command. An append message, a frame, a log record and an apply must each
  /// be able to hold one.
  package var commandBytes = 64 << 20

  package init() {}
}

/// Reason why a member can't answer. After `timedOut` and `stopped` a write may still take effect.
package enum ClusterError: Error, Hashable, Sendable {
  /// No majority answered in time: there is no leader, or it can't reach enough members.
  case timedOut(leaderKnown: Bool)
  case overloaded
  /// The leader did not take the proposal and never will. The client may send it again.
  case dropped
  /// A change of the membership was refused.
  case membership(MembershipFailure)
  case notLeader
  case tooLarge(bytes: Int, limit: Int)
  case stopped
}

/// Reason why a change of the membership was refused.
package enum MembershipFailure: Error, Hashable, Sendable {
  /// Another change is still under way.
  case pending
  case unknownMember
  case memberExists
  case urlsInUse
  case invalidURLs
  case notLearner
  case learnerBehind
  case wouldLoseQuorum
  case tooManyMembers
  case tooManyLearners
  /// The member can't become the leader, since it is not a voter.
  case badTransferee

  init(_ refusal: MembershipRefusal) {
    switch refusal {
    case .pending: self = .pending
    case .exists: self = .memberExists
    case .unknown: self = .unknownMember
    case .notLearner: self = .notLearner
    case .learnerBehind: self = .learnerBehind
    case .noVoters, .wouldLoseQuorum: self = .wouldLoseQuorum
    case .tooMany: self = .tooManyMembers
    }
  }
}

/// Reason why a member can't start, with what the operator can do.
package struct StartError: Error, CustomStringConvertible {
  package var description: String
  init(_ description: String) { self.description = description }
}
