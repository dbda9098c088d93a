public import Compiler
import ConfigSyncClient
public import Logging
public import Reconciler
import ServiceLifecycle

/// A source that a process follows, with the settings and the state of its loop.
public struct FollowedSource: Sendable {
  private static let firstRetry = Duration.seconds(1)
  private static let longestRetry = Duration.seconds(60)

  public var name: String
  private let open: @Sendable () throws -> GitConfigSource
  private var cache: CompileCache
  private var options: ReconcileOptions
  private var secrets: SecretSettings
  private var interval: Duration
  private var logger: Logger
  let doorbell = Doorbell()
  let figures: SourceFigures

  /// - Parameter open: opens the repository. It is called again while it fails.
  public init(
    name: String, cache: CompileCache, options: ReconcileOptions,
    secrets: SecretSettings = SecretSettings(), interval: Duration,
    logger: Logger, open: @escaping @Sendable () throws -> GitConfigSource
  ) {
    (self.name, self.open, self.cache) = (name, open, cache)
    (self.options, self.interval, self.logger) = (options, interval, logger)
    self.secrets = secrets
    figures = SourceFigures(name, now: ReconcilerClock.system.now)
  }

  /// Reconciles until the task is cancelled or the process shuts down.
  func run(
    _ client: ConfigClient, lease: (any SourceLease)?, announcer: Announcer
  ) async {
    await cancelWhenGracefulShutdown {
      guard let source = await opened() else { return }
      let reconciler = SourceReconciler(source, into: client, cache: cache, secrets: secrets)
      await ReconcileLoop(
        reconciler, options: options, interval: interval, doorbell: doorbell, lease: lease
      ).run(logger: logger, announcer: announcer, figures: figures)
    }
  }

  /// Opens the repository, and tries again while that fails, so that a missing repository holds up
  /// no other source.
  ///
  /// - Returns: nil once the task is cancelled.
  private func opened() async -> GitConfigSource? {
    var retry = FollowedSource.firstRetry
    while !Task.isCancelled {
      do {
        return try open()
      } catch {
        logger.error(
          "the source can't be opened: it is tried again",
          metadata: ["error": "\(error)", "retry": "\(retry)"])
        figures.note(.failed(error, retryAfter: retry))
      }
      do { try await Task.sleep(for: retry) } catch { return nil }
      retry = min(retry * 2, FollowedSource.longestRetry)
    }
    return nil
  }
}
