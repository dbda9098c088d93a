import RecordModel
import Records
import Testing

struct HealthReportTests {
  private static let now: Int64 = 1_800_000_000
  private static let day: Int64 = 86_400

  private let store: MemoryRecords = MemoryRecords()

  private func report(
    voters: UInt64 = 1, probes: [EndpointProbe]? = nil, consumers: [ConsumerRecord]? = []
  ) async throws -> HealthReport {
    HealthReport(
      cluster: ClusterHealth(
        members: listed(voters: voters), probes: probes ?? (1...voters).map { up($0) }),
      records: .read(sources: try await store.reader.statuses(), consumers: consumers),
      now: HealthReportTests.now)
  }

  /// Returns the causes of all problems, and the summary and the state of the only source.
  private func verdict(probes: [EndpointProbe]? = nil) async throws -> String {
    let report: HealthReport = try await report(probes: probes)
    let source: SourceStatus = try #require(report.sources.first)
    let causes: String = report.problems.map(\.cause.rawValue).joined(separator: " ")
    return "[\(causes)] \(report.summary(of: source)), \(report.state(of: source).rawValue)"
  }

  private func register(retired: Bool = false) throws {
    var record: RegistrationRecord = RegistrationRecord(instance: "a:1", repository: "/srv/app.git")
    if retired { record.retirement = .init(by: "Ada", reason: "CI applies it", time: "2027") }
    try store.put(record, at: ReservedKeys.registration(of: "app"))
  }

  private func run(
    lease: Int64 = 1, isActive: Bool = true, _ change: (inout PresenceRecord) -> Void = { _ in }
  ) throws {
    var record: PresenceRecord = PresenceRecord(instance: "a:\(lease)", isActive: isActive)
    change(&record)
    try store.put(record, at: ReservedKeys.presence(of: "app", lease: lease))
  }

  private func failure(_ kind: PresenceRecord.Failure.Kind) -> PresenceRecord.Failure {
    PresenceRecord.Failure(kind: kind, message: "why", since: "then", lastPoll: "before")
  }

  private func time(inDays days: Int64) -> String {
    timestamp(secondsSince1970: HealthReportTests.now + days * HealthReportTests.day)
  }

  @Test func aSourceIsUnhealthyFromTheLossOfItsReconcilerUntilItIsRetired() async throws {
    try store.apply(1)
    #expect(try await verdict() == "[] applied manually, running")
    #expect(try await report().headline == "Healthy")
    try register()
    try store.put(StateRecord(.stale, "no Git", since: "2026"), at: ReservedKeys.state(of: "app"))
    #expect(try await verdict() == "[reconciler_lost source_stale] no reconciler, stale")
    try register(retired: true)
    #expect(try await verdict() == "[] applied manually, running")
    #expect(try await store.reader.events(atMost: 1).map(\.event) == ["retired"])
  }

  @Test func consumersLearnWhetherASourceCanCatchUp() async throws {
    func stalePrefixes() async throws -> [String] {
      StoreOrigin().listing(try await store.reader.statuses()).stalePrefixes
    }
    try store.apply(1)
    #expect(try await stalePrefixes() == [], "a source may only be applied manually")
    try register()
    #expect(try await stalePrefixes() == ["/app/"], "its reconciler is lost")
    try run()
    try run(lease: 2, isActive: false) { $0.failure = failure(.fetch) }
    #expect(try await stalePrefixes() == [], "only a standby lacks Git")
    try store.put(StateRecord(.stale, "no Vault", since: "2026"), at: ReservedKeys.state(of: "app"))
    #expect(try await stalePrefixes() == [], "commits pass a secret that doesn't open")
    for kind in [PresenceRecord.Failure.Kind.fetch, .run, .stall] {
      try run { $0.failure = failure(kind) }
      #expect(try await stalePrefixes() == ["/app/"])
    }
    try run()
    try store.put(StateRecord(.frozen, "weekend", since: "2026"), at: ReservedKeys.state(of: "app"))
    #expect(try await stalePrefixes() == ["/app/"])
    try store.put(
      SuspensionRecord(isSuspended: true, by: "Ada", reason: "why", time: "now"),
      at: ReservedKeys.suspension(of: "app"))
    #expect(try await stalePrefixes() == [])
  }

  @Test func aConsumerThatKeepsItsOwnValuesIsAProblemAtOnce() async throws {
    var consumer = ConsumerRecord(instance: "web", prefix: "/app/")
    consumer.accepted = ConsumerRecord.Position(revision: 0, keys: 1, since: time(inDays: 0))
    #expect(try await report(consumers: [consumer]).problems.map(\.cause) == [.consumerBehind])
    try store.apply(1)
    #expect(try await report(consumers: [consumer]).problems.map(\.cause) == [.consumerBehind])
  }

  @Test func aBackupClearsOnlyItsOwnHostsFailure() {
    var record = BackupRecord(expectedWithin: .seconds(100), now: 0)
    func add(on host: String, hasFailed: Bool, at now: Int64) -> String? {
      record.add(
        .init(at: now, host: host, detail: ""), hasFailed: hasFailed, expectedWithin: .seconds(100),
        now: now)
      return record.failure?.host
    }
    #expect(add(on: "a", hasFailed: true, at: 1) == "a")
    #expect(add(on: "b", hasFailed: true, at: 2) == "b")
    #expect(add(on: "b", hasFailed: false, at: 3) == "a")
    #expect(add(on: "b", hasFailed: false, at: 102) == nil, "a host that is gone is forgotten")
  }

  @Test func aMemberThatDeniesItsStatusIsNotChecked() {
    var probe = EndpointProbe(endpoint: "e", response: .failure("permission denied"))
    probe.isDenied = true
    let cluster = ClusterHealth(
      members: [ListedMember(id: 1, name: "a", clientURLs: ["e"], isLearner: false)],
      probes: [probe])
    #expect(
      HealthReport(cluster: cluster, records: .read(sources: [], consumers: []), now: 0).headline
        == "Partly checked")
  }

  @Test func aRestoredSourceIsSuspendedUntilTheNextDecision() async throws {
    func state(restoredAt revision: Int64?) async throws -> StateRecord? {
      let found: SourceStatus? = try await store.reader.status(of: "app")
      let status: SourceStatus = try #require(found)
      return status.afterRestore(
        in: StoreOrigin(restoredRevision: revision), now: HealthReportTests.now
      ).state
    }
    func decide(isSuspended: Bool) throws -> Int64 {
      let record = SuspensionRecord(isSuspended: isSuspended, by: "Ada", reason: "why", time: "now")
      return try store.put(record, at: ReservedKeys.suspension(of: "app"))
    }
    try run()
    #expect(try await state(restoredAt: 100) == nil)
    let applied: Int64 = try store.apply(1)
    #expect(try await state(restoredAt: nil) == nil)
    #expect(try await state(restoredAt: applied - 1) == nil)
    #expect(try await state(restoredAt: applied)?.kind == .suspended)
    let resumed: Int64 = try decide(isSuspended: false)
    #expect(try await state(restoredAt: applied) == nil)
    #expect(try await state(restoredAt: resumed)?.kind == .suspended)
    let suspended: Int64 = try decide(isSuspended: true)
    let message: String = try #require(try await state(restoredAt: suspended)?.message)
    #expect(message.contains("restored from a backup") && message.hasSuffix("by Ada: why"))
  }

  @Test func neitherAStandbyNorALeftoverLeaseIsAnActiveReconciler() async throws {
    try store.apply(1)
    try register()
    try run(lease: 2, isActive: false)
    store.write([ReservedKeys.lease(of: "app"): Array("a:1".utf8)])
    #expect(try await verdict() == "[reconciler_lost] no reconciler, stale")
    store.write([ReservedKeys.lease(of: "app"): Array("earlier-release:1".utf8)])
    #expect(try await verdict() == "[] in sync, running")
  }

  @Test func aCorruptRegistrationStillCounts() async throws {
    store.write([ReservedKeys.registration(of: "app"): Array("{".utf8)])
    #expect(try await verdict() == "[reconciler_lost] no reconciler, stale")
  }

  @Test(
    arguments: zip(
      [.fetch, .run, .stall] as [PresenceRecord.Failure.Kind],
      ["[source_stale] stale", "[reconciler_failing] failing", "[reconciler_stalled] stalled"]))
  func aReconcilerReportsItsFailure(kind: PresenceRecord.Failure.Kind, expected: String)
    async throws
  {
    try store.apply(1)
    try run { $0.failure = failure(kind) }
    #expect(try await verdict() == expected + ", stale")
  }

  @Test func aFailureThatTheStateReportsCountsOnce() async throws {
    try store.put(StateRecord(.stale, "no Git", since: "t"), at: ReservedKeys.state(of: "app"))
    try run { $0.failure = failure(.fetch) }
    #expect(try await verdict() == "[source_stale] stale, stale")
  }

  @Test func aFailingStandbyIsAProblemButHoldsUpNothing() async throws {
    try store.apply(1)
    try run()
    try run(lease: 2, isActive: false) { $0.failure = failure(.fetch) }
    #expect(try await verdict() == "[source_stale] in sync, running")
  }

  @Test func noSourceIsInSyncWhileTheClusterAcceptsNoWrites() async throws {
    try store.apply(1)
    try run()
    let full: EndpointProbe = up(1, errors: ["memberID:1 alarm:NOSPACE "])
    #expect(try await verdict(probes: [full]) == "[quota_full] blocked, stopped")
    #expect(try await verdict(probes: [up(1, leader: 0)]) == "[no_leader] unknown, running")
  }

  @Test func aRefusalThatWasRemovedFromTheBranchNoLongerCounts() async throws {
    try store.apply(1)
    try store.refuse(2)
    let revision: Int64? = try await report().sources.first?.openRefusals.first?.revision
    try run { $0.withdrawnThrough = revision }
    #expect(try await verdict() == "[] in sync, running")
    try store.refuse(3)
    #expect(try await verdict() == "[commit_refused] refused \(id(3).short), running")
  }

  @Test func theSummaryNamesTheRefusedCommit() async throws {
    try store.apply(1)
    try store.refuse(2)
    #expect(try await verdict() == "[commit_refused] refused \(id(2).short), running")
  }

  @Test(arguments: zip([-1, 13, 15] as [Int64], [true, true, false]))
  func certificatesCountFromTwoWeeksBeforeTheirExpiry(days: Int64, isProblem: Bool) async throws {
    try run { $0.certificateExpiry = time(inDays: days) }
    var consumer: ConsumerRecord = ConsumerRecord(instance: "web", prefix: "/app/")
    consumer.certificateExpiry = time(inDays: days)
    let causes: [HealthProblem.Cause] = try await report(consumers: [consumer]).problems.map(
      \.cause)
    #expect(causes == (isProblem ? [.reconcilerCertificate, .consumerCertificate] : []))
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func onlyTwoVotersLackFaultTolerance(voters: UInt64) async throws {
    let causes: [HealthProblem.Cause] = try await report(voters: voters).problems.map(\.cause)
    #expect(causes == (voters == 2 ? [.noFaultTolerance] : []))
  }

  @Test func missingInformationIsNotCalledHealthy() async throws {
    #expect(try await report(consumers: nil).headline == "Partly checked")
    var probes: [EndpointProbe] = [up(1), up(2), up(3)]
    for index in probes.indices { probes[index].hash = .forbidden }
    let partial: HealthReport = try await report(voters: 3, probes: probes)
    #expect(partial.isHealthy && partial.unchecked.count == 1)
    let unread: HealthReport = HealthReport(
      cluster: partial.cluster, records: .failed(reason: "timeout"), now: 0)
    #expect(!unread.isHealthy)
    #expect(ClusterStatus(unread, lastPolls: [:], events: []).verdict == .unknown)
  }

  @Test func detailsAreRemovedForUsersWhoMayNotReadTheSource() async throws {
    try store.put(StateRecord(.drifted, "/app/x", since: "t"), at: ReservedKeys.state(of: "app"))
    var report: HealthReport = try await report()
    #expect(report.problems.map(\.detail) == ["/app/x"])
    report.removeDetails { _ in false }
    #expect(report.problems(of: report.sources[0]).map(\.detail) == [nil])
  }

  @Test func theLastPollComesFromTheLeaseOrFromTheFailure() async throws {
    func lastPoll() async throws -> String? {
      try await store.reader.status(of: "app")?.lastPoll(now: 100) { $0 == 7 ? 40 : nil }
    }
    try run { $0.pollLease = 7 }
    #expect(try await lastPoll() == "1970-01-01T00:01:00Z")
    try run { record in
      record.pollLease = 7
      record.failure = failure(.fetch)
    }
    #expect(try await lastPoll() == "before")
  }
}
