import HostNetwork
package import Identity
import NIOCore
import NIOPosix
import Synchronization

/// An address to listen on.
package struct ListenAddress: Sendable {
  package var host: String
  package var port: Int
  /// Takes connections with TLS alone.
  package var isSecure: Bool

  package init(_ host: String, _ port: Int, isSecure: Bool = false) {
    (self.host, self.port, self.isSecure) = (host, port, isSecure)
  }

  package var isLoopback: Bool { Loopback.contains(host) }
}

/// A server for gRPC over HTTP/2, and for HTTP/1.1 on the same ports, in clear text or with TLS.
package final class GRPCListener: Sendable {
  private let group: MultiThreadedEventLoopGroup
  private let channels: [any Channel]
  private let connections: Connections
  private let executors: EventLoopExecutors
  private let drainSeconds: Int64
  /// The bound port of each address, in order.
  package let ports: [Int]

  /// Binds all `addresses`, and a Unix socket at each path of `sockets`.
  ///
  /// - Parameters:
  ///   - pages: by default, no web page of another origin gets an answer.
  ///   - identity: the server's certificate, for addresses with TLS.
  ///   - servesHTTPOverHTTP2: true if `http` also gets the HTTP/2 requests that are not gRPC calls.
  ///   - refused: is called for each connection above the limit.
  /// - Throws: the operating system's error if one of them can't be bound; then none is.
  package init(
    services: GRPCServices, http: HTTPHandler? = nil, webSocket: WebSocketService? = nil,
    pages: PagePolicy = PagePolicy(), addresses: [ListenAddress], sockets: [String] = [],
    identity: TLSIdentity? = nil,
    threads: Int, limits: GRPCLimits = GRPCLimits(), servesHTTPOverHTTP2: Bool = false,
    refused: @escaping @Sendable () -> Void = {}
  ) async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: threads)
    let open = Connections()
    let executors = EventLoopExecutors(group)
    let budget = RequestBudget(limit: limits.requestBytes)
    (self.group, self.executors) = (group, executors)
    (connections, drainSeconds) = (open, limits.drainSeconds)
    let pageGuard = PageGuard(pages)
    func bootstrap(at address: ListenAddress?) -> ServerBootstrap {
      let http: HTTPHandler? = http.map { pageGuard.guarding($0, at: address) }
      let webSocket: WebSocketService? = webSocket.map { pageGuard.guarding($0, at: address) }
      return ServerBootstrap(group: group)
        .serverChannelOption(.backlog, value: 1024)
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        .childChannelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            // Without a limit, clients could use up the file descriptors that the disk needs.
            let count = open.add(channel)
            channel.closeFuture.whenComplete { _ in open.remove(channel) }
            guard count <= limits.connections else {
              refused()
              throw TooManyConnections()
            }
            if address?.isSecure == true { try Self.secure(channel, as: identity) }
            try StallTimeout.add(to: channel, seconds: limits.stallSeconds)
            try channel.pipeline.syncOperations.addHandler(
              ProtocolChoice(
                services: services, http: http, webSocket: webSocket, limits: limits,
                budget: budget, executor: executors[channel.eventLoop],
                servesHTTPOverHTTP2: servesHTTPOverHTTP2))
          }
        }
    }
    var bound: [any Channel] = []
    do {
      let listening = try await ListeningSockets(
        binding: addresses.map { address in
          ListenRequest(host: address.host, port: address.port) { bootstrap(at: address) }
        })
      (bound, ports) = (listening.channels, listening.ports)
      for path in sockets {
        // A socket file that an earlier process left behind would make this bind fail.
        let binding: EventLoopFuture<any Channel> = bootstrap(at: nil)
          .bind(unixDomainSocketPath: path, cleanupExistingSocketFile: true)
        bound.append(try await binding.get())
      }
    } catch {
      for channel in bound { channel.close(promise: nil) }
      executors.close()
      try await group.shutdownGracefully()
      throw error
    }
    channels = bound
  }

  private static func secure(_ channel: any Channel, as identity: TLSIdentity?) throws {
    guard let identity else { throw TLSFailure.noCertificate }
    try identity.secure(accepted: channel)
  }

  /// The number of open connections.
  package var connectionCount: Int { connections.count }

  /// Stops accepting connections and calls, ends streaming calls, and waits up to
  /// `GRPCLimits.drainSeconds` for unary calls. Then closes the connections that are left.
  package func drain() async {
    for channel in channels where channel.isActive { try? await channel.close().get() }
    let open = connections.all
    for channel in open { channel.pipeline.fireUserInboundEventTriggered(DrainEvent()) }
    let patience = drainSeconds
    await withTaskGroup(of: Void.self) { group in
      group.addTask { for channel in open { try? await channel.closeFuture.get() } }
      group.addTask {
        // Cancelled once all connections have closed; closing them again changes nothing.
        try? await Task.sleep(for: .seconds(patience))
        for channel in open { channel.close(promise: nil) }
      }
      await group.next()
      group.cancelAll()
    }
  }

  /// Drains the connections, then stops the event loops.
  package func shutDown() async throws {
    await drain()
    executors.close()
    try await group.shutdownGracefully()
  }
}

/// The channel event that tells a connection that the server is about to stop.
struct DrainEvent: Sendable {}

/// The open connections of a listener.
private final class Connections: Sendable {
  private let open = Mutex<[ObjectIdentifier: any Channel]>([:])

  var count: Int { open.withLock { $0.count } }
  var all: [any Channel] { open.withLock { Array($0.values) } }

  /// - Returns: the number of open connections, this one included.
  func add(_ channel: any Channel) -> Int {
    open.withLock { open in
      open[ObjectIdentifier(channel)] = channel
      return open.count
    }
  }

  func remove(_ channel: any Channel) {
    open.withLock { $0[ObjectIdentifier(channel)] = nil }
  }
}

/// The error that closes a connection above `GRPCLimits.connections` before anything is read.
private struct TooManyConnections: Error {}
