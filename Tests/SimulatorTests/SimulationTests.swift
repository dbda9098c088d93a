import TestSupport
import Testing

@testable import Simulator

struct SimulationTests {
  private func run(
    _ seed: UInt64, without: Set<Fault> = [], events: Int = .max
  ) async throws -> SimulationResult {
    let folder = try TemporaryFolder()
    var options = SimulationOptions(seed: seed, without: without, eventLimit: events)
    options.walks = min(options.walks, 2)
    options.hasModelRollouts = false
    let (chosen, path) = (options, folder.path + "/world")
    return await onThread { Simulation(chosen).run(in: path) }
  }

  @Test(.integration, arguments: [UInt64](1...6))
  func aSeedKeepsEveryPromiseAndIsTheSameTwice(seed: UInt64) async throws {
    let first = try await run(seed)
    #expect(first.failure == nil)
    #expect(first.answered > 0)
    #expect(try await run(seed).trace == first.trace)
  }

  @Test func faultsCanBeSwitchedOffAndEventsLimited() async throws {
    let calm = try await run(3, without: Set(Fault.allCases))
    #expect(calm.failure == nil)
    #expect(calm.coverage["corrupt log tails", default: 0] > 0)
    #expect(calm.coverage["crashes"] ?? 0 <= 7, "members end with the world, and never before")
    #expect(try await run(3, events: 100).events == 100)
  }

  @Test(.integration) func aWipedMemberIsRefusedAndReplaced() async throws {
    let folder = try TemporaryFolder()
    var options = SimulationOptions(
      seed: 1, with: [.wipes], without: Set(Fault.allCases).subtracting([.wipes]))
    options.walks = 0
    options.hasModelRollouts = false
    let result: SimulationResult = await onThread { [options, path = folder.path] in
      Simulation(options).run(in: path + "/world")
    }
    #expect(result.failure == nil)
    #expect(result.coverage["refused directories", default: 0] > 0)
    #expect(result.coverage["recoveries"] == result.coverage["wiped disks"])
  }

  @Test(.integration, arguments: [UInt64](1...2))
  func rolloutsKeepTheirInvariantsAndAreTheSameTwice(seed: UInt64) async {
    let simulation: Simulation = Simulation(SimulationOptions(seed: seed))
    let first: SimulationResult = await onThread { simulation.runRollouts() }
    let second: SimulationResult = await onThread { simulation.runRollouts() }
    #expect(first.failure == nil)
    #expect(first.coverage["rollout trials", default: 0] > 0)
    #expect(second.trace == first.trace)
  }

  @Test func everyFaultIsDrawnBySomeSeed() {
    let drawn = (1...40).reduce(into: Set<Fault>()) { all, seed in
      all.formUnion(SimulationOptions(seed: UInt64(seed)).faults)
    }
    #expect(drawn == Set(Fault.allCases))
  }
}
