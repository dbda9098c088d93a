import ConfigSyncClient
import Identity
package import Logging
import ServiceLifecycle

/// A read replica of some prefixes, which serves the etcd API and `/config/v1`.
package struct RelayServer: Sendable {
  /// The bound port of each listen URL with a port.
  package struct Ports: Sendable {
    package var clients: [Int] = []
    package var http: [Int] = []
    package var metrics: [Int] = []
  }

  private let settings: RelaySettings
  private let logger: Logger

  package init(_ settings: RelaySettings, logger: Logger) {
    self.settings = settings
    self.logger = logger
  }

  /// Runs until the task is cancelled or shut down gracefully.
  ///
  /// - Parameter started: is called once the relay listens.
  /// - Throws: `RelayError`, or the error of a setting that can't be used. The relay outlasts any later failure.
  package func run(started: @escaping @Sendable (Ports) -> Void = { _ in }) async throws {
    let listeners: RelayListeners = try RelayListeners(settings)
    try await withConfigClient(
      endpoints: settings.endpoints, credentials: settings.credentials, tls: settings.upstreamTLS,
      timeout: settings.requestTimeout
    ) { own in
      try await withConfigClient(
        endpoints: settings.endpoints, tls: settings.upstreamTLS, timeout: settings.requestTimeout
      ) { anonymous in
        let relay: RunningRelay = try RunningRelay(
          settings, own: own, anonymous: anonymous, listenerTLS: listeners.identity, logger: logger)
        var failure: (any Error)?
        do { try await serve(relay, on: listeners, started: started) } catch { failure = error }
        // A task of its own does not inherit the cancellation.
        await Task { await relay.finish() }.value
        if let failure { throw failure }
      }
    }
  }

  private func serve(_ relay: RunningRelay, on listeners: RelayListeners, started: (Ports) -> Void)
    async throws
  {
    let (attempts, attempted) = AsyncStream.makeStream(
      of: (any Error)?.self, bufferingPolicy: .bufferingOldest(1))
    try await withThrowingTaskGroup(of: Void.self) { group in
      defer { group.cancelAll() }
      group.addTask { await relay.run { attempted.yield($0) } }
      group.addTask {
        var warning = ExpiryWarning()
        await listeners.identity?.keepReloading(logger: logger) {
          warning.check(expiry: listeners.identity?.reportedExpiry(), logger: logger)
        }
      }
      group.addTask {
        try await Task.sleep(for: RelayLimits.firstAttempt)
        attempted.yield(nil)
      }
      if case let failure?? = await attempts.first(where: { _ in true }),
        relay.parts.keeper.served == nil
      {
        throw RelayError("\(failure)")
      }
      var failure: (any Error)?
      do {
        try await listeners.start(serving: relay)
        let ports: Ports = listeners.ports
        logger.info(
          "relay started",
          metadata: [
            "name": "\(settings.name)", "clients": "\(ports.clients)", "http": "\(ports.http)",
          ])
        started(ports)
        // The wait also ends if the task is cancelled.
        try? await gracefulShutdown()
      } catch {
        failure = error
      }
      relay.polls.close()
      await Task { await listeners.shutDown() }.value
      if let failure { throw failure }
    }
  }
}
