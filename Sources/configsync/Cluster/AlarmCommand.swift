import ArgumentParser
import ConfigSyncClient

struct AlarmCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "alarm", abstract: "Clear alarms. To list them, run 'configsync status'.",
    subcommands: [Disarm.self])

  struct Disarm: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "disarm",
      abstract: "Clear the NOSPACE alarm so that the cluster accepts writes again.",
      discussion: """
        Free up space or raise the quota first: a member that still exceeds its quota raises the \
        alarm again. A CORRUPT alarm stays active until the member is replaced.

        Example:
          configsync alarm disarm
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let members: [String] = try await cluster.withClient { client in
        try await client.disarmSpaceAlarms().map { String($0, radix: 16) }
      }
      try form.show(["members": members]) {
        if members.isEmpty { print("no member has a NOSPACE alarm") }
        for member in members { print("cleared the NOSPACE alarm of member \(member)") }
      }
    }
  }
}
