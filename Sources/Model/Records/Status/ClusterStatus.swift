package import RecordModel

/// The result of `status`, and its JSON.
package struct ClusterStatus: Sendable, Encodable {
  package enum Verdict: Sendable {
    case ok
    /// The health report has a problem.
    case needsAttention
    /// The cluster has no leader, so the records may be stale; or they can't be read.
    case unknown
  }

  /// A member, or an endpoint that represents none.
  package struct Member: Sendable, Encodable {
    package var endpoint: String
    package var member: String?
    package var name: String?
    package var isLeader: Bool?
    package var isLearner: Bool?
    package var revision: Int64?
    package var term: UInt64?
    package var error: String?

    /// The role; nil for a voter that did not respond.
    package var role: MemberHealth.Role? {
      isLearner == true ? .learner : isLeader.map { $0 ? .leader : .follower }
    }
  }

  package struct Source: Sendable, Encodable {
    package var name: String
    package var commit: String
    package var revision: Int64
    /// `running`, or the reason why the source is stopped.
    package var state: String
    package var message: String?
    package var since: String?
    /// The name of the active reconciler.
    package var daemon: String?
    package var author: String?
    package var subject: String?
    /// The time at which the store got the commit; nil if its record does not say.
    package var appliedAt: String?
    /// Refused commits that are newer than the applied one.
    package var refused: [Refusal]
    /// The commits that the reconciler has seen, and has neither applied nor refused, oldest first; nil if there are none.
    package var waiting: [CommitID]?
    /// The refused commit that introduced the error.
    package var brokenBy: String?
    /// The state for people, such as `in sync` or `no reconciler`.
    package var summary: String
    package var repository: String?
    package var branch: String?
    /// The time of the last successful poll of Git; nil if it is unknown.
    package var lastPoll: String?
    /// The prefix of the type marks on which the reconciler lacks `readwrite`; nil if it has that.
    package var missingGrant: String?
    /// The current or failed rollout, whose commits are not live; nil if there is none.
    package var rollout: RolloutStatus?
    /// The reverts that are live ahead of earlier commits; nil if there are none.
    package var rollbacks: [CommitID]?
    /// The prefixes that the source publishes; nil if it has no filter.
    package var only: [String]?
    /// `ignore` if the source leaves access.yaml to another one; otherwise nil.
    package var access: String?
    /// See `WiderConsumers`; nil if there are none.
    package var widerConsumers: [String]?
  }

  package struct Refusal: Sendable, Encodable {
    package var commit: String
    package var author: String
    package var subject: String
    package var finding: String
    /// See `CommitRecord.isUnrelated`. It is not part of the JSON.
    package var isUnrelated: Bool

    private enum CodingKeys: CodingKey { case commit, author, subject, finding }
  }

  package let cluster: ClusterHealth
  package let health: HealthSummary
  package let members: [Member]
  package let sources: [Source]
  /// The lines for people about the scopes of sources, and about consumers that are wider than those.
  package let scopeNotes: [String]
  /// The lines for people about visitors, and about library instances without a declared program.
  package let consumerNotes: [String]
  /// The running consumers; nil if the user may not read their records.
  package var consumers: [ConsumerRecord]?
  /// The running relays; nil if there are none, or if the user may not read their records.
  package var relays: [RelayRecord]?
  /// Latest first.
  package let events: [RecordedEvent]
  /// True if a member knows a leader.
  package let isLed: Bool
  /// False if nothing is known about sources and consumers.
  package let hasRecords: Bool
  package let verdict: Verdict

  private enum CodingKeys: CodingKey {
    case health, members, sources, consumers, relays, events, isLed
  }

  /// - Parameter lastPolls: the time of each source's last poll, by name.
  package init(_ report: HealthReport, lastPolls: [String: String], events: [RecordedEvent]) {
    self.events = events
    cluster = report.cluster
    sources = report.sources.map { Source($0, in: report, lastPoll: lastPolls[$0.name]) }
    scopeNotes = report.sources.flatMap { source in
      [
        source.scope.summary.map { "source \(source.name) has \($0)" },
        report.widerConsumers(of: source)?.note,
        source.state.flatMap {
          $0.isIdle == true
            ? "source \(source.name) is frozen \(oneLine($0.message)), and none of its changes wait"
            : nil
        },
      ].compactMap(\.self)
    }
    consumerNotes = report.visitorNotes.map { "not counted: " + $0 } + report.undeclaredProgramNotes
    consumers = report.consumers
    health = HealthSummary(report)
    members = cluster.members.map(Member.init) + cluster.strayEndpoints.map(Member.init)
    isLed = cluster.hasLeader
    hasRecords = report.hasRecords
    verdict = !isLed || !hasRecords ? .unknown : report.isHealthy ? .ok : .needsAttention
  }
}

extension ClusterStatus.Member {
  fileprivate init(_ health: MemberHealth) {
    self.init(
      endpoint: health.endpoint, member: String(health.listing.id, radix: 16), name: health.name,
      isLeader: health.report.map { _ in health.role == .leader }, isLearner: !health.isVoter,
      revision: health.report?.revision, term: health.report?.term)
    switch health.condition {
    case .unreachable(let reason), .readsFail(let reason): error = reason
    case .unchecked: error = "not checked"
    case .notStarted: error = "has not started"
    case .noLeader: error = "etcdserver: no leader"
    case .active: error = health.report?.errors.first
    }
  }

  fileprivate init(_ stray: EndpointProbe) {
    self.init(endpoint: stray.endpoint, error: stray.failure ?? "not a member of this cluster")
  }
}

extension ClusterStatus.Source {
  fileprivate init(_ status: SourceStatus, in report: HealthReport, lastPoll: String?) {
    self.init(
      name: status.name, commit: status.liveCommit?.text ?? "none",
      revision: status.head?.revision ?? 0, state: report.state(of: status).rawValue,
      message: status.state?.message, since: status.state?.since, daemon: status.reconciler,
      author: status.live?.record.mainContribution.facts.changeAuthor.name,
      subject: status.live?.record.facts.title,
      appliedAt: status.live?.record.appliedAt,
      refused: status.openRefusals.map(ClusterStatus.Refusal.init),
      summary: report.summary(of: status), repository: status.repository, branch: status.branch,
      lastPoll: lastPoll, missingGrant: status.markDenial?.prefix, rollout: status.rollout)
    let open: [CommitID] = status.waitingCommits.filter { !$0.isUnrelated }.map(\.facts.commit)
    waiting = open.isEmpty ? nil : open
    only = status.scope.only.stored
    access = status.scope.accessSetting
    widerConsumers = report.widerConsumers(of: status)?.instances
    brokenBy = status.breakingRefusal?.record.facts.commit.text
    if let reverts: [CommitID] = status.liveFiles?.reverts, !reverts.isEmpty { rollbacks = reverts }
  }
}

extension HealthReport {
  fileprivate func widerConsumers(of source: SourceStatus) -> WiderConsumers? {
    guard let head: CommitRecord = source.headRecord, !head.scope.only.isAll else { return nil }
    return WiderConsumers(
      among: consumers ?? [], of: source.name, only: head.scope.only, prefix: head.path)
  }
}

extension ClusterStatus.Refusal {
  fileprivate init(_ refusal: RefusedCommit) {
    let facts: CommitFacts = refusal.record.facts
    self.init(
      commit: facts.commit.text, author: facts.changeAuthor.name, subject: facts.title,
      finding: refusal.firstFinding ?? "", isUnrelated: refusal.record.isUnrelated == true)
  }
}
