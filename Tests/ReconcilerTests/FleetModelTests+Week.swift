import RecordModel
import Records
import Testing

/// Further invariants, for a `MixedFleet` of servers, library instances, jobs and visitors:
///
/// 4. A healthy week raises no alert, and stalls no rollout.
/// 5. Every crash loop that a consumer can report is reported, from its second crash on.
extension FleetModelTests {
  private static let servers: [MixedFleet.Kind] = [.exec, .library, .undeclaredLibrary]

  @Test func aHealthyWeekRaisesNoAlertAndStallsNoRollout() async throws {
    for seed in Self.first..<Self.first + Self.seeds {
      var fleet = try MixedFleet(seed: seed)
      for kind in Self.servers + Self.servers { try fleet.start(kind) }
      while fleet.now < 7 * 86_400 {
        for _ in 0..<4 {
          try await operate(&fleet)
          try await visit(&fleet)
          try await fleet.advance(seconds: .random(in: 1...6 * 3_600, using: &fleet.random))
          try #require(try fleet.alerts.isEmpty, "seed \(seed) at \(fleet.now)")
        }
        try await rollOut(to: &fleet, seed: seed)
      }
    }
  }

  @Test(arguments: MixedFleet.Kind.allCases.filter { $0 != .terminal }, [0, 2, 30])
  func everyCrashLoopIsReported(kind: MixedFleet.Kind, bystanders: Int) async throws {
    for runSeconds in [0, 5, 600] {
      var fleet = try MixedFleet(seed: 1)
      for _ in 0..<bystanders { try fleet.start(kind == .library ? .undeclaredLibrary : .library) }
      let first: String = try fleet.start(kind)
      for _ in 0..<2 { try await fleet.advance(seconds: 5) }
      try fleet.end(first, with: kind.isJob ? .completion : .exit)
      try await fleet.advance(seconds: 5)
      try fleet.stage()
      try fleet.promote()
      for crash in 1...4 {
        let name: String = try fleet.start(kind)
        if runSeconds > 0 { try await fleet.advance(seconds: runSeconds) }
        try fleet.end(name, with: .crash)
        try await fleet.advance(seconds: 10)
        // A person looks into it with the same command.
        try fleet.end(fleet.start(.terminal), with: .completion)
        guard crash > 1 else { continue }
        #expect(try fleet.alerts == [.consumerFailing], "crash \(crash) after \(runSeconds) s")
      }
    }
  }

  private func rollOut(to fleet: inout MixedFleet, seed: UInt64) async throws {
    try fleet.stage()
    let deadline: Int64 = fleet.now + 300
    while let record: RolloutRecord = try fleet.rollout, record.phase != .passed {
      try #require(record.phase == .baking, "seed \(seed): \(record.reason ?? "")")
      try #require(fleet.now < deadline, "seed \(seed): the rollout does not end")
      try await visit(&fleet)
      try await fleet.advance(seconds: 2)
      try #require(try fleet.alerts.isEmpty, "seed \(seed) at \(fleet.now)")
    }
    try fleet.promote()
  }

  /// Deploys or scales the servers, replaces a killed one, or lets a job fail for a reason of its own.
  private func operate(_ fleet: inout MixedFleet) async throws {
    let kind: MixedFleet.Kind = Self.servers[.random(in: 0...2, using: &fleet.random)]
    let names: [String] = fleet.processes.filter { $0.kind == kind }.map(\.name)
    switch Int.random(in: 0..<6, using: &fleet.random) {
    case 0:
      for name in names {
        try fleet.start(kind)
        try fleet.end(name, with: .exit)
      }
    case 1 where names.count < 5: try fleet.start(kind)
    case 2 where names.count > 1: try fleet.end(names[0], with: .exit)
    case 3:
      try fleet.start(kind)
      try fleet.end(names[0], with: .silence)
    case 4:
      let job: MixedFleet.Kind = Bool.random(using: &fleet.random) ? .execJob : .libraryJob
      for farewell: ReportTable.Farewell in [.completion, .crash, .crash] {
        try fleet.end(fleet.start(job), with: farewell)
        try await fleet.advance(seconds: 5)
      }
    default: break
    }
    // The record of a killed process expires.
    for _ in 0...MonitoredFleet.leaseSeconds { try await fleet.advance(seconds: 1) }
  }

  /// Opens or ends a console in any way, runs a job, or mistypes a command.
  private func visit(_ fleet: inout MixedFleet) async throws {
    let ends: [ReportTable.Farewell] = [.exit, .completion, .crash, .silence]
    switch Int.random(in: 0..<6, using: &fleet.random) {
    case 0: try fleet.start(.terminal)
    case 1, 2:
      guard let console = fleet.processes.first(where: { $0.kind == .terminal }) else { return }
      try fleet.end(console.name, with: ends[.random(in: 0...3, using: &fleet.random)])
    case 3: try fleet.end(fleet.start(.libraryJob), with: .completion)
    case 4: try fleet.end(fleet.start(.execJob), with: .completion)
    default: try fleet.end(fleet.start(.execJob, command: 99), with: .crash)
    }
  }
}
