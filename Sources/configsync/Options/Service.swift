import Console
import HostSystem
import Logging
import Server
import ServiceLifecycle
import UnixSignals

/// Adapter that runs a closure as a service.
struct BodyService: Service {
  let body: @Sendable () async throws -> Void
  func run() async throws { try await body() }
}

/// Runs `body` until it ends. SIGTERM, SIGINT and the signals in `more` begin a graceful shutdown.
func runService(
  _ logger: Logger, more: [UnixSignal] = [], _ body: @escaping @Sendable () async throws -> Void
) async throws {
  AllocatorSettings.apply()
  DescriptorLimit.reportExhaustion()
  let group = ServiceGroup(
    configuration: ServiceGroupConfiguration(
      services: [
        .init(
          service: BodyService(body: body), successTerminationBehavior: .gracefullyShutdownGroup)
      ],
      gracefulShutdownSignals: [.sigterm, .sigint] + more, logger: logger))
  do {
    try await group.run()
  } catch let failure as CommandFailure {
    throw failure
  } catch {
    throw CommandFailure(.unknown, "\(error)")
  }
}

/// Runs `body` as a service, with the listener of a console if there are settings for one.
func runService(
  _ logger: Logger, console: ConsoleSettings?,
  _ body: @escaping @Sendable (ConsoleServer?) async throws -> Void
) async throws {
  try await runService(logger) { try await ConsoleServer.listening(console, logger: logger, body) }
}
