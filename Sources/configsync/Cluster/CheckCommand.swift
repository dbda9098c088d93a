import ArgumentParser
import ConfigSyncClient
import Daemon
import Records

struct CheckCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check",
    abstract: "Check that all members answer, agree on a leader, and are equal.",
    discussion: """
      Exit code 1: there is a problem.

      Example:
        configsync check
      """)
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let health: ClusterHealth = try await cluster.withClientOfAllMembers { client in
      try await client.health(depth: .data)
    }
    let summary: HealthSummary = HealthSummary(health)
    let counts: String = "\(health.countsText); \(health.toleranceText)"
    try form.show(summary) {
      for problem in summary.problems { printError(printableLine(problem)) }
      guard summary.ok else { return }
      guard summary.members > 1 else { return print("the only member answers") }
      print("all members answer, agree on a leader, and hold the same data")
      print(counts)
    }
    guard summary.ok else { throw CommandFailure(.no, counts) }
  }
}
