import Simulator
import TestSupport
import Testing

@Suite(.onSeparateThreads) struct RelaySimulationTests {
  @Test func relaysKeepTheirInvariants() {
    var coverage: [String: Int] = [:]
    for seed in UInt64(1)...20 {
      let result: SimulationResult = Simulation(SimulationOptions(seed: seed)).runRelays()
      #expect(result.failure == nil, "seed \(seed)")
      coverage.merge(result.coverage, uniquingKeysWith: +)
    }
    let expected: [String] = [
      "events through relays", "groups with unnamed instances", "linearizable reads at relays",
      "relay loads", "relay resumes", "restores below relays",
    ]
    #expect(coverage.filter { $0.value > 0 }.keys.sorted() == expected)
  }
}
