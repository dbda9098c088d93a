import ArgumentParser
import Checkout
import ConfigSyncClient
import Daemon
import Reconciler
import RecordModel
import Records
import Sidecar

extension SourceCommand {
  struct SetScope: AsyncParsableCommand {
    private struct Answer: Encodable {
      let source: String
      let only: [String]
      let access: String
      let prefix: String
      /// See `WiderConsumers`; nil if there are none.
      let widerConsumers: [String]?
    }

    static let configuration = CommandConfiguration(
      commandName: "set", abstract: "Change the keys that a source publishes.",
      discussion: """
        The source's reconciler stops until it is given the same settings. It then applies the live \
        commit again. Keys that the source no longer publishes stay in the store, for another source \
        to take over. '--only /' removes the filter.

        Exits with 1 during a rollout or an emergency hold, or if the new prefix overlaps that of \
        another source.

        Example:
          configsync source set acme --only /production/ --reason 'Staging gets its own source'
        """)
    @Argument(help: "The source's name in the store.") var name: String
    @OptionGroup var scope: ScopeOptions
    @Option(name: [.long, .customShort("m")], help: "The reason, recorded in the audit trail.")
    var reason: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      if scope.isEmpty { throw ValidationError("specify --only, --access or both") }
    }

    func run() async throws {
      let name: String = name
      let reason: String = reason
      let by: String = cluster.operatorName
      let only: KeyFilter? = try scope.filter()
      let ignoresAccess: Bool? = scope.access.map { $0 == .ignore }
      let (changed, answer, wider): (SourceScope, Answer, WiderConsumers?) =
        try await cluster.withClient { client in
          try await client.checkSource(name, or: "run 'configsync source list' to see all sources")
          let (scope, prefix): (SourceScope, ConfigPath) = try await SourceOperator(
            EtcdConfigTarget(client), clock: .system
          ).setScope(of: name, only: only, ignoresAccess: ignoresAccess, by: by, reason: reason)
          // The change is recorded, even if the user may not read the consumers' records.
          let consumers: [ConsumerRecord]? = try? await client.consumers(of: prefix.top.inside)
          let wider = WiderConsumers(
            among: consumers ?? [], of: name, only: scope.only, prefix: prefix)
          let answer = Answer(
            source: name, only: scope.only.stored ?? ["/"],
            access: scope.ignoresAccess ? "ignore" : "apply", prefix: prefix.inside,
            widerConsumers: wider?.instances)
          return (scope, answer, wider)
        }
      try form.show(answer) {
        print(
          "source \(printableLine(name)) changes with its next run, which needs \(printableLine(changed.flags))"
        )
        print("in the reconciler's config file, the same settings are 'only' and 'access'")
        if let wider { print("warning: " + printableLine(wider.note)) }
      }
    }
  }
}
