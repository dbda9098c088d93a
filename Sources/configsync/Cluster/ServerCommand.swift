import ArgumentParser
import Console
import Daemon
import Foundation
import Identity
import KeyServices
import Logging
import MemberConsole
import OpenID
import Server
import ServerSettings

struct ServerCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "server", abstract: "Run one member of the cluster.",
    discussion: """
      The flags have the names of etcd's flags. Other flags of etcd, its --config-file and its \
      variables such as ETCD_NAME work, too: the log names those without an effect, and the server \
      refuses to start with those that it does not support.

      Examples:
        configsync server --name a --data-dir a.data
        configsync server --name a --repo https://git.example.com/config.git
      """)

  @Option(help: "The member's name, as in --initial-cluster.")
  var name = environment("NAME", "default")

  @Option(help: "The folder for the member's log and state. Default: NAME.configsync.")
  var dataDir = environment("DATA_DIR", "")

  @Option(help: "URLs to listen on for clients: http(s)://HOST:PORT, or unix://FILE.")
  var listenClientUrls = environment("LISTEN_CLIENT_URLS", "http://localhost:2379")

  @Option(help: "URLs at which clients reach this member. Default: --listen-client-urls.")
  var advertiseClientUrls = environment("ADVERTISE_CLIENT_URLS", "")

  @Option(help: "More URLs to listen on for health checks and metrics.")
  var listenMetricsUrls = environment("LISTEN_METRICS_URLS", "")

  @Option(help: "URLs to listen on for other members.")
  var listenPeerUrls = environment("LISTEN_PEER_URLS", "http://localhost:2380")

  @Option(help: "URLs at which other members reach this one. Default: --listen-peer-urls.")
  var initialAdvertisePeerUrls = environment("INITIAL_ADVERTISE_PEER_URLS", "")

  @Option(help: "NAME=URL of every member, comma-separated. Default: this member alone.")
  var initialCluster = environment("INITIAL_CLUSTER", "")

  @Option(help: "A text that tells clusters with the same URLs apart.")
  var initialClusterToken = environment("INITIAL_CLUSTER_TOKEN", "etcd-cluster")

  @Option(help: "'new', or 'existing' for a member that was added to a running cluster.")
  var initialClusterState = environment("INITIAL_CLUSTER_STATE", "new")

  @Option(
    help: """
      The members of --initial-cluster that must be running to bootstrap a new cluster: 'quorum' or \
      'all'. With 'all', members that lose their disks at the same time can't bootstrap an empty cluster.
      """)
  var bootstrapRequires: String = environment("BOOTSTRAP_REQUIRES", "quorum")

  @Flag(
    help: """
      Begin a new cluster with this member and its data, after the majority is lost for good. The other \
      members must never start again.
      """)
  var forceNewCluster = false

  @Option(help: "The number of applied entries after which the log is compacted.")
  var snapshotCount: UInt64 = environment("SNAPSHOT_COUNT", 10_000)

  @Option(help: "The size of the database in bytes above which writes are refused. 0: 2 GiB.")
  var quotaBackendBytes: Int64 = environment("QUOTA_BACKEND_BYTES", 0)

  @Option(help: "'simple', or 'jwt,sign-method=ES256,priv-key=FILE,ttl=5m'.")
  var authToken = environment("AUTH_TOKEN", "simple")

  @Option(help: "The time in seconds after which an unused simple token ends.")
  var authTokenTtl = environment("AUTH_TOKEN_TTL", 300)

  @Option(help: "The cost of checking a password: the binary logarithm of bcrypt's rounds.")
  var bcryptCost = environment("BCRYPT_COST", 10)

  @Option(
    help: """
      The time between two progress notifications of a watch that asks for them: like 10m, or a number \
      of seconds.
      """)
  var watchProgressNotifyInterval = environment("WATCH_PROGRESS_NOTIFY_INTERVAL", "600")

  @Option(help: "The unit of --auto-compaction-retention: 'periodic' or 'revision'.")
  var autoCompactionMode = environment("AUTO_COMPACTION_MODE", "periodic")

  @Option(
    help: "The history to keep: a time like 1h30m, a number of hours, or of revisions. 0: all.")
  var autoCompactionRetention = environment("AUTO_COMPACTION_RETENTION", "0")

  @Option(help: "The time between two comparisons of the members' states, like 1h. 0: never.")
  var corruptCheckTime = environment("CORRUPT_CHECK_TIME", "1h")

  @Option(help: "The limit of operations in one level of a transaction.")
  var maxTxnOps = environment("MAX_TXN_OPS", 100_000)

  @Option(help: "The limit of a request, in bytes.")
  var maxRequestBytes = environment("MAX_REQUEST_BYTES", 64 << 20)

  @Option(
    help: """
      A file for administrative and refused requests, or 'none'. Default: audit.jsonl in --data-dir.
      """)
  var auditLog = environment("AUDIT_LOG", "")

  @Option(help: "A file that names the master keys for secrets, and further prefixes to encrypt.")
  var encryptionConfig = environment("ENCRYPTION_CONFIG", "")

  @Option(help: "The time between two heartbeats. A plain number counts milliseconds.")
  var heartbeatInterval = environment("HEARTBEAT_INTERVAL", ShortTimeSpan(milliseconds: 100))

  @Option(
    help: """
      The time without a leader after which a member starts an election. A plain number counts \
      milliseconds.
      """)
  var electionTimeout = environment("ELECTION_TIMEOUT", ShortTimeSpan(milliseconds: 1000))

  @OptionGroup(title: "Limits of each user, at this member") var limits: UserLimitOptions
  @OptionGroup(title: "Single sign-on (OpenID Connect)") var issuer: IssuerOptions
  @OptionGroup(title: "TLS") var tls: ServerTLSOptions
  @OptionGroup(title: "Reconciling") var source: MemberSourceOptions
  @OptionGroup(title: "Console") var console: ConsoleOptions
  @OptionGroup(title: "Logging") var logging: LoggingOptions

  private func options() throws -> ServerOptions {
    var options = ServerOptions()
    options.name = name
    options.dataDirectory = dataDir.isEmpty ? "\(name).configsync" : dataDir
    options.listenClientURLs = listenClientUrls.commaSeparated
    options.listenMetricsURLs = listenMetricsUrls.commaSeparated
    options.advertiseClientURLs = advertiseClientUrls.commaSeparated
    options.listenPeerURLs = listenPeerUrls.commaSeparated
    options.initialAdvertisePeerURLs = initialAdvertisePeerUrls.commaSeparated
    options.initialCluster = initialCluster
    options.initialClusterToken = initialClusterToken
    guard let state = InitialClusterState(rawValue: initialClusterState) else {
      throw ValidationError("--initial-cluster-state is 'new' or 'existing'")
    }
    options.initialClusterState = state
    options.forceNewCluster = forceNewCluster
    options.bootstrapRequires = bootstrapRequires
    options.snapshotCount = snapshotCount
    options.quotaBackendBytes = quotaBackendBytes
    options.watchProgressInterval = watchProgressNotifyInterval
    options.corruptCheckTime = corruptCheckTime
    options.maxTxnOps = maxTxnOps
    options.maxRequestBytes = maxRequestBytes
    options.autoCompactionMode = autoCompactionMode
    options.autoCompactionRetention = autoCompactionRetention
    options.authToken = authToken
    options.authTokenTTL = authTokenTtl
    options.bcryptCost = bcryptCost
    options.heartbeatMilliseconds = heartbeatInterval.milliseconds
    options.electionMilliseconds = electionTimeout.milliseconds
    options.clientTLS = try tls.clients()
    options.peerTLS = try tls.members()
    options.auditLog = auditLog
    if !encryptionConfig.isEmpty {
      options.encryption = { [encryptionConfig] in try EncryptionFileReader.read(encryptionConfig) }
      // A wrong file ends the command before the data directory is touched.
      _ = try options.encryption()
    }
    options.issuers = try issuer.settings()
    options.maxUserConnections = limits.maxUserConnections
    options.maxUserWatches = limits.maxUserWatches
    options.maxUserLeases = limits.maxUserLeases
    options.maxUserRequestBytes = limits.maxUserRequestBytes
    (options.makesClientCertificate, options.makesPeerCertificate) = (tls.autoTls, tls.peerAutoTls)
    options.usesCommonNames = tls.clientCertUser == .cn
    return options
  }

  func run() async throws {
    let options = try options()
    let logger = logging.makeLogger("configsync.\(name)")
    for notice in EtcdNotices.all { logger.notice("\(notice)") }
    for file in options.issuers.compactMap(\.clientSecretFile) {
      // Otherwise the first user who signs in would find the mistake.
      do { _ = try PrivateFile.read(file) } catch { logger.warning("sign-in will fail: \(error)") }
    }
    let reconciler = source.reconciler(in: options.dataDirectory, logger: logger)
    // Take only the host from the URL: for port 0 the system chooses the port when the server
    // starts.
    let host = options.listenClientURLs.first.map { url in
      url.lastIndex(of: ":").map { String(url[..<$0]) } ?? url
    }
    // The port is this process's own, so its certificate need not be checked.
    let own = options.clientTLS.trustingAnyone
    let (ports, started) = AsyncStream.makeStream(of: [Int].self)
    let health: HealthMetrics = HealthMetrics()
    let ignoreData: @Sendable () -> Void = PrivateData.ignoring(
      directory: options.dataDirectory, entries: PrivateData.memberEntries
    ) { logger.warning("\($0)") }
    // A start that fails may have written data, too.
    defer { ignoreData() }
    let server = ConfigSyncServer(
      options, logger: logger, failStop: { stop($0, logger: logger) },
      started: { ports in
        ignoreData()
        started.yield(ports)
      }, ready: { tellServiceManager("READY=1", logger: logger) },
      moreMetrics: { await MemberStore($0).healthMetrics(health) + (reconciler?.metricsText ?? "") }
    )
    var shown = try console.settings(
      tls: options.clientTLS, in: options.dataDirectory, sources: source.sources)
    shown?.issuers = options.issuers
    try await runService(logger, console: shown) { console in
      try await withThrowingTaskGroup(of: Void.self) { group in
        if let reconciler {
          group.addTask {
            for await port in ports.compactMap(\.first) {
              await reconciler.run(beside: "\(host ?? "http://127.0.0.1"):\(port)", tls: own)
            }
          }
        }
        try await server.run { await console?.show(MemberStore($0, tls: own)) }
        group.cancelAll()
      }
    }
  }
}

/// Ends the process because its disk has failed: the member can't promise anything to the cluster.
func stop(_ error: any Error, logger: Logger) {
  logger.critical("the member stops: its disk failed", metadata: ["error": "\(error)"])
  exit(2)
}
