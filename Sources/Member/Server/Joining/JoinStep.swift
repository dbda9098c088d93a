import Cluster
import PeerTransport
import Raft

/// The next step of a member that has `--auto-join` and no admitted data directory.
///
/// A step is derived from the directory and the other members' rosters, never from earlier steps,
/// so a crash at any point is harmless. Safety doesn't depend on the rosters being current: the
/// cluster commits each membership change with its quorum, and `Admission` decides who may vote.
enum JoinStep: Equatable {
  /// Start as without `--auto-join`: bootstrap, or continue with the pending directory.
  case start
  /// Discard the directory's contents, and start under the vacancy's ID.
  case fill(MemberID, ClusterRoster)
  /// Remove the ID whose data is lost.
  case remove(MemberID, ClusterRoster)
  case addLearner(ClusterRoster)
  case wait(Obstacle)

  enum Obstacle: Equatable {
    case noCluster
    case severalClusters
    /// The member's name or peer URL belongs to another member.
    case conflict(Peer)
  }

  /// The starting member's settings and the state of its directory.
  struct Applicant {
    var name: String
    var state: InitialClusterState
    /// The clusters that the settings may have bootstrapped, before members were appended.
    var ownClusters: Set<UInt64>
    /// The ID under which the directory is pending; nil if it has none.
    var pendingID: MemberID?
    /// True if another member has refused the pending directory.
    var isRefused: Bool = false
  }

  init(for applicant: Applicant, survey: ClusterSurvey) {
    // A cluster is running once a member has published its name. With `new`, another token means
    // another cluster, such as the one that a restore is about to replace.
    let running: ClusterSurvey = survey.filter { roster in
      roster.peers.contains { !$0.name.isEmpty }
        && (applicant.state == .existing
          || applicant.ownClusters.contains { RestoredClusterID.haveSameFlags($0, roster.cluster) })
    }
    guard let first = running.rosters.first else {
      self = applicant.state == .new && !applicant.isRefused ? .start : .wait(.noCluster)
      return
    }
    guard running.rosters.allSatisfy({ $0.cluster == first.cluster }) else {
      self = .wait(.severalClusters)
      return
    }
    self = JoinStep.joining(applicant, running: running, first: first)
  }

  private static func joining(
    _ applicant: Applicant, running: ClusterSurvey, first: ClusterRoster
  ) -> JoinStep {
    if let vacancy = running.vacancy() {
      guard vacancy.id == applicant.pendingID else { return .fill(vacancy.id, vacancy.roster) }
      // A previous directory was recorded under this ID, and lost before it published the name.
      return applicant.isRefused ? .remove(vacancy.id, vacancy.roster) : .start
    }
    for roster in running.rosters {
      guard let listed = running.member(in: roster), !listed.name.isEmpty else { continue }
      return listed.name == applicant.name ? .remove(listed.id, roster) : .wait(.conflict(listed))
    }
    if let namesake = running.rosters.flatMap(\.peers).first(where: { $0.name == applicant.name }) {
      return .wait(.conflict(namesake))
    }
    return .addLearner(first)
  }
}

extension JoinStep.Obstacle: CustomStringConvertible {
  var description: String {
    switch self {
    case .noCluster:
      "no member of --initial-cluster is running with data. Start the other members. If all data "
        + "is lost, restore a backup or bootstrap a new cluster with another --initial-cluster-token"
    case .severalClusters:
      "the members of --initial-cluster belong to different clusters. Stop the obsolete ones"
    case .conflict(let peer):
      "this member's name or peer URL conflicts with member '\(peer.name)' at "
        + "\(peer.urls.joined(separator: ",")). Correct the flags, or remove that member"
    }
  }
}
