import ArgumentParser
import ChartJobs
import ConfigSyncClient
import KubernetesSink

/// The Jobs of the Helm chart. Only the chart of the same version calls them, so the help doesn't list them.
struct ChartCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = .init(
    commandName: "chart-job", abstract: "Run a Job of the Helm chart.", shouldDisplay: false,
    subcommands: [Secrets.self, Permissions.self, EndBootstrap.self])

  struct Secrets: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
      commandName: "secrets",
      abstract: "Create a release's missing Secrets, and renew its certificates.")

    @Option(help: "The name of the StatefulSet.") var statefulSet: String
    @Option(help: "The release's namespace.") var namespace: String
    @Option(help: "The Kubernetes cluster's DNS domain.") var clusterDomain: String
    @Option(help: "A part that needs Secrets. Repeatable.") var part: [ChartRelease.Part] = []
    @Option(help: "A further name for the servers' certificates. Repeatable.")
    var externalHost: [String] = []
    @Option(help: "When the Job runs.") var order: ChartRelease.Order = .beforeMembers
    @Flag(help: "The members get no master key.") var withoutMasterKey: Bool = false

    func run() async throws {
      var release = ChartRelease(
        name: statefulSet, namespace: namespace, clusterDomain: clusterDomain, parts: Set(part))
      release.externalHosts = externalHost
      release.order = order
      release.hasMasterKey = !withoutMasterKey
      do {
        try await SecretsJob(for: release).run { print(printableLine($0)) }
      } catch {
        throw CommandFailure(.no, printableLine("\(error)"))
      }
    }
  }

  struct EndBootstrap: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
      commandName: "end-bootstrap",
      abstract: "Delete the ConfigMap that lets a release's members bootstrap a cluster.")

    @Option(help: "The name of the ConfigMap.") var configMap: String
    @Option(help: "The release's namespace.") var namespace: String

    func run() async throws {
      do {
        try await EndBootstrapJob(configMap: configMap, namespace: namespace).run()
      } catch {
        throw CommandFailure(.no, printableLine("\(error)"))
      }
      print("the members can no longer bootstrap a cluster")
    }
  }

  struct Permissions: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
      commandName: "permissions",
      abstract: "Wait for the members, grant a release's roles, and enable permissions.")
    private static let pause: Duration = .seconds(2)

    @Option(help: "A source's name. Repeatable, as are the next three flags.") var source:
      [String] = []
    @Option(help: "A user or group:NAME with full access.") var admin: [String] = []
    @Option(help: "A user or group:NAME with the operator role and the emergency role.")
    var onCall: [String] = []
    @Option(help: "A prefix that the relays replicate.") var relayPrefix: [String] = []
    @Option(help: "The sink's config file.") var sinks: String?
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let job: PermissionsJob = try job()
      var shown: String?
      // A restore waits for an operator, so there is no deadline. The release has only one such Job.
      while true {
        do {
          return try await cluster.withClient { client in
            try await job.run(with: client) { printError(printableLine($0)) }
          }
        } catch let failure as CommandFailure where failure.kind == .unknown {
          if exchange(&shown, with: failure.description) != failure.description {
            printError("waiting for the members: " + failure.description)
          }
          try await Task.sleep(for: Self.pause)
        }
      }
    }

    private func job() throws -> PermissionsJob {
      var job = PermissionsJob()
      job.sources = source
      job.administrators = admin.map(AuthCommand.Init.user)
      job.onCall = onCall.map(AuthCommand.Init.user)
      job.relayPrefixes = relayPrefix
      if let sinks {
        let file: SinkFile = try readConfigFile(at: sinks, with: SinkFileReader.read)
        job.sinkPrefixes = file.prefixes
        job.sinkReadsAuditTrail = file.readsAuditTrail
      }
      return job
    }
  }
}

extension ChartRelease.Part: ExpressibleByArgument {}
extension ChartRelease.Order: ExpressibleByArgument {}
