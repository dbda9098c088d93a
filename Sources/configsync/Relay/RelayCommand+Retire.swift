import Administration
import ArgumentParser
import ConfigSyncClient
import Daemon
import RecordModel

extension RelayCommand {
  struct Retire: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "retire", abstract: "Forget a relay that is permanently gone.",
      discussion: """
        A relay that has stopped reporting is listed as missing until it returns or is retired.

        Exits with 1 if no relay with this name is missing.

        Example:
          configsync relay retire zone-a
        """)

    @Argument(help: ArgumentHelp("The relay's name in 'status'.", valueName: "relay"))
    var relayName: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let name: String = relayName
      let user: String = cluster.operatorName
      try await cluster.withClient { client in
        let relays: [RelayRecord] = try await client.readableReports(
          user: user, consistency: .linearizable
        ).relays.filter { $0.name == name }
        let missing: [RelayRecord] = relays.filter { $0.presence == .missing }
        guard !missing.isEmpty else {
          throw CommandFailure(
            .no,
            relays.isEmpty
              ? "this user sees no relay '\(printableLine(name))'; 'configsync status' lists them"
              : "relay \(printableLine(name)) is running: stop it instead")
        }
        for relay in missing {
          _ = try await client.delete(.key(Array(relay.registrationKey.utf8)))
        }
      }
      try form.show(["relay": name]) { print("retired relay \(printableLine(name))") }
    }
  }
}
