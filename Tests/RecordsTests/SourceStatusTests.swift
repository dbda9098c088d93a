import RecordModel
import Records
import Testing

struct SourceStatusTests {
  private let store: MemoryRecords = MemoryRecords()

  private func status() async throws -> SourceStatus {
    try #require(try await store.reader.status(of: "app"))
  }

  private func verdict(
    probes: [EndpointProbe] = [up(1), up(2), up(3)], consumers: [ConsumerRecord]? = nil
  ) async throws -> ClusterStatus.Verdict {
    let report: HealthReport = HealthReport(
      cluster: ClusterHealth(members: listed(voters: 3), probes: probes),
      records: .read(sources: try await store.reader.statuses(), consumers: consumers), now: 0)
    return ClusterStatus(report, lastPolls: [:], events: []).verdict
  }

  @Test func aRefusalIsOpenUntilItIsRejectedOrALaterCommitIsApplied() async throws {
    try store.refuse(1)
    #expect(try await status().openRefusals.count == 1, "a source without a head is shown")
    try store.apply(2)
    #expect(try await verdict() == .ok)
    try store.refuse(3)
    try store.refuse(4)
    #expect(try await status().openRefusals.map(\.record.facts.commit) == [id(4), id(3)])
    try store.reject(4)
    #expect(try await status().openRefusals.map(\.record.facts.commit) == [id(3)])
    #expect(try await status().headRecord?.facts.subject == "Change 2")
    #expect(try await verdict() == .needsAttention)
  }

  @Test func aSuspensionOverridesTheStateRecord() async throws {
    try store.apply(1)
    let key: String = ReservedKeys.suspension(of: "app")
    try store.put(SuspensionRecord(isSuspended: true, by: "Ada", reason: "why", time: "t"), at: key)
    #expect(try await status().state == StateRecord(.suspended, "by Ada: why", since: "t"))
    try store.put(StateRecord(.suspended, "", since: "t"), at: ReservedKeys.state(of: "app"))
    try store.put(SuspensionRecord(isSuspended: false, by: "Ada", reason: "", time: "u"), at: key)
    #expect(try await status().state == nil)
    try store.put(StateRecord(.stale, "no Git", since: "v"), at: ReservedKeys.state(of: "app"))
    #expect(try await status().state?.kind == .stale)
    #expect(try await verdict() == .needsAttention)
  }

  @Test func aLeaseNamesTheReconcilerButMakesNoStatus() async throws {
    store.write([ReservedKeys.lease(of: "app"): Array("host:1".utf8)])
    #expect(try await store.reader.statuses().isEmpty)
    try store.apply(1)
    #expect(try await status().reconciler == "host:1")
  }

  @Test func theVerdictIsUnknownWithoutALeader() async throws {
    var consumer: ConsumerRecord = ConsumerRecord(instance: "web", prefix: "/app/")
    consumer.rejected = ConsumerRecord.Position(revision: 2, keys: 1, since: "")
    #expect(try await verdict(consumers: [consumer]) == .needsAttention)
    #expect(try await verdict(probes: [up(1, leader: 0)], consumers: [consumer]) == .unknown)
    #expect(try await verdict(probes: [up(1), up(2), down("url3")]) == .needsAttention)
  }

  @Test func statusListsEachMemberOnceAndCarriesTheSummaryOfCheck() {
    let health: ClusterHealth = ClusterHealth(
      members: listed(voters: 2, learners: 1),
      probes: [up(1), up(1, at: "alias"), down("url2"), up(3)])
    let report: HealthReport = HealthReport(cluster: health, records: .skipped, now: 0)
    let status: ClusterStatus = ClusterStatus(report, lastPolls: [:], events: [])
    #expect(status.members.map(\.role) == [.leader, nil, .learner])
    #expect(status.members.map(\.error) == [nil, "refused", nil])
    #expect(status.health == HealthSummary(report))
  }
}
