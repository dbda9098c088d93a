public import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Console
import Daemon
import Foundation
public import GitSource
import HostSystem
import Identity
import Logging
import Reconciler

extension ForgeKind: ExpressibleByArgument {}

struct RunCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Keep the store in step with a repository: the daemon.",
    discussion: """
      Looks for new commits at each --interval, when a webhook comes, and after a failure with \
      growing pauses. Restores keys of the source that other clients change. A file (--config) can \
      name several sources, and settings that their branches must not decide.

      Examples:
        configsync run --repo my-config --interval 5s
        configsync run --config /etc/configsync/run.yaml
      """)

  @Option(help: "A file that names the sources, instead of the flags of a single one.")
  var config: String?

  @OptionGroup(title: "Repository") var repository: SourceOptions
  @OptionGroup var cache: CacheOptions

  @Option(help: "The branch, tag or commit to follow. Default: the branch that is checked out.")
  var rev = environment("REV") ?? environment("BRANCH", "HEAD")

  /// Name of `--rev` in released versions.
  @Option(name: .customLong("branch"), help: .hidden)
  var formerRev: String?

  @Option(help: "The time between looks at the repository.")
  var interval = environment("INTERVAL", TimeSpan(.seconds(30)))

  @Option(
    help: """
      Only one of several daemons of a source works: the time until another takes over from a dead one. \
      0: all of them work.
      """)
  var leaseTtl = environment("LEASE_TTL", TimeSpan(.seconds(15)))

  @Option(
    help: "The time without progress after which a reconciler fails /livez and releases its lease.")
  var stallTimeout = environment("STALL_TIMEOUT", TimeSpan(Watchdog.defaultTimeout))

  @Option(help: "HOST:PORT of the metrics, at /metrics.")
  var listenMetrics = environment("LISTEN_METRICS", "")

  @Option(help: "A PEM file with the certificate of the listeners for webhooks and metrics.")
  var listenCertFile = environment("LISTEN_CERT_FILE", "")

  @Option(help: "A PEM file with the key of --listen-cert-file.")
  var listenKeyFile = environment("LISTEN_KEY_FILE", "")

  @OptionGroup(title: "Webhooks") var webhooks: WebhookOptions
  @OptionGroup(title: "Reports") var feedback: FeedbackOptions
  @OptionGroup var arguments: ReconcileArguments
  @OptionGroup(title: "Signatures") var trust: TrustOptions
  @OptionGroup(title: "Secrets") var secrets: SecretOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup(title: "Console") var console: ConsoleOptions
  @OptionGroup(title: "Logging") var logging: LoggingOptions

  func validate() throws {
    guard (0.1...86_400).contains(interval.seconds) else {
      throw ValidationError("--interval is from 100ms to 24h")
    }
    guard (0...3600).contains(leaseTtl.seconds) else {
      throw ValidationError("--lease-ttl is from 0s to 1h")
    }
    guard (1...86_400).contains(stallTimeout.seconds) else {
      throw ValidationError("--stall-timeout is from 1s to 24h")
    }
    if config != nil {
      guard secrets.isEmpty else {
        throw ValidationError(
          "with --config, each source of the file has its own 'secrets', and flags can't set them")
      }
      guard !arguments.requireSignatures, trust.signers.isEmpty, webhooks.isEmpty,
        arguments.name == nil, feedback.isEmpty, listenCertFile.isEmpty, listenKeyFile.isEmpty
      else {
        throw ValidationError(
          "with --config, the file sets names, signatures, webhooks, reports and TLS, and flags can't"
        )
      }
    }
  }

  func run() async throws {
    let logger = logging.makeLogger("configsync.run")
    DescriptorLimit.raise()
    let daemon = try daemon(logger)
    let (cluster, seconds) = (cluster, Int64(leaseTtl.seconds.rounded(.up)))
    try await runService(logger, console: consoleSettings()) { console in
      try await cluster.withClient { client in
        async let _: Void? = console?.show(EtcdStore(client, tls: cluster.tls))
        guard seconds > 0 else { return try await daemon.run(client, lease: nil) }
        let lease = EtcdSourceLease(client, seconds: seconds)
        try await lease.whileKept { try await daemon.run(client, lease: lease) }
      }
    }
  }

  private func consoleSettings() throws -> ConsoleSettings? {
    guard !console.listenConsole.isEmpty else { return nil }
    var file = try config.map(DaemonSettings.read) ?? single()
    if config == nil {
      (file.sources[0].name, file.sources[0].credentials) = (
        arguments.name ?? "", repository.credentials
      )
    }
    return try console.settings(tls: file.tls, in: repository.mirrorFolder) { file }
  }

  private func daemon(_ logger: Logger) throws -> ReconcilerDaemon {
    do {
      if let config {
        return try ReconcilerDaemon(
          DaemonSettings.read(config), opener: repository.opener, cache: cache.makeCache,
          metricsAddress: metricsAddress, stallTimeout: stallTimeout.duration, logger: logger)
      }
      let file = try single()
      let opened = try repository.open(
        branch: formerRev ?? rev, history: arguments.history, trusting: trust.signers)
      let followed = FollowedSource(
        name: file.sources[0].name, cache: try cache.makeCache(), options: arguments.options(),
        secrets: try secrets.settings(), interval: interval.duration,
        stallTimeout: stallTimeout.duration, logger: logger
      ) { opened }
      return try ReconcilerDaemon(file, [followed], metricsAddress: metricsAddress, logger: logger)
    } catch let failure as CommandFailure {
      throw failure
    } catch {
      throw CommandFailure(.unknown, "\(error)")
    }
  }

  private var metricsAddress: String? { listenMetrics.isEmpty ? nil : listenMetrics }

  /// Returns the settings of a single source, from the flags.
  private func single() throws -> DaemonFile {
    var file = DaemonFile()
    var source = DaemonFile.Source(name: arguments.name ?? "default", url: repository.repo)
    source.branch = formerRev ?? rev
    source.interval = interval.duration
    file.sources = [source]
    file.statuses = try feedback.destinations(of: source)
    file.signers = trust.signers
    webhooks.add(to: &file, source: source.name)
    (file.tls.certificateFile, file.tls.keyFile) = (listenCertFile, listenKeyFile)
    return file
  }
}
