import ArgumentParser
import Simulator

/// Command that runs the rollouts of seeds on the model of the store, without walks and members.
struct Rollouts: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Run only the rollouts of seeds, on a model of the store.",
    discussion: """
      Exit code 1: a seed violates an invariant.

      Example:
        simulate rollouts --first 4711 --seeds 1 --log
      """)

  @OptionGroup var arguments: SeedArguments

  @Option(help: "Stop after so many failures.")
  var failures: Int = 1

  @Flag(help: "Print every revision, reload and fault.")
  var log: Bool = false

  func run() throws {
    var coverage: [String: Int] = [:]
    var failed: Int = 0
    var count: Int = 0
    for seed in arguments.first..<arguments.first + arguments.seeds where failed < failures {
      let options: SimulationOptions = SimulationOptions(
        seed: seed, with: try arguments.forcedFaults(), without: try arguments.faults(),
        eventLimit: arguments.events)
      let result: SimulationResult = Simulation(options).runRollouts(log: log ? { print($0) } : nil)
      coverage.merge(result.coverage, uniquingKeysWith: +)
      count += 1
      guard let failure: String = result.failure else { continue }
      print("seed \(seed) fails: \(failure)")
      failed += 1
    }
    print("\(count) seeds, \(failed) failed")
    print(
      coverage.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", "))
    if failed > 0 { throw ExitCode(1) }
  }
}
