import ArgumentParser
import Simulator

/// Command that runs the relays of seeds, without walks and members.
struct Relays: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Run only the relays of seeds, on a model of the cluster.",
    discussion: "Exit code 1: a seed violates an invariant.")

  @OptionGroup var arguments: SeedArguments

  func run() throws {
    var coverage: [String: Int] = [:]
    var failed: Int = 0
    for seed in arguments.first..<arguments.first + arguments.seeds {
      let result: SimulationResult = Simulation(SimulationOptions(seed: seed)).runRelays()
      coverage.merge(result.coverage, uniquingKeysWith: +)
      guard let failure: String = result.failure else { continue }
      print("seed \(seed) fails: \(failure)")
      failed += 1
    }
    print("\(arguments.seeds) seeds, \(failed) failed")
    print(
      coverage.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", "))
    if failed > 0 { throw ExitCode(1) }
  }
}
