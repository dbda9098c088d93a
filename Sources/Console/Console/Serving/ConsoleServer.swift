import Foundation
import GRPCServer
import Identity
package import Logging
import NIOHTTP1
import Synchronization

/// The listener of a console. It binds its port before there is a store, so that a wrong setting ends the
/// start of the process.
package final class ConsoleServer: Sendable {
  /// The threads of the console. Reads of SQLite and compiling block them, and no thread of the member.
  private final class Threads: TaskExecutor {
    private let queue = OperationQueue()

    init() { queue.maxConcurrentOperationCount = ConsoleLimits.threads }

    func enqueue(_ job: consuming ExecutorJob) {
      let job = UnownedJob(job)
      queue.addOperation { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
  }

  private static let threads = Threads()

  private let settings: ConsoleSettings
  private let identity: TLSIdentity?
  private let logger: Logger
  private let routes = Mutex<Routes?>(nil)

  private init(_ settings: ConsoleSettings, logger: Logger) throws {
    guard !settings.listen.isSecure || !settings.tls.certificateFile.isEmpty else {
      throw ConsoleError(
        .malformed,
        "serving the console over HTTPS requires --console-cert-file and --console-key-file")
    }
    (self.settings, self.logger) = (settings, logger)
    identity = settings.listen.isSecure ? try TLSIdentity(settings.tls) : nil
  }

  /// Listens while `body` runs. Without settings, `body` gets nil.
  package static func listening(
    _ settings: ConsoleSettings?, logger: Logger, _ body: (ConsoleServer?) async throws -> Void
  ) async throws {
    guard let settings else { return try await body(nil) }
    let server = try ConsoleServer(settings, logger: logger)
    let listener = try await server.bind()
    do { try await body(server) } catch {
      try await listener.shutDown()
      throw error
    }
    try await listener.shutDown()
  }

  /// Shows a store until the task is cancelled.
  package func show(_ store: some ConsoleStore) async {
    await withTaskExecutorPreference(ConsoleServer.threads) { @concurrent [self] in
      let shown = Routes(store, settings, health: await store.health(), logger: logger)
      routes.withLock { $0 = shown }
      async let renewing: Void? = identity?.keepReloading(logger: logger, for: .console)
      await shown.run()
      routes.withLock { $0 = nil }
      await renewing
    }
  }

  private func bind() async throws -> GRPCListener {
    var limits = GRPCLimits()
    (limits.messageBytes, limits.connections) = (ConsoleLimits.bodyBytes, 6 * ConsoleLimits.streams)
    let (address, listener): (ListenAddress, GRPCListener)
    var pages: PagePolicy = settings.pages
    pages.log = { [logger] in logger.warning("refused a request", metadata: ["reason": "\($0)"]) }
    func bind(_ address: ListenAddress) async throws -> GRPCListener {
      try await GRPCListener(
        services: GRPCServices(), http: answer, pages: pages, addresses: [address],
        identity: identity,
        threads: 1, limits: limits)
    }
    address = settings.listen
    do { listener = try await bind(address) } catch  where settings.takesAnyPort {
      listener = try await bind(ListenAddress(address.host, 0))
    } catch {
      throw ConsoleError(
        .unavailable,
        "the console can't listen on \(address.host):\(address.port): \(ListenProblem.text(of: error))"
      )
    }
    let host =
      address.host == "0.0.0.0"
      ? "127.0.0.1" : address.host.contains(":") ? "[\(address.host)]" : address.host
    logger.notice(
      "console listening",
      metadata: ["url": "\(settings.address(asked: "\(host):\(listener.ports[0])"))/"])
    if !settings.isSecure, !settings.isLocal {
      logger.warning(
        "the console is serving without TLS; passwords and values are sent unencrypted")
    }
    return listener
  }

  private func answer(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async {
    if request.method == .GET,
      let file = WebFile.all[request.path == "/" ? "/index.html" : request.path]
    {
      return await file.reply(to: request).send(by: writer)
    }
    guard let routes = routes.withLock({ $0 }) else {
      return await Reply.failure(ConsoleError(.unavailable, "The server is starting or stopping."))
        .send(by: writer)
    }
    await routes.answer(request, writer, on: ConsoleServer.threads)
  }
}
