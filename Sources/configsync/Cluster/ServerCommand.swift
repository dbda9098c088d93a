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
    commandName: "server", abstract: "Run a cluster member.",
    discussion: """
      Flag names match etcd's. Other etcd flags, etcd's --config-file and environment variables \
      such as ETCD_NAME are also accepted. Settings that have no effect are logged, and \
      unsupported settings prevent the server from starting.

      Examples:
        configsync server --name a --data-dir a.data
        configsync server --name a --repo https://git.example.com/config.git
      """)

  @Option(help: "The member's name, as listed in --initial-cluster.")
  var name = environment("NAME", "default")

  @Option(help: "The directory for the member's log and state. Default: NAME.configsync.")
  var dataDir = environment("DATA_DIR", "")

  @Option(help: "URLs to listen on for client traffic: http(s)://HOST:PORT or unix://FILE.")
  var listenClientUrls = environment("LISTEN_CLIENT_URLS", "http://localhost:2379")

  @Option(help: "Client URLs to advertise. Default: --listen-client-urls.")
  var advertiseClientUrls = environment("ADVERTISE_CLIENT_URLS", "")

  @Option(help: "Additional URLs to listen on for health checks and metrics.")
  var listenMetricsUrls = environment("LISTEN_METRICS_URLS", "")

  @Option(help: "URLs to listen on for peer traffic.")
  var listenPeerUrls = environment("LISTEN_PEER_URLS", "http://localhost:2380")

  @Option(help: "Peer URLs to advertise to the other members. Default: --listen-peer-urls.")
  var initialAdvertisePeerUrls = environment("INITIAL_ADVERTISE_PEER_URLS", "")

  @Option(help: "NAME=URL for each member, comma-separated. Default: only this member.")
  var initialCluster = environment("INITIAL_CLUSTER", "")

  @Option(help: "A string that distinguishes clusters with the same URLs.")
  var initialClusterToken = environment("INITIAL_CLUSTER_TOKEN", "etcd-cluster")

  @Option(help: "'new' to bootstrap a cluster, or 'existing' to join one after 'member add'.")
  var initialClusterState = environment("INITIAL_CLUSTER_STATE", "new")

  @Option(
    help: """
      The members of --initial-cluster that must be running to bootstrap a new cluster: 'quorum' or \
      'all'. With 'all', members that lose their disks at the same time can't bootstrap an empty cluster.
      """)
  var bootstrapRequires: String = environment("BOOTSTRAP_REQUIRES", "quorum")

  @Option(
    help:
      "While authentication is disabled, admit only the client certificate of this user. Required, with TLS, to listen beyond loopback."
  )
  var initialAdmin: String = environment("INITIAL_ADMIN", "")

  @OptionGroup var insecure: InsecureFlag

  @Flag(
    help: """
      With an empty data directory, join the running cluster of --initial-cluster, replacing this \
      member's previous ID if it has one. Needs the root role, through CONFIGSYNC_ENDPOINTS and the \
      other client environment variables. Implies --bootstrap-requires all.
      """)
  var autoJoin: Bool = false

  @Flag(
    help: """
      Force a new single-member cluster from this member's data, after quorum is permanently lost. \
      Never restart the other members.
      """)
  var forceNewCluster = false

  @Option(help: "The number of applied entries that triggers log compaction.")
  var snapshotCount: UInt64 = environment("SNAPSHOT_COUNT", 10_000)

  @Option(help: "The database size in bytes above which writes are rejected. 0: 2 GiB.")
  var quotaBackendBytes: Int64 = environment("QUOTA_BACKEND_BYTES", 0)

  @Option(
    help: """
      The maximum number of open client connections. The open file limit minus 256 also applies.
      """)
  var maxClientConnections: Int = environment("MAX_CLIENT_CONNECTIONS", 10_000)

  @Option(help: "The token type: 'simple' or 'jwt,sign-method=ES256,priv-key=FILE,ttl=5m'.")
  var authToken = environment("AUTH_TOKEN", "simple")

  @Option(help: "The time in seconds after which an unused simple token expires.")
  var authTokenTtl = environment("AUTH_TOKEN_TTL", 300)

  @Option(help: "The bcrypt cost factor for password hashing (log2 of the number of rounds).")
  var bcryptCost = environment("BCRYPT_COST", 10)

  @Option(
    help: """
      The interval between progress notifications for watches that request them: a duration such \
      as 10m, or a number of seconds.
      """)
  var watchProgressNotifyInterval = environment("WATCH_PROGRESS_NOTIFY_INTERVAL", "600")

  @Option(help: "How to interpret --auto-compaction-retention: 'periodic' or 'revision'.")
  var autoCompactionMode = environment("AUTO_COMPACTION_MODE", "periodic")

  @Option(
    help: """
      How much history to keep: a duration such as 1h30m, or a number of hours or revisions. 0: \
      keep all.
      """)
  var autoCompactionRetention = environment("AUTO_COMPACTION_RETENTION", "0")

  @Option(
    help: """
      The interval between corruption checks, which compare the members' data, such as 1h. 0: \
      disabled.
      """)
  var corruptCheckTime = environment("CORRUPT_CHECK_TIME", "1h")

  @Option(help: "The maximum number of operations per nesting level of a transaction.")
  var maxTxnOps = environment("MAX_TXN_OPS", 100_000)

  @Option(help: "The maximum request size, in bytes.")
  var maxRequestBytes = environment("MAX_REQUEST_BYTES", 64 << 20)

  @Option(
    help: """
      The log file for administrative and denied requests, or 'none'. Default: audit.jsonl in \
      --data-dir.
      """)
  var auditLog = environment("AUDIT_LOG", "")

  @Option(
    help: "A config file that lists the master keys for secrets and additional prefixes to encrypt."
  )
  var encryptionConfig = environment("ENCRYPTION_CONFIG", "")

  @Option(help: "The heartbeat interval. A number without a unit is in milliseconds.")
  var heartbeatInterval = environment("HEARTBEAT_INTERVAL", ShortTimeSpan(milliseconds: 100))

  @Option(
    help: """
      How long a member waits without a leader before it starts an election. A number without a \
      unit is in milliseconds.
      """)
  var electionTimeout = environment("ELECTION_TIMEOUT", ShortTimeSpan(milliseconds: 1000))

  @OptionGroup(title: "Per-user limits on this member") var limits: UserLimitOptions
  @OptionGroup(title: "Single sign-on (OpenID Connect)") var issuer: IssuerOptions
  @OptionGroup(title: "TLS") var tls: ServerTLSOptions
  @OptionGroup(title: "Web pages") var pages: PageOptions
  @OptionGroup(title: "Reconciler") var source: MemberSourceOptions
  @OptionGroup(title: "Console") var console: ConsoleOptions
  @OptionGroup(title: "Logging") var logging: LoggingOptions

  func options() throws -> ServerOptions {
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
      throw ValidationError("--initial-cluster-state must be 'new' or 'existing'")
    }
    options.initialClusterState = state
    options.forceNewCluster = forceNewCluster
    options.bootstrapRequires = bootstrapRequires
    options.initialAdmin = initialAdmin
    options.isInsecure = insecure.isSet
    options.hasSecureConsole = console.listenConsole.hasPrefix("https://")
    if autoJoin { options.autoJoin = try JoinRequest.sender() }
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
    guard !tls.optionalCertificate.isSet || !options.issuers.isEmpty else {
      throw ValidationError("--client-cert-optional needs --oidc-issuer-url or --oidc-config")
    }
    options.maxClientConnections = maxClientConnections
    options.maxUserConnections = limits.maxUserConnections
    options.maxUserWatches = limits.maxUserWatches
    options.maxUserLeases = limits.maxUserLeases
    options.maxUserRequestBytes = limits.maxUserRequestBytes
    (options.makesClientCertificate, options.makesPeerCertificate) = (tls.autoTls, tls.peerAutoTls)
    options.usesCommonNames = tls.clientCertUser == .cn
    return options
  }

  func run() async throws {
    var options = try options()
    let logger = logging.makeLogger("configsync.\(name)")
    options.pages = pages.policy(consoleURL: console.consoleUrl, logger: logger)
    // The console would otherwise listen before the member has refused to start.
    try options.checkExposure()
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
      moreMetrics: {
        await MemberStore($0).healthMetrics(health) + (reconciler?.metricsText ?? "")
      }, sourcePrefixes: { try await MemberStore($0).sourcePrefixes(from: health) },
      peers: { await MemberStore($0, tls: own).peerStatuses() }
    )
    var shown = try console.settings(
      tls: options.clientTLS, in: options.dataDirectory, sources: source.sources)
    shown?.issuers = options.issuers
    shown?.memberPages = options.pages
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
  logger.critical("stopping the member because of a disk failure", metadata: ["error": "\(error)"])
  exit(2)
}
