import RecordModel
import Testing

/// Measures both errors of the verdict on a `FaultyFleet`: good commits that fail, and harmful ones that pass.
extension FleetModelTests {
  @Test(arguments: FaultScenario.all) func fewVerdictsAreWrong(scenario: FaultScenario) async throws
  {
    var wrong: [String] = []
    var excess: [Int] = []
    var minutes: Int = 0
    for seed in Self.first..<Self.first + Self.seeds {
      var fleet = try FaultyFleet(seed: seed, scenario: scenario)
      let record: RolloutRecord = try await fleet.rollOut()
      if (record.phase == .passed) != (scenario.harm == nil), !fleet.isSettled {
        wrong.append("seed \(seed), \(fleet.description): \(record.reason ?? "\(record.phase)")")
      }
      excess.append(max(0, fleet.exposed.count - fleet.canaries))
      minutes += fleet.minutes
    }
    let harmed: String =
      "; instances beyond the step's share: \(excess.reduce(0, +)) in all, at most \(excess.max() ?? 0)"
    print(
      "\(scenario.testDescription): \(wrong.count) of \(Self.seeds) wrong, \(minutes / Int(Self.seeds)) minutes"
        + (scenario.harm == nil ? "" : harmed))
    for line in wrong.prefix(10) { print("  " + line) }
    guard let limit: Int = scenario.limit else { return }
    #expect(wrong.count <= (limit * Int(Self.seeds) + 99) / 100, "\(wrong)")
  }
}
