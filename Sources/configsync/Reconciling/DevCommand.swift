import ArgumentParser
import Checkout
import Compiler
import ConfigSyncClient
import Console
import Daemon
import Encryption
import Foundation
import GRPCServer
import GitSource
import HostSystem
import KeyServices
import Logging
import MemberConsole
import Reconciler
import Relay
import Server

struct DevCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dev", abstract: "Run a local cluster, reconciler and console for development.",
    discussion: """
      Serves the commit that is checked out, through switches and amends. It ignores freezes, and \
      stages a commit only if a running instance would get it. Secrets that no key opens are \
      omitted; pass --secret-key FILE to serve them. To try uncommitted files, use \
      'configsync exec --repo . --prefix PREFIX -- PROGRAM'.

      The console listens on the first port after the members' ports: http://127.0.0.1:2385/ by \
      default. The client libraries connect to the client port plus 20: \
      CONFIGSYNC_RELAYS=http://127.0.0.1:2399. If either port is taken, the log names another.

      Example (run 'configsync watch --prefix /' in another terminal):
        configsync dev --repo my-config
      """)

  @OptionGroup var repository: RepositoryOptions

  @Option(help: "Follow this branch instead of the commit that is checked out.")
  var branch: String?

  @Option(help: "The number of members: 1, 3 or 5.")
  var members = environment("MEMBERS", 3)

  @Option(help: "The directory for the members' data.")
  var dataDir = environment("DATA_DIR", "configsync.dev")

  @Option(help: "The first member's client port. The other members use the ports after it.")
  var port = environmentPort("PORT", 2379)

  @Option(
    help: """
      The address to listen on for clients: 127.0.0.1, or 0.0.0.0 in a container. Anyone who can \
      reach it has full access.
      """)
  var listenHost = environment("LISTEN_HOST", "127.0.0.1")

  @Option(
    help:
      "The URL at which to serve the libraries and GET /config/v1/PREFIX, as a relay does. Default: --port plus 20."
  )
  var listenHttp: String = environment("LISTEN_HTTP", "")

  @Option(help: "How often to poll the repository.")
  var interval = environment("INTERVAL", TimeSpan(.seconds(1)))

  @OptionGroup var arguments: ReconcileArguments
  @OptionGroup var trust: TrustOptions
  @OptionGroup var secrets: SecretOptions
  @OptionGroup var console: ConsoleOptions
  @OptionGroup var pages: PageOptions
  @OptionGroup var logging: LoggingOptions

  func validate() throws {
    guard [1, 3, 5].contains(members) else { throw ValidationError("--members must be 1, 3 or 5") }
    guard (1...65_000).contains(port) else { throw ValidationError("--port must be at most 65000") }
    guard interval.seconds > 0 else { throw ValidationError("--interval must be greater than 0") }
  }

  func run() async throws {
    let logger = logging.makeLogger("configsync.dev")
    let followed = GitConfigSource(
      try repository.open(), branch: branch ?? "HEAD", trusting: trust.signers)
    let source: GitConfigSource = branch == nil ? followed.followingCheckout : followed
    let daemon: ReconcilerDaemon = try daemon(of: source, logger: logger)
    try checkPorts()
    let ignoreData: () -> Void = PrivateData.ignoring(
      directory: dataDir, entries: PrivateData.devEntries)
    do {
      try FileManager.default.createDirectory(
        atPath: dataDir, withIntermediateDirectories: true)
    } catch {
      throw CommandFailure(.unknown, "can't create '\(dataDir)': \(error.localizedDescription)")
    }
    if !FileManager.default.fileExists(atPath: masterKeyFile) {
      try MasterKey.create(file: masterKeyFile)
    }
    let token: String = try clusterToken()
    let settings: [ServerOptions] = (0..<members).map { options($0, clusterToken: token) }
    let endpoints: [String] = settings.flatMap(\.advertiseClientURLs)
    ignoreData()
    let (readiness, signal) = AsyncStream.makeStream(of: Void.self)
    try await runService(logger, console: consoleSettings(source.repository.path)) { console in
      try await withThrowingTaskGroup(of: Void.self) { group in
        for options in settings {
          let logger = quietLogger("configsync.\(options.name)")
          group.addTask {
            let health: HealthMetrics = HealthMetrics()
            do {
              try await ConfigSyncServer(
                options, logger: logger, failStop: { stop($0, logger: logger) },
                ready: { signal.yield() },
                moreMetrics: { await MemberStore($0).healthMetrics(health) },
                sourcePrefixes: { try await MemberStore($0).sourcePrefixes(from: health) }
              ).run { if options.name == settings[0].name { await console?.show(MemberStore($0)) } }
            } catch let removed as RemovedError {
              // The cluster goes on without the removed member.
              logger.error("\(removed)")
            }
          }
        }
        group.addTask {
          for await _ in readiness { break }
          // The wait also ends if a member can't start.
          try Task.checkCancellation()
          try await deliver(by: daemon, to: endpoints, logger: logger)
        }
        // The first error ends the whole group.
        while try await group.next() != nil {}
      }
    }
  }

  /// Otherwise some members would start, and take those of another `dev` for their peers.
  private func checkPorts() throws {
    let ports: [ListenPort] = (0..<2 * members).map {
      ListenPort(host: $0 < members ? listenHost : "127.0.0.1", number: port + $0)
    }
    guard let taken: ListenPort = ports.first(where: \.isTaken) else { return }
    throw CommandFailure(
      .unknown,
      "port \(taken.number) is in use, perhaps by another 'configsync dev'. Stop that process, or choose other ports with --port"
    )
  }

  /// Runs the relay and, once that listens, the reconciler.
  private func deliver(by daemon: ReconcilerDaemon, to endpoints: [String], logger: Logger)
    async throws
  {
    let (urls, listening) = AsyncStream.makeStream(
      of: String.self, bufferingPolicy: .bufferingOldest(1))
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        defer { listening.finish() }
        try await relay(from: endpoints, logger: logger) { listening.yield($0) }
      }
      group.addTask {
        guard let url: String = await urls.first(where: { _ in true }) else { return }
        logger.notice(
          "ready",
          metadata: [
            "endpoints": "\(endpoints.joined(separator: ","))", "http": "\(url)/config/v1/",
            "CONFIGSYNC_RELAYS": "\(url)",
          ])
        ClusterOptions.warnAboutCurrentContext(besides: endpoints, to: logger)
        try await ClusterOptions.withClient(endpoints) { client in
          let lease = EtcdSourceLease(client, takesOver: true)
          try await lease.whileKept { try await daemon.run(client, lease: lease) }
        }
      }
      while try await group.next() != nil {}
    }
  }

  /// Serves the libraries. If the default port is taken, the system chooses one.
  ///
  /// - Parameter started: gets the URL.
  private func relay(
    from endpoints: [String], logger: Logger, started: @escaping @Sendable (String) -> Void
  ) async throws {
    func serve(at url: String) async throws {
      var settings: RelaySettings = RelaySettings(endpoints: endpoints, prefixes: ["/"])
      settings.name = "dev"
      settings.httpURLs = [url]
      (settings.isInsecure, settings.pages) = (true, pagePolicy)
      try await RelayServer(settings, logger: quietLogger("configsync.relay")).run {
        [listenHttp, advertisedHost] ports in
        started(listenHttp.isEmpty ? "http://\(advertisedHost):\(ports.http[0])" : listenHttp)
      }
    }
    guard listenHttp.isEmpty else { return try await serve(at: listenHttp) }
    do {
      try await serve(at: "http://\(listenHost):\(port + Self.relayPortOffset)")
    } catch let error as RelayError {
      logger.warning("serving the libraries on another port", metadata: ["reason": "\(error)"])
      try await serve(at: "http://\(listenHost):0")
    }
  }

  private static let relayPortOffset: Int = 20

  /// A container's port is often published on loopback, where a page can reach it by DNS rebinding.
  private var pagePolicy: PagePolicy {
    pages.policy(
      checking: .everywhere, consoleURL: console.consoleUrl,
      logger: logging.makeLogger("configsync.dev"))
  }

  private var advertisedHost: String { listenHost == "0.0.0.0" ? "127.0.0.1" : listenHost }

  private func daemon(of source: GitConfigSource, logger: Logger) throws -> ReconcilerDaemon {
    var file: DaemonFile = DaemonFile()
    file.sources = [DaemonFile.Source(name: "default", url: source.repository.path)]
    // The guards that protect a shared cluster from a rewritten or switched branch are off.
    var options: ReconcileOptions = try arguments.options()
    let repository: GitRepository = source.repository
    // The repository may have no commit yet, or no working tree.
    let declared: Settings? =
      (try? repository.tree(of: repository.resolve(branch ?? "HEAD"))).flatMap(readSettings)
      ?? (try? repository.workingTree()).flatMap(readSettings)
    options.name = options.name ?? (declared ?? Settings()).name
    options.acceptsRewrite = true
    options.acceptsLostHead = true
    options.followsCheckout = true
    options.takesUnchecked = true
    let log = DevLog(repository: repository, logger: logger, format: logging.logFormat)
    var secrets: SecretSettings = try secrets.settings()
    secrets.omit = log.note(omitted:)
    var followed: FollowedSource = FollowedSource(
      name: "default", cache: CompileCache(), options: options,
      secrets: secrets, interval: interval.duration, logger: logger
    ) { source }
    followed.observer = log.note(_:)
    followed.checkout = branch ?? "HEAD"
    followed.rollout = try arguments.rollout.options(of: arguments.source)
    return try ReconcilerDaemon(file, [followed], logger: logger)
  }

  /// The members' and the relay's lines are of use only in a failure, or with `--log-level debug`.
  private func quietLogger(_ label: String) -> Logger {
    var logger: Logger = logging.makeLogger(label)
    if logger.logLevel > .debug { logger.logLevel = max(logger.logLevel, .error) }
    return logger
  }

  private func consoleSettings(_ path: String) throws -> ConsoleSettings? {
    var flags = console
    if flags.listenConsole.isEmpty {
      // The console needs no sign-in, since the members on the same host ask for none.
      (flags.listenConsole, flags.consoleAnonymous) = (
        "http://\(listenHost):\(port + 2 * members)", true
      )
    }
    var file = DaemonFile(
      repository: path, branch: branch ?? "HEAD", directory: repository.path, name: arguments.source
    )
    file.sources[0].interval = interval.duration
    var settings = try flags.settings(in: dataDir) { file }
    settings?.memberPages = pagePolicy
    settings?.takesAnyPort = console.listenConsole.isEmpty
    return settings
  }

  /// Returns the token from which the IDs of the cluster and its members derive. A restart keeps it, so that the members
  /// recognize each other. A reset cluster gets a new one, so that consumers don't take it for a restored disk and wait.
  private func clusterToken() throws -> String {
    let file: String = dataDir + "/cluster-token"
    let hasData: Bool = (1...members).contains {
      FileManager.default.fileExists(atPath: "\(dataDir)/member\($0)")
    }
    if hasData, let saved: String = try? String(contentsOfFile: file, encoding: .utf8) {
      return saved
    }
    let token: String = "dev-" + UUID().uuidString
    do {
      try token.write(toFile: file, atomically: true, encoding: .utf8)
    } catch {
      throw CommandFailure(.unknown, "can't write '\(file)': \(error.localizedDescription)")
    }
    return token
  }

  /// The master key lies beside the data, so that secrets work at once. It protects nothing there.
  private var masterKeyFile: String { dataDir + "/master.key" }

  private func options(_ index: Int, clusterToken: String) -> ServerOptions {
    var options = ServerOptions()
    let peerPort = { port + members + $0 }
    options.name = "member\(index + 1)"
    options.dataDirectory = "\(dataDir)/\(options.name)"
    options.listenClientURLs = ["http://\(listenHost):\(port + index)"]
    options.advertiseClientURLs = ["http://\(advertisedHost):\(port + index)"]
    options.listenPeerURLs = ["http://127.0.0.1:\(peerPort(index))"]
    options.initialCluster = (0..<members).map { other in
      "member\(other + 1)=http://127.0.0.1:\(peerPort(other))"
    }.joined(separator: ",")
    options.initialClusterToken = clusterToken
    (options.isInsecure, options.pages) = (true, pagePolicy)
    options.clientThreads = 1
    options.encryption = { [masterKeyFile] in
      var settings = EncryptionSettings()
      settings.masterKeys = [.local(file: masterKeyFile)]
      return settings
    }
    return options
  }
}
