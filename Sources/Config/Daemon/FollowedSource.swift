public import Checkout
public import Compiler
import ConfigSyncClient
import HostSystem
import KeyServices
public import Logging
public import Reconciler
import ServiceLifecycle
import TextCoding

/// A source that a process follows, with the settings and the state of its loop.
public struct FollowedSource: Sendable {
  public var name: String
  private let open: @Sendable () throws -> GitConfigSource
  private var cache: CompileCache
  private var options: ReconcileOptions
  let secrets: SecretSettings
  private var interval: Duration
  private var logger: Logger
  let doorbell = Doorbell()
  let figures: SourceFigures
  let reviewCache: ReviewCache = .init()
  /// The Git provider that gets the source's statuses, and knows its reviews; nil if there is none.
  var provider: FeedbackDestination?
  /// The directory for the watermark; nil to keep it in memory.
  var stateDirectory: String?
  package var rollout: RolloutOptions = RolloutOptions()
  /// Gets each event after it is logged.
  package var observer: (@Sendable (SourceEvent) -> Void)?
  /// See `RegistrationRecord.checkout`.
  package var checkout: String?

  /// - Parameters:
  ///   - stallTimeout: time without progress after which the reconciler counts as stalled; nil for
  ///     the default.
  ///   - open: opens the repository. It is called again while it fails.
  public init(
    name: String, cache: CompileCache, options: ReconcileOptions,
    secrets: SecretSettings = SecretSettings(), interval: Duration,
    stallTimeout: Duration? = nil, logger: Logger,
    open: @escaping @Sendable () throws -> GitConfigSource
  ) {
    (self.name, self.open, self.cache) = (name, open, cache)
    (self.options, self.interval, self.logger) = (options, interval, logger)
    self.secrets = secrets
    let watchdog = Watchdog(
      timeout: stallTimeout ?? Watchdog.defaultTimeout, uptime: ReconcilerClock.system.uptime)
    figures = SourceFigures(
      name, configuredName: options.name, now: ReconcilerClock.system.now, watchdog: watchdog)
  }

  /// Reconciles until the task is cancelled or the process shuts down.
  ///
  /// - Parameter repository: the URL or path that readers of the store are shown.
  func run(
    in process: ProcessPresence, repository: String?, lease: (any SourceLease)?,
    announcer: Announcer
  ) async {
    await cancelWhenGracefulShutdown {
      let presence: SourcePresence = figures.presence
      let client: ConfigClient = process.client
      async let _: Void = PresencePublisher(
        presence, of: process, repository: repository, interval: interval,
        hasOwnRollout: rollout.settings != nil, requiresSignatures: options.requiresSignatures,
        checkout: checkout
      ).run()
      // A standby reconciler reads no secrets, but needs a valid token when it takes over.
      async let _: Void = keepVaultTokenValid()
      guard let source = await opened() else { return }
      var configured = SourceReconciler(
        source, into: client, cache: cache, secrets: secrets, rollout: rollout)
      configured.watermarks = stateDirectory.map {
        WatermarkStorage(
          in: $0, scope: [repository ?? ""] + client.endpointNames.sorted(), logger: logger)
      }
      configured.provider = provider.map {
        ReviewProvider(
          ProviderReviews(of: source, connect: $0.reviewClient), cache: reviewCache, clock: .system)
      }
      let reconciler: SourceReconciler = configured
      async let _: Void = OwnerMonitor(presence: presence, logger: logger).run(reconciler.provider)
      async let _: Void = labelMetrics(of: reconciler)

      var loop = ReconcileLoop(
        reconciler, options: options, interval: interval, doorbell: doorbell, lease: lease)
      loop.watchdog = figures.watchdog
      loop.monitoringFailed = {
        logger.warning("failed to monitor the rollout; retrying", metadata: ["error": "\($0)"])
      }
      loop.authorSearchFailed = {
        logger.warning(
          "failed to trace the authors of the first sync", metadata: ["error": "\($0)"])
      }
      loop.willRun = { await presence.activate(source: $0, branch: source.branch) }
      await loop.run(
        logger: logger, announcer: announcer, figures: figures,
        watcher: RolloutWatcher(client: client, logger: logger), observer: observer)
    }
  }

  private func keepVaultTokenValid() async {
    guard let vault: Vault = secrets.vault else { return }
    await Vault.keepTokensValid(
      of: { [vault] },
      warn: { logger.warning("failed to renew the Vault token", metadata: ["error": "\($0)"]) })
  }

  /// Labels the metrics with the source's name in the store, which may come from configsync.yaml. That is
  /// known only after the first fetch, and a standby reconciler has no report to take it from.
  private func labelMetrics(of reconciler: SourceReconciler) async {
    var backoff: Backoff = Backoff(initial: .milliseconds(100), maximum: .seconds(5))
    repeat {
      // The reconcile loop logs why the source can't be read.
      if let name = try? await reconciler.name(options) { return figures.label(as: name) }
    } while (try? await backoff.wait()) != nil
  }

  /// Opens the repository, and tries again while that fails, so that a missing repository holds up
  /// no other source.
  ///
  /// - Returns: nil once the task is cancelled.
  private func opened() async -> GitConfigSource? {
    var backoff: Backoff = DaemonLimits.backoff
    while !Task.isCancelled {
      do {
        return try await figures.watchdog.monitoring { Result(catching: open) }.get()
      } catch {
        let retry: Duration = backoff.next()
        logger.error(
          "failed to open the source; retrying",
          metadata: ["error": "\(error)", "retry": "\(retry.roundedText)"])
        figures.note(.failed(error, retryAfter: retry))
        do { try await Task.sleep(for: retry) } catch { return nil }
      }
    }
    return nil
  }
}
