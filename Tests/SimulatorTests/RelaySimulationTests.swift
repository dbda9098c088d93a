import Foundation
import Simulator
import TestSupport
import Testing

@Suite(.onSeparateThreads) struct RelaySimulationTests {
  @Test func relaysKeepTheirInvariants() {
    var coverage: [String: Int] = [:]
    let seeds: UInt64 =
      ProcessInfo.processInfo.environment["MODEL_SEEDS"].flatMap { UInt64($0) } ?? 20
    for seed in 1...seeds {
      let result: SimulationResult = Simulation(SimulationOptions(seed: seed)).runRelays()
      #expect(result.failure == nil, "seed \(seed)")
      coverage.merge(result.coverage, uniquingKeysWith: +)
    }
    let expected: [String] = [
      "copies from stale relays", "events through relays", "groups with unnamed instances",
      "linearizable reads at relays",
      "messages on slow links", "relay failures historyLost", "relay failures noLiveSource",
      "relay failures tooLarge", "relay failures unreachable",
      "relay loads", "relay resumes", "restores below relays",
      "versions withheld from HTTP clients",
    ]
    #expect(coverage.filter { $0.value > 0 }.keys.sorted() == expected)
  }
}
