import Store
import Synchronization

/// Counters of a member since it started.
package struct MemberCounts: Sendable {
  /// Durations of log writes, each with its sync.
  package var logWrites = Histogram()
  /// Durations of commits to the state database.
  package var commits = Histogram()
  /// Number of times that this member learned of a new leader.
  package var leaderChanges = 0
  /// Proposals of this member that failed, or whose outcome is unknown.
  package var failedProposals = 0
  /// Number of puts and deletions of keys in the entries that this member has applied.
  package var puts = 0
  package var deletes = 0
}

extension ClusterMember {
  package var counts: MemberCounts { counting.withLock { $0 } }

  func count(_ commands: [AppliedCommand]) {
    let all = commands.reduce(0) { $0 + $1.events.count }
    guard all > 0 else { return }
    let deletes = commands.reduce(0) { sum, command in
      sum + command.events.count { if case .delete = $0.change { true } else { false } }
    }
    counting.withLock { counts in
      counts.puts += all - deletes
      counts.deletes += deletes
    }
  }

  /// Number of proposals of this member that wait to be applied.
  package var pendingProposals: Int { waiters.withLock { $0.pendingProposals } }
}
