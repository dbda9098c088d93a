import RecordModel
import RelayCore
import Testing

@testable import Reconciler

private typealias Fleet = MonitoredFleet

/// The rules about faults. The instance `iN` has the draw N, and its later processes have other leases.
struct RolloutFaultTests {
  private static let pause: Int = 4 * Fleet.leaseSeconds

  private static let candidate: StagedCommit = CandidateReport(
    of: Selection(
      source: "acme", attempt: 1, commit: Fleet.commit(1), step: 1, entries: [], ttlSeconds: 1),
    verdict: .accepted
  ).staged

  private var fleet: Fleet
  /// The lease of each instance's current process.
  private var leases: [Int64: Int64] = [:]
  private var lastLease: Int64 = 2_000

  init() throws {
    fleet = try Fleet(steps: [Fleet.step(1, bake: 30)])
    fleet.skip(seconds: 1_000)
  }

  private var phase: RolloutRecord.Phase { get throws { try fleet.record.phase } }
  private var setbacks: Int { get throws { try fleet.record.prefixes[0].faults?.setbacks ?? 0 } }

  /// Ends an instance's process, starts another, and lets a second pass.
  private mutating func restart(_ instance: Int64, after kind: ProcessFault.Kind) async throws {
    let lease: Int64 = leases[instance] ?? instance
    switch kind {
    case .crash: try fleet.crash(lease)
    case .silence: fleet.lose(lease)
    default: fleet.exit(lease)
    }
    lastLease += 1
    leases[instance] = lastLease
    try fleet.start(lastLease) { record in
      record.instance = "i\(instance)"
      record.canary?.name = record.instance
      record.startedOn = Self.candidate
      record.canary?.draw = Draw(UInt64(instance))
    }
    try await fleet.run(seconds: 1)
  }

  /// Logs a fault on the live keys.
  private mutating func log(
    _ kind: ProcessFault.Kind, of instance: Int, process: Int64? = nil, secondsAgo: Int = 0
  ) throws {
    lastLease += 1
    var record = ConsumerRecord(instance: "i\(instance)", prefix: Fleet.api)
    record.accepted = .init(revision: 1, keys: 1, since: "")
    record.canary = CanaryProfile(
      name: record.instance, draw: Draw(UInt64(instance)), labels: [:], leaseSeconds: 1)
    var fault = try #require(
      ProcessFault(of: record, id: process ?? lastLease, after: .crash, hasMarker: false, as: kind))
    fault.time = fleet.now - Int64(secondsAgo)
    try fleet.put(fault, at: fault.key)
  }

  @Test mutating func oneCrashRestartsTheBake() async throws {
    try await fleet.run(seconds: 25)
    try await restart(1, after: .crash)
    try await fleet.run(seconds: 27)
    #expect(try phase == .baking && setbacks == 1)
    try await fleet.run(seconds: 4)
    #expect(try phase == .passed && fleet.canaries.count == 1)
  }

  @Test(arguments: [true, false])
  mutating func theThirdSetbackPausesAndThenFails(failsOver: Bool) async throws {
    try await fleet.run(seconds: 10)
    for _ in 0..<3 {
      #expect(try phase == .baking)
      if failsOver { fleet.restartMonitor() }
      try await restart(1, after: .crash)
    }
    #expect(try phase == .stalled && fleet.canaries.isEmpty)
    if failsOver { fleet.restartMonitor() }
    try await fleet.run(seconds: Self.pause)
    #expect(try fleet.record.failure?.signal == .crashed)
    #expect(try fleet.record.reason?.contains("canary i1 crashed") == true)
    #expect(try !fleet.keys(under: ReservedKeys.consumers()).contains { $0.hasSuffix(".trial") })
  }

  @Test(arguments: [(ProcessFault.Kind.crash, 2, true), (.crash, 1, false), (.stop, 2, false)])
  mutating func theSameFaultsOnTheLiveKeysStartAnotherTry(
    kind: ProcessFault.Kind, count: Int, passes: Bool
  ) async throws {
    try await fleet.run(seconds: 1)
    for instance in 5..<5 + count { try log(kind, of: instance) }
    for _ in 0..<3 { try await restart(1, after: .crash) }
    try await fleet.run(seconds: Self.pause + 31)
    #expect(try phase == (passes ? .passed : .failed))
  }

  @Test(arguments: [true, false])
  mutating func recycledWorkersDoNotExplainKills(isWorker: Bool) async throws {
    try await fleet.run(seconds: 10)
    for _ in 0..<3 { try await restart(1, after: .silence) }
    #expect(try phase == .stalled && fleet.canaries.isEmpty)
    for lease: Int64 in 3_001...3_003 {
      try fleet.start(lease) { $0.process = ProcessIdentity(id: lease, isWorker: isWorker) }
      try await fleet.run(seconds: 1)
      fleet.exit(lease)
    }
    try await fleet.run(seconds: Self.pause + 31)
    #expect(try phase == (isWorker ? .failed : .passed))
  }

  @Test mutating func aCanaryThatFailsAloneOnTheLiveKeysTooIsLeftOut() async throws {
    try await fleet.run(seconds: 10)
    for _ in 0..<3 { try await restart(1, after: .crash) }
    for _ in 0..<2 { try log(.crash, of: 1) }
    try await fleet.run(seconds: Self.pause + 31)
    #expect(try phase == .passed && fleet.canaries == [2])
  }

  @Test mutating func thePauseLastsAsLongAsTheOutage() async throws {
    try await fleet.run(seconds: 10)
    for _ in 0..<3 { try await restart(1, after: .crash) }
    for instance in 1...10 {
      try log(.crash, of: instance)
      try await fleet.run(seconds: Fleet.leaseSeconds)
      #expect(try fleet.canaries.isEmpty)
    }
    try await fleet.run(seconds: 45)
    #expect(try phase == .passed)
  }

  /// Running programs are healthy, but none can start. `exec` restarts its program for the candidate.
  @Test mutating func aCanaryThatCannotStartOnAnyKeysKeepsItsPlace() async throws {
    fleet = try Fleet(steps: [Fleet.step(1, bake: 30)], count: 0)
    var running: [ModelInstance] = (1...6).map {
      ModelInstance(
        name: "i\($0)", prefix: Fleet.api, draw: Draw($0), lease: Int64($0), isJob: false, at: 0)
    }
    for index in running.indices { try running[index].advance(isReady: true, in: fleet, at: 0) }
    for _ in 0..<Self.pause {
      try await fleet.run(seconds: 1)
      let selection: Selection? = try fleet.read(CandidateKeys.prefix + Fleet.api)
      for index in running.indices.reversed()
      where selection?.selects(running[index].profile) == true {
        for _ in 0..<2 { try running[index].advance(isReady: false, in: fleet, at: fleet.now) }
        try running.remove(at: index).end(with: .crash, in: fleet, at: fleet.now)
      }
    }
    #expect(running.count == 4)
  }

  @Test mutating func theTriesEndAfterTheTimeout() async throws {
    fleet = try Fleet(steps: [Fleet.step(1, bake: 30)]) { $0.timeoutSeconds = 20 }
    for _ in 0..<2 {
      try await fleet.run(seconds: 1)
      #expect(try phase == .baking)
      for instance in 5...7 {
        try await restart(1, after: .crash)
        try log(.crash, of: instance)
      }
      try await fleet.run(seconds: Self.pause)
    }
    #expect(try fleet.record.failure?.signal == .inconclusive)
  }

  @Test mutating func canariesThatFailTogetherAreOneSetbackAndGetOneReplacement() async throws {
    fleet = try Fleet(steps: [Fleet.step(30, bake: 30)])
    try await fleet.run(seconds: 1)
    for lease: Int64 in 1...3 {
      try fleet.crash(lease)
      try await fleet.run(seconds: 1)
    }
    #expect(try setbacks == 1 && fleet.canaries.isEmpty)
    try await fleet.run(seconds: 3 * Fleet.leaseSeconds)
    #expect(try fleet.canaries == [4])
    try fleet.crash(4)
    try await fleet.run(seconds: Fleet.leaseSeconds + Self.pause + 1)
    #expect(try fleet.record.failure?.signal == .crashed && fleet.exposed == [1, 2, 3, 4])
  }

  @Test mutating func aCanaryThatIsDownHoldsTheStepUntilItIsReplaced() async throws {
    fleet = try Fleet(steps: [Fleet.step(100, bake: 10)], count: 3)
    try await fleet.run(seconds: 1)
    try fleet.crash(1)
    try await fleet.run(seconds: 40)
    #expect(try phase == .stalled && fleet.record.reason?.contains("i1 of") == true)
    try fleet.start(4)
    try await fleet.run(seconds: 2)
    #expect(try phase == .passed)
  }

  @Test mutating func anInstanceThatFallsSilentNeedsNoReplacementIfAllAreCanaries() async throws {
    fleet = try Fleet(steps: [Fleet.step(100, bake: 10)], count: 3)
    try await fleet.run(seconds: 9)
    fleet.lose(1)
    try await fleet.run(seconds: 11)
    #expect(try phase == .passed)
  }

  @Test mutating func aRestartedProcessAnswersNoRollCallForItsPredecessor() async throws {
    fleet = try Fleet(steps: [Fleet.step(1, bake: 10)], count: 1)
    try await fleet.run(seconds: 8)
    fleet.dead = [1]
    try fleet.start(11) { $0.canary?.draw = Draw(1) }
    try await fleet.run(seconds: 4)
    fleet.lose(1)
    try await fleet.run(seconds: 1)
    #expect(try phase == .baking && setbacks == 1)
  }

  @Test(arguments: [true, false])
  mutating func aCrashRightAfterAReloadIsRepeatedOnOneMoreInstance(repeats: Bool) async throws {
    try await fleet.run(seconds: 1)
    try await restart(1, after: .crash)
    try await fleet.run(seconds: Fleet.leaseSeconds)
    if repeats { try await restart(2, after: .crash) }
    try await fleet.run(seconds: 32)
    let record: RolloutRecord = try fleet.record
    #expect(record.phase == (repeats ? .failed : .passed))
    #expect(fleet.exposed.intersection(1...10) == [1, 2])
  }

  @Test mutating func aProcessThatHadTheCandidateDoesNotClearIt() async throws {
    fleet = try Fleet(steps: [Fleet.step(30, bake: 30)])
    try await fleet.run(seconds: 10)
    for _ in 0..<3 { try await restart(1, after: .crash) }
    for instance in 2...3 { try log(.crash, of: instance, process: Int64(instance)) }
    try await fleet.run(seconds: Self.pause)
    #expect(try phase == .failed)
  }

  @Test mutating func theRecordsOfACrashLoopShareNoName() async throws {
    fleet = try Fleet(steps: [Fleet.step(1, bake: 30)], count: 0)
    try fleet.start(1) { $0.canary?.draw = Draw(1_000) }
    for lease: Int64 in 100..<112 {
      try fleet.start(lease) { $0.canary?.draw = Draw(7) }
      fleet.exit(lease - 4)
      if lease > 102 { try await fleet.run(seconds: 1) }
    }
    #expect(!fleet.exposed.isEmpty)
  }

  @Test mutating func aReplacementMayArriveBeforeTheSilenceShows() async throws {
    fleet = try Fleet(steps: [Fleet.step(100, bake: 10)], count: 1)
    try await fleet.run(seconds: 1)
    try fleet.start(2)
    try await fleet.run(seconds: 2)
    fleet.lose(1)
    try await fleet.run(seconds: 11)
    #expect(try phase == .passed)
  }

  @Test mutating func anotherServiceReplacesNoCanary() async throws {
    fleet = try Fleet(steps: [Fleet.step(1, bake: 10)], count: 3)
    try fleet.start(20, following: [Fleet.api, "/production/mail/"])
    try await fleet.run(seconds: 1)
    try fleet.crash(20)
    try await fleet.run(seconds: 60)
    #expect(try phase == .stalled && fleet.exposed == [1, 20])
  }

  @Test mutating func onlyACanarysFirstRestartIsNoSetback() async throws {
    try await fleet.run(seconds: 25)
    try await restart(1, after: .stop)
    try await fleet.run(seconds: 20)
    #expect(try phase == .baking && setbacks == 0)
    try await restart(1, after: .stop)
    #expect(try setbacks == 1)
  }

  @Test mutating func aCandidateThatStopsEachCanaryReachesOnlyFour() async throws {
    for lease: Int64 in 1...4 {
      try await fleet.run(seconds: 1)
      #expect(try fleet.canaries == [lease])
      fleet.exit(lease)
    }
    try await fleet.run(seconds: Self.pause)
    #expect(try fleet.record.failure?.signal == .crashed && fleet.exposed == [1, 2, 3, 4])
  }

  /// Each instance has crashed once in each of the last bakes, so the allowance is two.
  @Test(arguments: [(6, 2, true), (6, 3, false), (2, 1, false)])
  mutating func twiceTheMedianIsAllowed(busyBakes: Int, crashes: Int, passes: Bool) async throws {
    for bake in 0..<busyBakes {
      for instance in 1...10 { try log(.crash, of: instance, secondsAgo: 30 * bake + 10) }
    }
    try await fleet.run(seconds: 20)
    for _ in 0..<crashes { try await restart(1, after: .crash) }
    try await fleet.run(seconds: 14)
    #expect(try phase == (passes ? .passed : .baking))
  }

  @Test(arguments: [(1, 3, 2), (1, 2, 1), (6, 3, 1)])
  mutating func aSickMinorityIsLeftOut(instances: Int, faults: Int, canary: Int64) async throws {
    for instance in 1...instances {
      for _ in 0..<faults { try log(.crash, of: instance, secondsAgo: 10) }
    }
    try await fleet.run(seconds: 1)
    #expect(fleet.exposed == [canary])
  }

  @Test mutating func anInstanceThatOnlyRestartsIsNotLeftOut() async throws {
    for _ in 0..<3 { try log(.stop, of: 1, secondsAgo: 10) }
    try await fleet.run(seconds: 1)
    #expect(fleet.exposed == [1])
  }

  @Test mutating func canariesWithinMaxFailedCostTheOthersNothing() async throws {
    fleet = try Fleet(steps: [Fleet.step(100, bake: 10)], count: 4) { $0.maxFailedPercent = 25 }
    try await fleet.run(seconds: 1)
    for _ in 0..<5 { try await restart(1, after: .crash) }
    try await fleet.run(seconds: 5)
    #expect(try phase == .passed && fleet.record.prefixes[0].provenBy == "i2")
  }

  /// The master keeps running, and the workers send no process ID.
  @Test(arguments: [true, false])
  mutating func onlyUnhealthyExitsOfWorkersFail(isUnhealthy: Bool) async throws {
    fleet = try Fleet(steps: [Fleet.step(100, bake: 600)], count: 0)
    var relay = ModelRelay()
    var traits = InstanceTraits()
    traits.parent = "web:1"
    try relay.start("web:1", traits: traits, draw: Draw(1), in: fleet, at: 0)
    for process in 2...12 {
      try relay.start("web:\(process)", traits: traits, draw: Draw(1), in: fleet, at: 0)
      for _ in 0..<5 {
        try relay.advance(in: fleet, at: 0)
        try await fleet.run(seconds: 1)
      }
      let hasCandidate: Bool = relay.candidates(of: "web:\(process)") == [true]
      try relay.end(
        "web:\(process)", as: .clean, isUnhealthy: isUnhealthy && hasCandidate, in: fleet, at: 0)
    }
    #expect(try fleet.record.failure?.signal == (isUnhealthy ? .crashed : nil))
  }

  @Test mutating func allFollowersOfAProcessAreSelected() async throws {
    let common: String = "/production/common/"
    fleet = try Fleet(
      steps: [Fleet.step(50, labels: ["zone": "a"])], changes: [[Fleet.api, common]], count: 0)
    for (lease, prefix) in zip(Int64(1)..., [Fleet.api, Fleet.api, common, common]) {
      try fleet.start(lease, following: [prefix], labels: prefix == common ? [:] : ["zone": "a"]) {
        $0.isLibrary = true
        $0.process = ProcessIdentity(id: 1 + lease % 2, isWorker: false)
        $0.canary?.draw = Draw(UInt64(2 - lease % 2))
      }
    }
    try await fleet.run(seconds: 11)
    #expect(try phase == .passed && fleet.exposed == [1, 3])
  }

  @Test(arguments: [true, false])
  mutating func theRecordSaysWhatIsUntested(isTested: Bool) async throws {
    fleet = try Fleet(steps: [Fleet.step(1)], count: 0) { $0.checks = isTested ? ["errors"] : [] }
    try fleet.start(1) { $0.startedOn = isTested ? Self.candidate : nil }
    try await fleet.run(seconds: 11)
    let lines: [String] = [
      "no process started on the candidate: i1 of /production/api/",
      "no check ran: /production/api/",
    ]
    #expect(try phase == .passed)
    #expect(try UntestedParts(of: fleet.record).linesSoFar == (isTested ? [] : lines))
  }
}
