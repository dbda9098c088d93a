import Administration
import ArgumentParser
import Compiler
import ConfigSyncClient
import Daemon
import Records

struct CheckCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check",
    abstract: "Check the health of members, sources and consumers.",
    discussion: """
      Reports the same problems as 'status'. Also performs a read through each member and, if you \
      have the root role, compares the members' data.

      Exits with 1 if a problem is found.

      Example:
        configsync check
      """)
  @Flag(help: "Only check the members, for example during a rolling restart.")
  var membersOnly: Bool = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let membersOnly: Bool = membersOnly
    let report: HealthReport = try await cluster.withClientOfAllMembers { client in
      let health: ClusterHealth = try await client.health(
        depth: .data, named: cluster.endpointCount)
      // Without a leader the answer is known, and a login would only wait for its timeout.
      guard !membersOnly, health.hasLeader else { return HealthReport(membersOnly: health) }
      return try await cluster.healthReport(of: health, from: client)
    }
    let verdict: String = "\(report.headline): \(report.cluster.summaryText)"
    try form.show(HealthSummary(report)) {
      for line in report.problems.flatMap(\.lines) { printError(line) }
      for line in report.warnings.flatMap(\.warningLines) { printError(line) }
      for part in report.unchecked { print("not checked: \(printableLine(part))") }
      if report.isHealthy { print(verdict) }
    }
    guard report.isHealthy else { throw CommandFailure(.no, verdict) }
  }
}
