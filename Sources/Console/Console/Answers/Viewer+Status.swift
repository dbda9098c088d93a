import Compiler
import Daemon
import Foundation
import RecordModel
import Records
import StoreModel

extension Viewer {
  struct Status: Encodable {
    var cluster: String
    var version: String
    var user: String?
    var now: String
    var revision: Int64
    var keys: Int
    /// The folder that has all keys: `/`, or the empty text if a key begins otherwise.
    var root: String
    var health: HealthTable
    var report: HealthSummary
    /// Details of those problems of the report for which the page has more to show.
    var attention: [Attention]
    var sources: [SourceRow]
    /// The numbers of all entries, of which the two lists may have only the first.
    var attentionCount: Int
    var sourceCount: Int
    /// True if there are sources whose records the user may not read.
    var hidesSources: Bool
    var pulse: Pulse
    /// See `Entrance.isPrivate`.
    var acceptsSecrets: Bool = false
  }

  /// The facts by which a page notices that it is out of date.
  struct Pulse: Encodable, Hashable {
    var revision: Int64
    /// Hashes of the user's rights, and of the states of sources and members. Only their equality counts.
    var rights: String
    var states: String
  }

  struct SourceRow: Encodable {
    var name: String
    var prefix: String
    var state: String
    var head: CommitRow?
    var keys: Int
    var waiting: Int
    var daemon: String?
    /// The time at which the head was committed.
    var committed: String?
    var url: String?
    var hasRepository: Bool
    /// True if the console has the repository, but the user may not read all of the source's keys.
    var isRepositoryDenied: Bool
    var opensPullRequests: Bool
    /// The URL or path that the reconciler polls, without credentials.
    var repository: String?
    var branch: String?
    /// The time of the last successful poll of Git.
    var lastPoll: String?
    /// The state for people, such as `in sync`.
    var stateText: String
    var isHealthy: Bool
    var rollout: RolloutRow?
    /// The prefixes that the source publishes; nil if it has no filter.
    var only: [String]?
    /// `ignore` if the source leaves access.yaml to another one; otherwise nil.
    var access: String?
  }

  /// A thing that waits for a person.
  struct Attention: Encodable {
    struct Drift: Encodable {
      var key: String
      var live: ShownValue
      var committed: ShownValue?
      var diff: ValueDiff?
      var by: String?
    }

    /// `refused`, `rejected` for consumers, or the state of a source.
    var kind: String
    var source: String?
    var since: String?
    var message: String?
    var commit: CommitRow?
    var keys: [Drift]?
    var consumers: [ConsumerRow]?
    var count: Int?
  }

  func pulse(_ health: HealthTable) -> Pulse {
    var states = Hasher()
    states.combine(sources.isEmpty ? 0 : ledger.changedAt)
    states.combine(sources.map { repositories[$0.name]?.known.recent.first?.commit })
    states.combine(health.quorum)
    states.combine(health.members.map { [$0.name, $0.role.rawValue] + $0.alarms })
    states.combine(health.cluster.problems.map(\.cause))
    // A certificate becomes a problem without any change in the store.
    states.combine(Viewer.currentSecond / 3600)
    return Pulse(revision: now, rights: "\(readable.hashValue)", states: "\(states.finalize())")
  }

  /// Answers `status`.
  func status(_ settings: ConsoleSettings, _ health: HealthTable) async throws -> Status {
    let report: HealthReport = try await report(health)
    var (rows, attention) = ([SourceRow](), [Attention]())
    for source in sources {
      if rows.count < ConsoleLimits.rows { rows.append(try await row(of: source, in: report)) }
      if let refused = source.refused, let row = try await row(at: refused.revision) {
        attention.append(
          Attention(kind: "refused", source: source.name, since: row.time, commit: row))
      }
      if let state = source.state {
        attention.append(try await self.attention(for: state, of: source))
      }
    }
    let rejecting = (report.consumers ?? []).filter { $0.rejected != nil && $0.counts }
    if !rejecting.isEmpty {
      let first = rejecting.prefix(StateRecord.namedKeys).map { ConsumerRow($0, .rejected) }
      attention.append(
        Attention(
          kind: "rejected", consumers: first, count: ConsumerRecord.countInstances(of: rejecting)))
    }
    let keys = try await count(in: .all, at: now)
    var summary: HealthSummary = HealthSummary(report)
    summary.issues = try summary.issues.fitting(25_000)
    summary.warnings = try summary.warnings?.fitting(10_000)
    summary.problems = summary.issues.map(\.text)
    return try await Status(
      cluster: settings.name, version: settings.version, user: reader.user,
      now: Date().formatted(.iso8601),
      revision: now, keys: keys,
      root: count(in: KeySpan(prefix: "/".utf8), at: now) == keys ? "/" : "",
      health: health, report: summary, attention: attention.fitting(25_000),
      sources: rows.fitting(),
      attentionCount: report.problems.count, sourceCount: sources.count,
      hidesSources: sources.count < ledger.sources.count, pulse: pulse(health))
  }

  private static var currentSecond: Int64 { Int64(Date().timeIntervalSince1970) }

  /// Returns the health of the cluster, and of the sources and consumers that this user may see.
  func report(_ health: HealthTable) async throws -> HealthReport {
    var report: HealthReport = HealthReport(
      cluster: health.cluster,
      records: try await healthRecords(),
      now: Viewer.currentSecond)
    report.removeDetails(unless: readsAll(of:))
    for part in health.unchecked { report.noteUnchecked(part) }
    if sources.count < ledger.sources.count
      || !readable.covers(KeySpan(prefix: ReservedKeys.consumers().utf8))
    {
      report.noteUnchecked("sources and consumers that this user may not read")
    } else if !readable.contains(Array(BackupRecord.key.utf8)) {
      report.noteUnchecked("backups")
    }
    return report
  }

  func row(of source: Ledger.Source, in report: HealthReport) async throws -> SourceRow {
    let lastPoll: String? = await source.status.lastPoll(now: Viewer.currentSecond) { lease in
      // Only the leader knows, and the page is of use without it.
      report.cluster.hasQuorum ? try? await reader.secondsSinceRenewal(ofLease: lease) : nil
    }
    let repository = repository(of: source.name)
    // Without the repository, only a rollout shows that commits wait.
    let staged: Int =
      source.status.rollout.map { $0.record.commits.count + $0.record.queueLength } ?? 0
    return SourceRow(
      name: source.name, prefix: source.prefix,
      state: source.state == nil && source.refused != nil
        ? "refused" : report.state(of: source.status).rawValue,
      head: source.head.map(CommitRow.init),
      keys: source.head == nil
        ? 0 : try await count(in: KeySpan(prefix: source.prefix.utf8), at: now),
      waiting: max(staged, waitingCommits.filter { $0.source == source.name }.count),
      daemon: source.daemon,
      committed: source.head?.facts?.committer.time,
      url: repository?.source.url, hasRepository: repository != nil,
      isRepositoryDenied: repository == nil && repositories[source.name] != nil,
      opensPullRequests: repository?.forge != nil,
      repository: readsAll(of: source.name) ? source.status.repository : nil,
      branch: source.status.branch, lastPoll: lastPoll,
      stateText: HealthReport.stateText(for: report.summary(of: source.status)),
      isHealthy: report.isWorking(source.status), rollout: source.status.rollout.map(row(of:)),
      only: source.status.scope.only.stored, access: source.status.scope.accessSetting)
  }

  private func attention(for state: StateRecord, of source: Ledger.Source) async throws -> Attention
  {
    var item = Attention(kind: state.kind.rawValue, source: source.name, since: state.since)
    if readsAll(of: source.name) || state.kind == .suspended {
      (item.message, item.count) = (oneLine(state.message), state.keyCount)
    }
    guard let head = source.head, head.revision <= now, let keys = state.keys else { return item }
    item.keys = []
    for key in keys.map({ Array($0.key.utf8) }) where visible.contains(key) {
      let last = try await reader.versions(of: key, at: now, limit: 1).first.map(sealing)
      let committed = try await unlessCompacted {
        try await content(
          of: key,
          at: source.status.emergency == nil
            ? source.status.head?.revision ?? head.revision : source.status.suspensionRevision)
      }
      let old: VisibleContent? = committed.map { redacted($0, of: key) }
      let new: VisibleContent = redacted(
        last?.content ?? .absent, of: key, before: committed ?? .absent)
      var drift = Attention.Drift(
        key: key.text, live: ShownValue(new), committed: old.map { ShownValue($0) },
        diff: ValueDiff(from: old, to: new, limits: .brief))
      if let last { drift.by = try await reader.author(of: key, at: last.modRevision) }
      item.keys?.append(drift)
    }
    return item
  }
}
