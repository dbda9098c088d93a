public import ArgumentParser
import Checkout
import ConfigSyncClient
import Console
import Daemon
import Foundation
import GRPCServer
public import GitSource
import HostSystem
import Identity
import Logging
import Reconciler
import RecordModel

extension ForgeKind: ExpressibleByArgument {}

struct RunCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run the reconciler to keep the store in sync with a repository.",
    discussion: """
      Polls for new commits every --interval and when a webhook arrives, and retries failures with \
      backoff. Corrects drift when other clients change the source's keys. A config file \
      (--config) can define multiple sources, and settings that their branches can't override.

      Examples:
        configsync run --repo my-config --interval 5s
        configsync run --config /etc/configsync/run.yaml
      """)

  @Option(help: "A config file that defines the sources, instead of the single-source flags.")
  var config: String?

  @OptionGroup(title: "Repository") var repository: SourceOptions
  @OptionGroup var cache: CacheOptions

  @Option(
    help:
      "The branch, tag or commit to follow. HEAD is the branch that is checked out at the start.")
  var rev = environment("REV", "HEAD")

  @Option(help: "How often to poll the repository.")
  var interval = environment("INTERVAL", TimeSpan(.seconds(30)))

  @Option(
    help: """
      Only one reconciler per source is active; a standby takes over this long after it fails. 0: \
      all are active.
      """)
  var leaseTtl = environment("LEASE_TTL", TimeSpan(.seconds(15)))

  @Option(
    help:
      "How long a reconciler can make no progress before it fails /livez and releases its lease.")
  var stallTimeout = environment("STALL_TIMEOUT", TimeSpan(Watchdog.defaultTimeout))

  @Option(help: "The HOST:PORT to serve /metrics on.")
  var listenMetrics = environment("LISTEN_METRICS", "")

  @Option(help: "A PEM file with the certificate for the webhook and metrics listeners.")
  var listenCertFile = environment("LISTEN_CERT_FILE", "")

  @Option(help: "A PEM file with the private key for --listen-cert-file.")
  var listenKeyFile = environment("LISTEN_KEY_FILE", "")

  @OptionGroup(title: "Webhooks") var webhooks: WebhookOptions
  @OptionGroup(title: "Notifications") var feedback: FeedbackOptions
  @OptionGroup var arguments: ReconcileArguments
  @OptionGroup(title: "Signatures") var trust: TrustOptions
  @OptionGroup(title: "Secrets") var secrets: SecretOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup(title: "Console") var console: ConsoleOptions
  @OptionGroup(title: "Logging") var logging: LoggingOptions

  mutating func validate() throws {
    // A service must not move to another cluster because a person has run `context use`.
    cluster.defaultContext = .disabled
    if config == nil, !namesBranch {
      try refuseEnvironment("BRANCH", instead: "set CONFIGSYNC_REV, or pass --rev")
    }
    guard (0.1...86_400).contains(interval.seconds) else {
      throw ValidationError("--interval must be between 100ms and 24h")
    }
    guard (0...3600).contains(leaseTtl.seconds) else {
      throw ValidationError("--lease-ttl must be between 0s and 1h")
    }
    guard (1...86_400).contains(stallTimeout.seconds) else {
      throw ValidationError("--stall-timeout must be between 1s and 24h")
    }
    for address in [metricsAddress, webhooks.listenWebhooks].compactMap(\.self) {
      _ = try ListenAddress(text: address, isSecure: false)
    }
    if config != nil {
      guard arguments.rollout.isEmpty else {
        throw ValidationError(
          "rollout flags can't be used with --config; set them for each source in the config file")
      }
      guard repository.path.isRoot else {
        throw ValidationError(
          "--path can't be used with --config; set 'path' for each source in the config file")
      }
      guard arguments.scope.isEmpty else {
        throw ValidationError(
          "--only and --access can't be used with --config; set them for each source in the config file"
        )
      }
      guard secrets.isEmpty else {
        throw ValidationError(
          "secret flags can't be used with --config; set 'secrets' for each source in the "
            + "config file")
      }
      guard !arguments.requireSignatures, trust.signers.isEmpty, webhooks.isEmpty,
        arguments.source == nil, feedback.isEmpty, listenCertFile.isEmpty, listenKeyFile.isEmpty
      else {
        throw ValidationError(
          "flags for source names, signatures, webhooks, notifications and TLS can't be used "
            + "with --config; set them in the config file"
        )
      }
    }
  }

  func run() async throws {
    let logger = logging.makeLogger("configsync.run")
    DescriptorLimit.raise()
    let daemon = try daemon(logger)
    if Confirmation.canAsk { try await confirmBranch() }
    async let _: Void? = Confirmation.canAsk ? nil : try? confirmBranch()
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

  /// A reconciler must start although the cluster is down, so only the person's refusal is an error.
  private func confirmBranch() async throws {
    guard namesBranch, let name: String = arguments.source,
      let local = try? GitRepository(repository.repo)
    else {
      return
    }
    let source = GitConfigSource(local, branch: rev)
    let refusal: CommandFailure? = try? await cluster.withClient { [cluster] client in
      do {
        try await cluster.confirmBranch(of: source, named: name, in: client)
        return nil
      } catch { return error as? CommandFailure }
    }
    if let refusal { throw refusal }
  }

  private func consoleSettings() throws -> ConsoleSettings? {
    guard !console.listenConsole.isEmpty else { return nil }
    var file = try config.map(DaemonSettings.read) ?? single()
    if config == nil { file.sources[0].name = arguments.source ?? "" }
    return try console.settings(tls: file.tls, in: repository.mirrorFolder) { file }
  }

  private func daemon(_ logger: Logger) throws -> ReconcilerDaemon {
    do {
      if let config {
        return try ReconcilerDaemon(
          DaemonSettings.read(config), opener: repository.opener,
          cache: { try cache.makeCache(in: $0) },
          metricsAddress: metricsAddress, stallTimeout: stallTimeout.duration, logger: logger)
      }
      let file = try single()
      let opened = try repository.open(
        branch: rev, for: arguments, trusting: trust.signers)
      var options: ReconcileOptions = try arguments.options()
      options.keepsBranch = !namesBranch
      var followed = FollowedSource(
        name: file.sources[0].name, cache: try cache.makeCache(), options: options,
        secrets: try secrets.settings(), interval: interval.duration,
        stallTimeout: stallTimeout.duration, logger: logger
      ) { opened }
      followed.rollout = try arguments.rollout.options(of: arguments.source)
      return try ReconcilerDaemon(
        file, [followed], mirrorFolder: repository.mirrorFolder, metricsAddress: metricsAddress,
        logger: logger)
    } catch let failure as CommandFailure {
      throw failure
    } catch {
      throw CommandFailure(.unknown, "\(error)")
    }
  }

  private var namesBranch: Bool { rev != "HEAD" }

  private var metricsAddress: String? { listenMetrics.isEmpty ? nil : listenMetrics }

  /// Returns the settings of a single source, from the flags.
  private func single() throws -> DaemonFile {
    var file = DaemonFile()
    var source = DaemonFile.Source(name: arguments.source ?? "default", url: repository.repo)
    source.branch = rev
    source.directory = repository.path
    source.scope = try arguments.scope.scope() ?? .whole
    source.interval = interval.duration
    source.credentials = repository.credentials
    source.requiresSignatures = arguments.requireSignatures
    file.sources = [source]
    file.statuses = try feedback.destinations(of: source)
    file.signers = trust.signers
    webhooks.add(to: &file, source: source.name)
    (file.tls.certificateFile, file.tls.keyFile) = (listenCertFile, listenKeyFile)
    return file
  }
}
