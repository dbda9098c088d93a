import Checkout
public import Compiler
import ConfigModel
public import ConfigSyncClient
import GRPCServer
import GitSource
import Identity
public import Logging
public import Reconciler
import ServiceLifecycle

/// The process that keeps sources in step with their repositories: their loops, the webhooks that
/// it receives, its metrics, and the reports on commits that it sends.
public struct ReconcilerDaemon: Sendable {
  private var followed: [FollowedSource]
  /// The URL or path of each source, by its name.
  private let repositories: [String: String]
  private let webhooks: WebhookEndpoint
  private let webhookAddress: String?
  private let metricsAddress: String?
  private let feedback: Feedback
  /// The pages of each source's commits, by its name.
  private let pages: [String: ForgePages]
  private let checkers: [PullRequestChecker]
  /// The certificate of the listeners; nil for clear text.
  private let identity: TLSIdentity?
  private let logger: Logger

  /// - Parameters:
  ///   - mirrorFolder: the directory for watermarks and for clones with pull requests; nil for neither.
  ///   - metricsAddress: HOST:PORT of the metrics' server; nil for none.
  /// - Throws: `DaemonError` or `GitError` if the file names something that can't be used.
  public init(
    _ file: DaemonFile, _ followed: [FollowedSource], mirrorFolder: String? = nil,
    metricsAddress: String? = nil, logger: Logger
  ) throws {
    self.followed = followed.map { source in
      var source: FollowedSource = source
      source.stateDirectory = mirrorFolder
      source.provider = file.statuses.first { $0.getsStatuses && $0.source == source.name }
      return source
    }
    repositories = Dictionary(
      file.sources.compactMap { source in source.location.map { (source.name, $0) } }
    ) { first, _ in first }
    self.metricsAddress = metricsAddress
    for source in file.sources {
      guard let app: GitHubApp = source.credentials.githubApp else { continue }
      _ = try GitHubApp.repository(at: source.url)
      try app.checkKey()
    }
    let feedback = try Feedback(file.statuses, sources: followed.map(\.name), logger: logger)
    self.feedback = feedback
    for source in followed {
      source.figures.presence.update {
        $0.destinations = feedback.announcer(of: source.name).queues.map(\.health)
      }
    }
    checkers =
      try mirrorFolder.map {
        try PullRequestChecker.all(
          of: file, followed, reportingTo: feedback.health, in: $0, logger: logger)
      } ?? []
    webhooks = try ReconcilerDaemon.endpoint(file, followed, checkers)
    webhookAddress = file.webhookAddress
    self.logger = logger
    do {
      identity = file.tls.isEmpty ? nil : try TLSIdentity(file.tls)
    } catch {
      throw DaemonError("\(error)")
    }
    pages = file.commitPages
  }

  /// Creates a daemon for all sources of a file.
  ///
  /// - Parameters:
  ///   - cache: returns the cache of a source, by the source's name.
  ///   - stallTimeout: see `FollowedSource`.
  public init(
    _ file: DaemonFile, opener: SourceOpener, cache: (_ name: String) throws -> CompileCache,
    metricsAddress: String? = nil, stallTimeout: Duration? = nil, logger: Logger
  ) throws {
    let followed = try file.sources.map { entry in
      var logger = logger
      logger[metadataKey: "source"] = "\(entry.name)"
      let signers = file.signers
      try entry.rollout.checkFiles()
      var options: ReconcileOptions = ReconcileOptions(
        name: entry.name, history: entry.history, requiresSignatures: entry.requiresSignatures,
        drift: entry.drift)
      options.compilesAhead = true
      options.scope = entry.scope
      var followed: FollowedSource = FollowedSource(
        name: entry.name, cache: try cache(entry.name), options: options,
        secrets: entry.secrets, interval: entry.interval, stallTimeout: stallTimeout, logger: logger
      ) {
        try opener.open(
          entry.url, branch: entry.branch, directory: entry.directory,
          only: entry.scope.only.entries, history: entry.history,
          with: entry.credentials,
          trusting: signers)
      }
      followed.rollout = entry.rollout.options
      return followed
    }
    try self.init(
      file, followed, mirrorFolder: opener.mirrorFolder, metricsAddress: metricsAddress,
      logger: logger)
  }

  /// Keeps the sources' watermarks in another directory than the mirrors.
  package mutating func keepWatermarks(in directory: String) {
    for index in followed.indices { followed[index].stateDirectory = directory }
  }

  /// Reconciles until the task is cancelled or the process shuts down.
  ///
  /// - Parameter lease: lets one of several reconcilers work; nil if all of them work.
  /// - Throws: `DaemonError` if an address can't be listened on.
  public func run(_ client: ConfigClient, lease: (any SourceLease)?) async throws {
    let listeners = try await listen()
    let process: ProcessPresence = ProcessPresence(client, election: lease, listener: identity)
    try await process.lease.whileKept { await run(in: process, lease: lease) }
    for listener in listeners { try await listener.shutDown() }
  }

  private func run(in process: ProcessPresence, lease: (any SourceLease)?) async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await cancelWhenGracefulShutdown { await feedback.run() } }
      group.addTask {
        await cancelWhenGracefulShutdown {
          await identity?.keepReloading(logger: logger, for: .listeners)
        }
      }
      group.addTask { await cancelWhenGracefulShutdown { await process.warnOfExpiry(logger) } }
      for checker in checkers {
        group.addTask { await cancelWhenGracefulShutdown { await checker.run(process.client) } }
      }
      for source in followed {
        group.addTask {
          await source.run(
            in: process, repository: repositories[source.name], lease: lease,
            announcer: feedback.announcer(of: source.name, linkingTo: pages[source.name]))
        }
      }
    }
  }

  /// The metrics of all sources.
  public var metrics: ReconcilerMetrics { ReconcilerMetrics(followed.map(\.figures), feedback) }

  private func listen() async throws -> [SmallHTTPServer] {
    var listeners: [SmallHTTPServer] = []
    do {
      if let webhookAddress {
        listeners.append(try await SmallHTTPServer(webhooks, on: webhookAddress, as: identity))
      }
      if let metricsAddress {
        listeners.append(try await SmallHTTPServer(metrics, on: metricsAddress, as: identity))
      }
      return listeners
    } catch {
      let reason = ListenProblem.text(of: error)
      let isFirst = listeners.isEmpty && webhookAddress != nil
      for listener in listeners { try await listener.shutDown() }
      throw DaemonError(
        isFirst
          ? "can't receive webhooks at '\(webhookAddress ?? "")': \(reason)"
          : "can't serve metrics at '\(metricsAddress ?? "")': \(reason)")
    }
  }

  private static func endpoint(
    _ file: DaemonFile, _ followed: [FollowedSource], _ checkers: [PullRequestChecker]
  ) throws -> WebhookEndpoint {
    let hooks = try file.hooks.compactMap { hook -> WebhookEndpoint.Hook? in
      guard let source = followed.first(where: { $0.name == hook.source }) else { return nil }
      let secret = try SecretFile.read(hook.secretFile)
      guard let verifier = WebhookVerifier(hook.kind, secret: Array(secret.utf8)) else {
        throw DaemonError("'\(hook.secretFile)' must contain a secret of at least eight bytes")
      }
      var entry = WebhookEndpoint.Hook(
        source: source.name, verifier: verifier, doorbell: source.doorbell)
      let names: Set<String> = file.sourcesNotified(byHookOf: source.name)
      entry.checkers = checkers.filter { names.contains($0.source.name) }.map(\.doorbell)
      entry.siblings = followed.filter { $0.name != source.name && names.contains($0.name) }.map(
        \.doorbell)
      return entry
    }
    return WebhookEndpoint(hooks, now: ReconcilerClock.system.now)
  }
}

/// A reason why the daemon can't start.
public struct DaemonError: Error, Hashable, CustomStringConvertible {
  public var description: String
  init(_ description: String) { self.description = description }
}
