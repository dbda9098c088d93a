import Administration
import ArgumentParser
import Compiler
import ConfigSyncClient
import Daemon
import RecordModel
import Records

struct RolloutCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rollout", abstract: "Inspect, promote, abort and retry staged rollouts.",
    discussion: """
      To enable rollouts, name the prefixes whose changes go to canaries first in configsync.yaml:
        rollout: {folders: ["/production/*/"], steps: [{percent: 10, bake: 10m}]}
      """,
    subcommands: [Status.self, Approve.self, Abort.self, Retry.self])

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status", abstract: "Show each rollout's step, canaries, checks and queue.",
      discussion: """
        Exits with 1 if a rollout is stalled or has failed. Exit code 0 doesn't mean that a commit \
        is live: use 'configsync wait' for that.

        Example:
          configsync rollout status --source acme
        """)

    @Option(help: "Only show this source's rollout.")
    var source: String?
    @OptionGroup var form: OutputOptions
    @OptionGroup var color: ColorOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (sources, strays) = try await cluster.withReadingClient { [source, cluster] client in
        if let source {
          try await client.checkSource(
            source, or: "run 'configsync source list' to see all sources")
        }
        let all: [SourceStatus] = try await client.records().statuses()
        return (
          try await client.markingUnattendedRollouts(
            in: all.filter { source == nil || $0.name == source }),
          try await client.strayProcesses(seenBy: cluster.operatorName)
        )
      }
      let rollouts: [RolloutStatus] = sources.flatMap(\.rollouts.all)
      let unreadable: SourceStatus? = sources.first(where: \.isRolloutUnreadable)
      if let problem = unreadable?.rollouts.problems.first {
        throw CommandFailure(.unknown, printableLine("\(problem.message): \(problem.fix)"))
      }
      try form.show(["rollouts": rollouts]) {
        if rollouts.isEmpty { print("no rollout is in progress") }
        for (index, rollout) in rollouts.enumerated() {
          if index > 0 { print() }
          RolloutPrinter(rollout: rollout, style: color.style()).show()
        }
      }
      for line in strays { printError("configsync: " + printableLine(line)) }
      if rollouts.contains(where: \.isUnhealthy) { throw CommandFailure(.no, "") }
    }
  }
}

extension ConfigClient {
  /// Returns a line for each process on a withdrawn candidate whose record the user may read.
  func strayProcesses(seenBy user: String?) async throws -> [String] {
    try await strayProcesses(
      in: readableReports(user: user, consistency: .linearizable), consistency: .linearizable)
  }

  /// Marks the rollouts whose lease has expired as stalled.
  func markingUnattendedRollouts(in sources: [SourceStatus]) async throws -> [SourceStatus] {
    var sources: [SourceStatus] = sources
    for (index, source) in sources.enumerated() {
      sources[index] =
        try await source.ifRolloutIsAbandoned(secondsSinceRenewal: secondsSinceRenewal) ?? source
    }
    return sources
  }
}
