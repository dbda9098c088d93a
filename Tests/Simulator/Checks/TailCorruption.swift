import Cluster
import Raft
import RaftLog

/// Checks that corruption of a member's last acknowledged write is never mistaken for a torn write.
///
/// Random faults seldom hit that write alone, so every seed ends by corrupting it on a copy of each
/// healthy disk.
struct TailCorruption {
  let world: World

  /// Describes the first log that silently loses an entry; nil if none does.
  func verdict() -> String? {
    for id: MemberID in world.belonging {
      guard let member: SimulatedMember = world.members[id], member.isUp, member.disk.injected == 0,
        let acknowledged: LogIndex = world.checks.nodes[id]?.stableIndex
      else { continue }
      world.checks.count("corrupt log tails")
      if let problem: String = problem(of: member, acknowledged: acknowledged) {
        return "after a bit of its last write is flipped, the log of \(id) \(problem)"
      }
    }
    return nil
  }

  private func problem(of member: SimulatedMember, acknowledged: LogIndex) -> String? {
    do {
      let recovered: RecoveredLog = try SegmentedLog.open(
        directory: "log",
        identity: LogIdentity(cluster: member.configuration.clusterID, member: member.id),
        limits: member.configuration.limits.segments,
        disk: member.disk.copyWithCorruptTail().view(), salt: 1
      ).recovered
      guard recovered.damage == nil, recovered.last.index < acknowledged else { return nil }
      return "ends at entry \(recovered.last.index) instead of \(acknowledged), and looks intact"
    } catch .damaged {
      // The member would refuse to start, so the corruption is noticed.
      return nil
    } catch {
      return "can't be opened: \(error)"
    }
  }
}
