import ArgumentParser
import ConfigSyncClient
import Daemon
import KubernetesSink
import Logging

struct SinkCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = .init(
    commandName: "sink",
    abstract: "Keep ConfigMaps and Secrets in sync with keys, and restart workloads.",
    discussion: """
      Each sink of the config file is a consumer in 'status' and 'wait'. If new data makes a \
      healthy workload fail, the sink rejects it. With 'fallback: true', its objects also get their \
      previous data back. Runs until interrupted.

      Example:
        configsync sink --config sinks.yaml
      """)

  @Option(help: "The config file that lists the sinks.") var config: String
  @Option(
    help: """
      How often to retry after an error, and to poll if the sink can't watch. With many sinks, \
      it is lengthened to spare the API server.
      """)
  var repairInterval: TimeSpan = .init(.seconds(30))
  @Option(
    name: .customLong("record-ttl"),
    help: "How long the records of a crashed process stay in the store.")
  var recordTTL: TimeSpan = .init(.seconds(30))
  @Option(help: "The HOST:PORT to serve /metrics and /livez on.")
  var listenMetrics: String = environment("LISTEN_METRICS", "")
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var logging: LoggingOptions

  mutating func validate() throws {
    // A service must not move to another cluster because a person has run `context use`.
    cluster.defaultContext = .disabled
    try ConsumerOptions.check(recordTTL: recordTTL)
    guard (1...600).contains(repairInterval.seconds) else {
      throw ValidationError("--repair-interval must be between 1s and 10m")
    }
  }

  func run() async throws {
    let logger: Logger = logging.makeLogger("sink")
    let file: SinkFile = try readConfigFile(at: config, with: SinkFileReader.read)
    var settings = ConsumerSettings.ofCommand(
      endpoints: cluster.endpoints.commaSeparated, prefix: "")
    settings.credentials = try cluster.credentials()
    settings.tls = cluster.tls
    settings.recordLifetime = recordTTL.duration
    settings.logger = logger
    try await runService(logger) { [settings] in
      try await settings.withClient(nil) { client in
        let service = try SinkService(
          file, client: client, settings: settings, repairInterval: repairInterval.duration)
        let listener: SmallHTTPServer? =
          listenMetrics.isEmpty
          ? nil : try await SmallHTTPServer(on: listenMetrics) { service.metricsText }
        try await service.run()
        try await listener?.shutDown()
      }
    }
  }
}
