package import Cluster
import Store

/// The health and the figures of a member, for health checks and metrics.
package struct MemberProbe: Sendable {
  private let member: ClusterMember

  package init(_ member: ClusterMember) { self.member = member }

  package var hasLeader: Bool { member.status.leader != 0 }
  package var isLearner: Bool { member.status.isLearner(member.id) }

  /// The most serious alarm that affects this member, by etcd's name. It is not affected if another
  /// member is fenced.
  package var alarm: String? {
    let kinds = member.store.refusingAlarms
    if member.status.isFenced || kinds.contains(.corrupt) { return "CORRUPT" }
    return kinds.contains(.noSpace) ? "NOSPACE" : nil
  }

  /// Makes sure that a majority still answers, as a linearizable read does.
  ///
  /// - Throws: `ClusterError`.
  package func readThroughMajority() async throws { try await member.readBarrier() }

  /// Makes sure that a majority still answers, but waits no longer than `patience`.
  ///
  /// - Throws: `ClusterError`, `.timedOut` once `patience` has passed.
  package func readThroughMajority(within patience: Duration) async throws {
    typealias Answer = Result<Void, ClusterError>
    let (answers, answer) = AsyncStream.makeStream(
      of: Answer.self, bufferingPolicy: .bufferingOldest(1))
    // A child task would have to be awaited, but the read can't be cancelled: it ends by itself
    // after the time limit of a request.
    Task {
      do throws(ClusterError) {
        try await member.readBarrier()
        answer.yield(.success(()))
      } catch {
        answer.yield(.failure(error))
      }
    }
    let clock = Task {
      // The sleep is cancelled once there is an answer.
      guard (try? await Task.sleep(for: patience)) != nil else { return }
      answer.yield(.failure(.timedOut(leaderKnown: hasLeader)))
    }
    defer { clock.cancel() }
    for await found in answers { return try found.get() }
  }

  /// Reads from the database of this member.
  ///
  /// - Throws: SQLite's error.
  package func readLocally() throws { _ = try member.store.members() }

  /// The figures that the metrics show.
  package struct Figures: Sendable {
    package var hasLeader: Bool
    package var isLeader: Bool
    package var isLearner: Bool
    package var isFenced: Bool
    package var committed: UInt64
    package var applied: UInt64
    package var term: UInt64
    package var revision: Int64
    package var compactRevision: Int64
    package var databaseBytes: Int64
    package var databaseBytesInUse: Int64
    package var quotaBytes: Int64
    package var member: UInt64
    package var pendingProposals: Int
    package var watchStreams: Int
    package var watches: Int
    package var leaderChanges: Int
    package var failedProposals: Int
    package var puts: Int
    package var deletes: Int
    package var logWrites: Distribution
    package var commits: Distribution
  }

  /// A histogram of durations.
  package struct Distribution: Sendable {
    /// The upper bounds of the buckets in seconds, and the number of durations in each bucket. The
    /// last bucket has no bound.
    package var bounds: [Double]
    package var counts: [Int]
    package var seconds: Double

    package init(_ histogram: Histogram) {
      (bounds, counts, seconds) = (histogram.bounds, histogram.counts, histogram.seconds)
    }
  }

  /// - Throws: SQLite's error.
  package func figures() throws -> Figures {
    let status = member.status
    let sizes = try member.store.sizes()
    let position = member.store.current
    let counts = member.counts
    return Figures(
      hasLeader: status.leader != 0, isLeader: status.leader == member.id,
      isLearner: status.isLearner(member.id), isFenced: status.isFenced,
      committed: status.committed,
      applied: status.applied, term: status.term, revision: position.revision.rawValue,
      compactRevision: position.compactRevision.rawValue, databaseBytes: sizes.total,
      databaseBytesInUse: sizes.used, quotaBytes: member.configuration.limits.quotaBytes,
      member: member.id, pendingProposals: member.pendingProposals,
      watchStreams: member.hub.streams, watches: member.hub.watches,
      leaderChanges: counts.leaderChanges, failedProposals: counts.failedProposals,
      puts: counts.puts, deletes: counts.deletes, logWrites: Distribution(counts.logWrites),
      commits: Distribution(counts.commits))
  }
}
