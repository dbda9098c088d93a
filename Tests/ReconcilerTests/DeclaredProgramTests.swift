import RecordModel
import Records
import Testing

/// The part that declared programs, jobs and visitors have in a rollout.
struct DeclaredProgramTests {
  private static let steps: [RolloutSettings.Step] = [MonitoredFleet.step(10)]

  /// Starts three web servers and a worker, whose names have the same tag.
  private func fleet(checking programs: [String]?) throws -> MonitoredFleet {
    var fleet = try MonitoredFleet(steps: Self.steps, count: 0, programs: programs) {
      $0.checks = ["errors"]
    }
    for lease: Int64 in 1...4 {
      try fleet.start(lease) { record in
        record.program = ProgramTag(rawValue: 1)
        record.programName = lease < 4 ? "web" : "worker"
      }
    }
    return fleet
  }

  /// Stages a commit, and returns the record after a minute.
  private func rollOut(
    to fleet: inout MixedFleet, meanwhile event: (inout MixedFleet) throws -> Void = { _ in }
  ) async throws -> RolloutRecord {
    for _ in 0..<2 { try await fleet.advance(seconds: 1) }
    try fleet.stage()
    for second in 0..<30 {
      try await fleet.advance(seconds: 2)
      if second == 2 { try event(&fleet) }
    }
    return try #require(try fleet.rollout)
  }

  @Test func eachDeclaredProgramGetsACanary() async throws {
    var fleet: MonitoredFleet = try fleet(checking: nil)
    try await fleet.run(seconds: 2)
    #expect(try fleet.canaries == [1, 4])
    #expect(fleet.requests.last?.canaries == ["i1", "i4"])
  }

  @Test func aCheckMeasuresOnlyItsPrograms() async throws {
    var fleet: MonitoredFleet = try fleet(checking: ["web"])
    try fleet.start(5) { $0.programName = "worker" }
    try await fleet.run(seconds: 20)
    let request: CheckRequest = try #require(fleet.requests.last)
    #expect(request.canaries == ["i1"] && request.baseline == ["i2", "i3"])
    #expect(request.former == ["i1", "i2", "i3"])
    #expect(try fleet.record.phase == .passed)
  }

  @Test func aCheckThatMatchesNoCanaryStallsAndListsThePrograms() async throws {
    var fleet: MonitoredFleet = try fleet(checking: ["wbe"])
    try await fleet.run(seconds: 20)
    #expect(try fleet.record.phase == .stalled)
    #expect(try fleet.record.reason?.contains("run web, worker") == true)
  }

  @Test func aVisitorIsNamedAndNeverSelected() async throws {
    var fleet = try MixedFleet(seed: 1)
    try fleet.start(.exec)
    let console: String = try fleet.start(.terminal, command: 9)
    let record: RolloutRecord = try await rollOut(to: &fleet) {
      try $0.end(console, with: .silence)
    }
    #expect(record.phase == .passed && record.untriedPrograms == nil)
    #expect(record.prefixes.map(\.visitors) == [[console]] && record.prefixes[0].selected == 1)
  }

  @Test func aDeclaredCanarysCrashCountsAfterAnEarlierFailure() async throws {
    var fleet = try MixedFleet(seed: 1)
    try fleet.start(.exec)
    try fleet.end(fleet.start(.library), with: .crash)
    let worker: String = try fleet.start(.library)
    let record: RolloutRecord = try await rollOut(to: &fleet) { try $0.end(worker, with: .crash) }
    #expect(record.phase == .stalled && record.prefixes[0].faults?.setbacks == 1)
  }

  @Test func aTerminalWithoutOtherServersIsTheCanary() async throws {
    var fleet = try MixedFleet(seed: 1)
    try fleet.end(fleet.start(.execJob), with: .crash)
    let console: String = try fleet.start(.terminal)
    let record: RolloutRecord = try await rollOut(to: &fleet) { try $0.end(console, with: .crash) }
    #expect(record.phase == .stalled && record.prefixes[0].faults?.setbacks == 1)
  }

  @Test(arguments: [(2, 1), (99, 0)] as [(UInt8, Int)])
  func onlyACommandThatHasWorkedBlamesACandidate(command: UInt8, setbacks: Int)
    async throws
  {
    var fleet = try MixedFleet(seed: 1)
    try fleet.end(fleet.start(.execJob, command: 2), with: .completion)
    let record: RolloutRecord = try await rollOut(to: &fleet) {
      try $0.end($0.start(.execJob, command: command), with: .crash)
    }
    #expect(record.prefixes[0].faults?.setbacks ?? 0 == setbacks)
    #expect(record.phase == (setbacks > 0 ? .stalled : .passed))
  }

  @Test(arguments: [(6, ["libraryJob"]), (8, [])] as [(Int, [String])])
  func aRecentProgramWithoutACanaryIsNamed(idleDays: Int, names: [String]) async throws {
    var fleet = try MixedFleet(seed: 1)
    try fleet.start(.library)
    try fleet.end(fleet.start(.libraryJob), with: .completion)
    for _ in 0...MonitoredFleet.leaseSeconds { try await fleet.advance(seconds: 1) }
    try await fleet.advance(seconds: idleDays * 86_400)
    let record: RolloutRecord = try await rollOut(to: &fleet)
    #expect(record.phase == .passed && (record.untriedPrograms?.map(\.name) ?? []) == names)
  }

  @Test func aJobThatFailsAfterItsCandidateWentLiveIsNamed() async throws {
    var fleet = try MixedFleet(seed: 1)
    try fleet.end(fleet.start(.execJob), with: .completion)
    var job: String = ""
    _ = try await rollOut(to: &fleet) { job = try $0.start(.execJob) }
    try fleet.promote()
    try fleet.end(job, with: .crash)
    #expect(try fleet.health().unchecked.contains { $0.contains("\(job) of") })
    #expect(try fleet.alerts.isEmpty)
    try fleet.end(fleet.start(.execJob), with: .crash)
    #expect(try fleet.alerts == [.consumerFailing])
  }

  @Test func aCleanExitClearsNoFailure() async throws {
    var fleet = try MixedFleet(seed: 1)
    func crash() async throws {
      try fleet.end(fleet.start(.library), with: .crash)
      try await fleet.advance(seconds: 1)
    }
    func stop(_ name: String) async throws {
      try fleet.end(name, with: .exit)
      try await fleet.advance(seconds: 1)
    }
    let old: String = try fleet.start(.library)
    for _ in 0..<2 { try await fleet.advance(seconds: 1) }
    for _ in 0..<2 { try await crash() }
    try await stop(old)
    #expect(try fleet.alerts == [.consumerFailing])
    // A migration before each start of the server.
    try await stop(fleet.start(.library))
    #expect(try fleet.alerts == [.consumerFailing])
  }
}
