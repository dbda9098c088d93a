import ArgumentParser
import Checkout
import ConfigSyncClient
import Daemon
import Reconciler
import RecordModel
import Records

struct SourceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "source", abstract: "List, change, retire and remove sources.",
    subcommands: [List.self, SetScope.self, Retire.self, Remove.self])

  struct List: AsyncParsableCommand {
    private struct Scope: Encodable {
      let only: [String]?
      let access: String?
    }

    private struct Answer: Encodable {
      let sources: [String]
      /// The settings of the sources that are not whole, by name; nil if there are none.
      let scopes: [String: Scope]?
    }

    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List all sources.",
      discussion: """
        Example:
          configsync source list
        """, aliases: ["ls"])
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (sources, scopes): ([String], [String: SourceScope]) = try await cluster.withClient {
        (try await $0.records().sources(), try await $0.records().scopes())
      }
      let printed: [String: Scope] = scopes.mapValues {
        Scope(only: $0.only.stored, access: $0.accessSetting)
      }
      try form.show(Answer(sources: sources, scopes: printed.isEmpty ? nil : printed)) {
        for source in sources {
          print(printableLine(source + (scopes[source]?.summary.map { "  " + $0 } ?? "")))
        }
      }
    }
  }

  struct Remove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "remove",
      abstract: "Delete a source's keys, roles and records, freeing its name and prefix.",
      discussion: """
        Stop the source's reconciler first, or it will apply the source again.

        Example:
          configsync source remove old-team --reason 'merged into payments'
        """, aliases: ["rm"])
    @Argument(help: "The source's name in the store.") var name: String
    @Option(name: [.long, .customShort("m")], help: "The reason, recorded in the audit trail.")
    var reason: String
    @Flag(help: "Keep the keys and roles in the store, no longer owned by any source.")
    var keepKeys =
      false
    @Flag(name: .shortAndLong, help: "Remove it without asking. Required in a script.")
    var yes: Bool = false
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (name, keepsKeys, reason) = (name, keepKeys, reason)
      let by = cluster.operatorName
      let count = try await cluster.withClient { client in
        try await client.checkSource(name, or: "run 'configsync source list' to see all sources")
        try Confirmation(
          warning:
            "this deletes the \(keepsKeys ? "" : "keys, roles and ")audit trail of source \(name) from \(cluster.label)",
          question: "Remove the source"
        ).require(yes: yes)
        return try await SourceOperator(EtcdConfigTarget(client), clock: .system)
          .remove(name, keepingKeys: keepsKeys, by: by, reason: reason)
      }
      try form.show(["deleted": count]) {
        print("removed source \(printableLine(name)) and \(count) keys")
      }
    }
  }
}
