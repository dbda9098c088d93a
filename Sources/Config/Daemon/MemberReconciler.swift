import Checkout
public import ConfigSyncClient
import HostSystem
public import Identity
public import Logging
import Reconciler
import ServiceLifecycle
import Synchronization
import TextCoding

/// A reconciler in the process of a cluster member. It works while the member leads.
///
/// A failure of the reconciler does not end the member: the reconciler is started again.
public final class MemberReconciler: Sendable {
  public typealias Opened = (daemon: ReconcilerDaemon, credentials: ClientCredentials?)

  private let logger: Logger
  private let open: @Sendable () throws -> Opened
  private let metrics = Mutex<ReconcilerMetrics?>(nil)

  /// - Parameter open: creates the daemon. It is called again while it fails.
  public init(logger: Logger, open: @escaping @Sendable () throws -> Opened) {
    self.logger = logger
    self.open = open
  }

  /// The metrics of the sources in Prometheus' format; empty before the first attempt to start.
  public var metricsText: String { metrics.withLock { $0?.text ?? "" } }

  /// Runs until the task is cancelled or the process shuts down.
  ///
  /// - Parameters:
  ///   - endpoint: the client URL of the member.
  ///   - tls: the files for a URL with TLS.
  public func run(beside endpoint: String, tls: TLSSettings = TLSSettings()) async {
    await cancelWhenGracefulShutdown {
      var backoff: Backoff = DaemonLimits.backoff
      while !Task.isCancelled {
        do {
          let opened = try self.open()
          self.metrics.withLock { $0 = opened.daemon.metrics }
          try await withConfigClient(
            endpoints: [endpoint], credentials: opened.credentials, tls: tls
          ) {
            client in
            let presence = EtcdSourceLease(client, takesOver: true)
            try await presence.whileKept {
              try await opened.daemon.run(
                client, lease: LeadershipLease(client, presence: presence))
            }
          }
          return
        } catch {
          guard !Task.isCancelled else { return }
          let retry: Duration = backoff.next()
          self.reportFailure(error)
          self.logger.error(
            "the reconciler failed; retrying",
            metadata: ["error": "\(error)", "retry": "\(retry.roundedText)"])
          do { try await Task.sleep(for: retry) } catch { return }
        }
      }
    }
  }

  /// Makes the metrics show a reconciler that could not start, which has no figures of its own.
  private func reportFailure(_ error: any Error) {
    let figures: SourceFigures = SourceFigures("default", now: ReconcilerClock.system.now)
    figures.note(.stalled(error, tip: nil))
    // Without destinations there is nothing that could fail.
    guard let feedback = try? Feedback([], logger: logger) else { return }
    metrics.withLock { $0 = ReconcilerMetrics([figures], feedback) }
  }
}
