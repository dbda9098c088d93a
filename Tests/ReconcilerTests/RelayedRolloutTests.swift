import RecordModel
import Testing

@testable import Reconciler

/// Rollouts whose consumers report through relays, with the real `ReportTable`.
struct RelayedRolloutTests {
  /// A top-level relay with instances whose ids and draws are the same numbers.
  private struct Relay {
    let lease: Int64
    var ids: [Int64]
    var table: ReportTable = ReportTable()
    var sequence: UInt64 = 0

    /// Lets the instances accept a candidate for which they are selected, and writes the summary.
    mutating func write(to fleet: MonitoredFleet, naming: ConsumerRecord.Naming? = nil) throws {
      let api: String = MonitoredFleet.api
      let selection: Selection? = try fleet.read(CandidateKeys.prefix + api)
      sequence += 1
      for id in ids {
        var record: ConsumerRecord = ConsumerRecord(instance: "i\(id)", prefix: api)
        let profile = CanaryProfile(
          name: "host\(id)", draw: Draw(UInt64(id)), labels: [:], leaseSeconds: 4)
        record.accepted = ConsumerRecord.Position(revision: 1, keys: 1, since: "")
        record.canary = profile
        var markers: [TrialMarker] = []
        if let selection, selection.selects(profile) {
          record.candidate = CandidateReport(of: selection, verdict: .accepted)
          markers = [TrialMarker(instance: record.instance, prefix: api, of: selection)]
        }
        table.take(
          ConsumerReport(records: [record], markers: markers), number: sequence,
          from: .init(user: "", id: id), lifetime: .seconds(4), at: .zero)
      }
      let summary: ConsumerReport = table.summary(
        by: RelayRecord(name: "relay\(lease)", prefixes: [], labels: [:])
      ) { _ in
        naming ?? (selection == nil ? nil : .all)
      }
      for record in summary.records {
        try fleet.put(record, at: ReservedKeys.consumer(of: api, lease: lease), lease: lease)
      }
      for marker in summary.markers {
        try fleet.put(marker, at: ReservedKeys.trial(of: api, lease: lease))
      }
    }
  }

  private static func run(_ fleet: inout MonitoredFleet, with relays: inout [Relay], seconds: Int)
    async throws
  {
    for _ in 0..<seconds {
      try await fleet.run(seconds: 1)
      for index in relays.indices { try relays[index].write(to: fleet) }
    }
  }

  @Test func aStepSelectsItsExactShareOfAllRelaysAndPasses() async throws {
    var fleet: MonitoredFleet = try MonitoredFleet(
      steps: [MonitoredFleet.step(10, bake: 4)], count: 0
    ) {
      $0.checks = ["errors"]
    }
    var relays: [Relay] = [
      Relay(lease: 2_001, ids: Array(1...50)), Relay(lease: 2_002, ids: Array(51...100)),
    ]
    for index in relays.indices { try relays[index].write(to: fleet) }
    try await Self.run(&fleet, with: &relays, seconds: 4)
    let counts: RolloutRecord.Prefix = try #require(try fleet.record.prefixes.first)
    #expect([counts.instances, counts.selected, counts.accepted] == [100, 10, 10])
    try await Self.run(&fleet, with: &relays, seconds: 12)
    #expect(try fleet.record.phase == .passed)
    #expect(fleet.requests.last?.canaries == (1...10).map { "host\($0)" }.sorted())
  }

  @Test func nothingIsSelectedWhileARelayHasNotNamedItsInstances() async throws {
    var fleet: MonitoredFleet = try MonitoredFleet(count: 0) { $0.withoutConsumers = .pass }
    // Alone, this instance would be the first percent, and its draw would select all others.
    try fleet.start(900)
    var relay: Relay = Relay(lease: 2_001, ids: Array(1...100))
    try relay.write(to: fleet, naming: .few)
    try await fleet.run(seconds: 70)
    let selection: Selection = try #require(
      try fleet.read(CandidateKeys.prefix + MonitoredFleet.api))
    #expect(selection.entries.map(\.threshold) == [Draw(0)])
    #expect(try fleet.record.phase == .stalled)
    #expect(try fleet.record.reason?.contains("relay2001 has not named") == true)
  }

  enum Incident: CaseIterable { case crash, silence, deathWithItsRelay, exit, move }

  @Test(arguments: Incident.allCases) func onlyALostCanaryIsASetback(after incident: Incident)
    async throws
  {
    var fleet: MonitoredFleet = try MonitoredFleet(
      steps: [MonitoredFleet.step(1, bake: 60)], count: 0)
    var relays: [Relay] = [Relay(lease: 2_001, ids: [1, 2]), Relay(lease: 2_002, ids: [3])]
    for index in relays.indices { try relays[index].write(to: fleet) }
    try await Self.run(&fleet, with: &relays, seconds: 3)
    #expect(try fleet.record.prefixes.first?.accepted == 1)
    relays[0].ids = [2]
    switch incident {
    case .crash: relays[0].table.remove(.init(user: "", id: 1), after: .crash)
    case .silence: relays[0].table.expire(at: .seconds(5))
    case .exit:
      relays[0].table.remove(.init(user: "", id: 1), after: .exit)
      fleet.target.remove(ReservedKeys.trial(of: MonitoredFleet.api, lease: 2_001))
    case .move, .deathWithItsRelay:
      if incident == .move { relays[1].ids.append(1) }
      relays.removeFirst()
      fleet.target.remove(ReservedKeys.consumer(of: MonitoredFleet.api, lease: 2_001))
    }
    for index in relays.indices { try relays[index].write(to: fleet) }
    try await Self.run(&fleet, with: &relays, seconds: 2)
    let setback: FaultRecord.Setback? = try fleet.record.prefixes[0].faults?.lastSetback
    let kinds: [Incident: ProcessFault.Kind] = [
      .crash: .crash, .silence: .silence, .deathWithItsRelay: .silence,
    ]
    #expect(try fleet.record.failure == nil && setback?.kind == kinds[incident])
    #expect(setback == nil || setback?.instance == "i1")
  }
}
