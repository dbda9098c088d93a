import Checkout
import GitSource
import Reconciler
import RecordModel
import Records

/// Reads what the sources of one cluster have recorded about a commit, again and again.
struct ClusterPoll: Sendable {
  /// The result of one poll.
  struct Reading: Sendable {
    var reports: [SourceReport] = []
    /// The cluster's latest revision; nil if the connection can't tell.
    var revision: Int64?
    /// The prefix that limits the question; nil if there is none.
    var prefix: String?
  }

  /// The number of the poll that searches far back, since a commit that stays unseen may have shared a revision long ago.
  private static let thoroughPoll: Int = 5

  let wait: CommitWait
  let cluster: any ClusterConnection
  let isCurrent: Bool
  /// Nil for all sources.
  let names: [String]?
  /// The sources that have polled Git at this command's request.
  var synced: Set<String> = []
  private(set) var count: Int = 0
  private(set) var last: Reading?
  /// For each source, the revision up to which no commit has carried this one.
  private(set) var searched: [String: Int64] = [:]

  /// Returns the state after one more poll.
  func next(in session: ClusterSession) async throws -> ClusterPoll {
    var poll: ClusterPoll = self
    try await poll.read(session)
    return poll
  }

  private mutating func read(_ session: ClusterSession) async throws {
    count += 1
    // Its only purpose is to save requests, and any of those reports an error.
    let revision: Int64? = try? await session.latestRevision()
    var reading: Reading = last ?? Reading()
    let hasCheckout: Bool = reading.reports.contains(where: \.status.followsCheckout)
    if revision == nil || revision != reading.revision || count == Self.thoroughPoll || hasCheckout
    {
      reading = Reading(revision: revision, prefix: try await wait.prefix?())
      reading.reports = try await reports(under: reading.prefix, in: session.records)
    }
    for index in reading.reports.indices
    where !wait.progress.isQuiet && !reading.reports.contains(where: \.hasSeenCommit) {
      reading.reports[index].lastPoll = try await reading.reports[index].status.lastPoll(
        now: ReconcilerClock.system.now(), secondsSinceRenewal: session.secondsSinceRenewal)
    }
    last = reading
  }

  private mutating func reports(under prefix: String?, in latest: RecordReader) async throws
    -> [SourceReport]
  {
    guard CommitWait.mayBeCommit(wait.commit) else { return [] }
    let records = try await latest.snapshot(of: names?.first)
    var found: [SourceReport] = []
    for status in try await statuses(in: records) {
      if let report = try await report(of: status, under: prefix, in: records) {
        found.append(report)
      }
    }
    return found
  }

  private func statuses(in records: RecordReader) async throws -> [SourceStatus] {
    guard let names else { return try await records.plainStatuses() }
    var found: [SourceStatus] = []
    for name in names { found += try await records.status(of: name).map { [$0] } ?? [] }
    return found
  }

  /// Returns nil for a source of `configsync dev` in another cluster.
  private mutating func report(
    of status: SourceStatus, under prefix: String?, in records: RecordReader
  ) async throws -> SourceReport? {
    guard isCurrent || !status.followsCheckout else { return nil }
    let checkout: FollowedCheckout.Position? =
      wait.awaited == nil
      ? try FollowedCheckout(of: status, clone: wait.clone)?.position(of: wait.commit) : nil
    let after: Int64? = count == Self.thoroughPoll ? 0 : searched[status.name]
    let evidence: CommitEvidence = try await records.evidence(
      of: checkout?.head?.text ?? wait.commit, in: status,
      searching: after.map(RecordReader.CarrierSearch.after) ?? .recent)
    searched[status.name] = evidence.entry.map { $0.revision - 1 } ?? status.head?.revision
    var report = SourceReport(
      evidence, under: prefix,
      from: ReachedSource(status: status, cluster: cluster, isInCurrentCluster: isCurrent),
      clone: wait.clone)
    report.hasSynced = synced.contains(status.name)
    checkout?.adjust(&report)
    return report
  }
}
