package import ConfigModel

/// The result of `status`, and its JSON.
package struct ClusterStatus: Sendable, Encodable {
  package enum Verdict: Sendable {
    case ok
    /// A source is refused or not running normally, or a consumer has rejected its keys.
    case needsAttention
    /// The cluster has no leader, so the records may be stale.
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
    /// Holder of the source's lease, if a daemon has one.
    package var daemon: String?
    package var author: String?
    package var subject: String?
    /// The time at which the store got the commit; nil if its record does not say.
    package var appliedAt: String?
    /// Refused commits that are newer than the applied one.
    package var refused: [Refusal]
  }

  package struct Refusal: Sendable, Encodable {
    package var commit: String
    package var author: String
    package var subject: String
    package var finding: String
  }

  package let cluster: ClusterHealth
  package let health: HealthSummary
  package let members: [Member]
  package let sources: [Source]
  /// The running consumers; nil if the user may not read their records.
  package let consumers: [ConsumerRecord]?
  /// Latest first.
  package let events: [RecordedEvent]
  /// True if a member knows a leader.
  package let isLed: Bool
  package let verdict: Verdict

  private enum CodingKeys: CodingKey { case health, members, sources, consumers, events, isLed }

  package init(
    cluster: ClusterHealth, sources: [SourceStatus], consumers: [ConsumerRecord]?,
    events: [RecordedEvent]
  ) {
    self.cluster = cluster
    self.sources = sources.map(Source.init)
    self.consumers = consumers
    self.events = events
    health = HealthSummary(cluster)
    members = cluster.members.map(Member.init) + cluster.strayEndpoints.map(Member.init)
    isLed = cluster.hasLeader
    let isRejected: Bool = consumers?.contains { $0.rejected != nil } ?? false
    let needsAttention: Bool = isRejected || sources.contains(where: \.needsAttention)
    verdict = !isLed ? .unknown : needsAttention ? .needsAttention : .ok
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
  fileprivate init(_ status: SourceStatus) {
    self.init(
      name: status.name, commit: status.head?.commit.text ?? "none",
      revision: status.head?.revision ?? 0, state: status.state?.kind.rawValue ?? "running",
      message: status.state?.message, since: status.state?.since, daemon: status.reconciler,
      author: status.headRecord?.facts.author.name, subject: status.headRecord?.facts.subject,
      appliedAt: status.headRecord?.appliedAt,
      refused: status.openRefusals.map(ClusterStatus.Refusal.init))
  }
}

extension ClusterStatus.Refusal {
  fileprivate init(_ refusal: RefusedCommit) {
    let facts: CommitFacts = refusal.record.facts
    let first: RefusalRecord.Finding? = refusal.record.findings.first
    self.init(
      commit: facts.commit.text, author: facts.author.name, subject: facts.subject,
      finding: first.map { "\($0.file):\($0.line):\($0.column): \($0.message)" } ?? "")
  }
}
