import ArgumentParser
import Checkout
import ConfigSyncClient
import Daemon
import Reconciler

extension SourceCommand {
  struct Retire: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "retire", abstract: "Mark a source as no longer needing a reconciler.",
      discussion: """
        A source whose reconciler has stopped is unhealthy until one runs again or the source is \
        retired. Its keys are kept, and 'apply' still works. Starting a reconciler reactivates the \
        source.

        Exits with 1 if the source has an active reconciler.

        Example:
          configsync source retire acme --reason 'CI applies it from now on'
        """)
    @Argument(help: "The source's name in the store.") var name: String
    @Option(name: [.long, .customShort("m")], help: "The reason, recorded in the audit trail.")
    var reason: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let name: String = name
      let reason: String = reason
      let by: String = cluster.operatorName
      try await cluster.withClient { client in
        try await client.checkSource(name, or: "run 'configsync source list' to see all sources")
        try await SourceOperator(EtcdConfigTarget(client), clock: .system)
          .retireReconciler(of: name, by: by, reason: reason)
      }
      try form.show(["source": name, "by": by]) {
        print("source \(printableLine(name)) no longer needs a reconciler")
      }
    }
  }
}
