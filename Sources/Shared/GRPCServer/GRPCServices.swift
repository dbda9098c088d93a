package import Identity

/// The head of a call: the path and header fields that arrive before its messages.
package struct GRPCCall: Sendable {
  /// The path of the method, `/package.Service/Method`.
  package var path: String
  /// The client's header fields that the services use, by name in lower case.
  package var metadata: [String: String]
  /// The client's certificate, if it has shown one.
  package var peer: PeerCertificate?
  /// The connection of the call; nil in a test without one.
  package var connection: ClientConnection?
  /// True if the call is a stream of gRPC's library for Go, which etcd's own tools use.
  package var isStreamFromGo = false
  /// The result of the barrier that the method's shortcut asked for; nil if none has run.
  package internal(set) var barrier: Result<Void, GRPCStatus>?
  package let answer = UndeliveredAnswer()

  package init(
    path: String, metadata: [String: String], peer: PeerCertificate? = nil,
    over connection: ClientConnection? = nil
  ) {
    self.connection = connection
    self.path = path
    self.metadata = metadata
    self.peer = peer
  }
}

/// The function that implements a gRPC method.
package enum GRPCMethod: Sendable {
  package typealias Unary =
    @Sendable (GRPCCall, [UInt8]) async -> Result<[UInt8], GRPCStatus>
  package typealias Streaming =
    @Sendable (GRPCCall, AsyncStream<[UInt8]>, GRPCResponseWriter) async -> GRPCStatus

  case unary(Unary, runs: Place = .elsewhere, shortcut: UnaryShortcut? = nil)
  case streaming(Streaming)

  /// The threads that run the method.
  package enum Place: Sendable {
    /// The event loop of the connection, if the request has at most `GRPCLimits.lightRequestBytes`.
    /// The method must never block there, and calls `offEventLoop` for work that takes long.
    case onEventLoop
    /// The shared thread pool.
    case elsewhere
  }
}

/// Runs work that blocks or takes long on the shared thread pool instead of the caller's event
/// loop.
///
/// - Parameter body: is `@concurrent`, because another closure would start on the caller's thread
///   and stay there until it first suspends.
package func offEventLoop<Value: Sendable>(
  _ body: @concurrent @Sendable () async throws -> Value
) async rethrows -> Value {
  try await withTaskExecutorPreference(globalConcurrentExecutor) { try await body() }
}

/// The methods of a server, by path.
package struct GRPCServices: Sendable {
  private var methods: [String: (counter: CountedMethod, method: GRPCMethod)] = [:]
  package let traffic = GRPCTraffic()

  package init() {}

  package mutating func add(_ path: String, _ method: GRPCMethod) {
    let counter = CountedMethod(method)
    methods[path] = (counter, counter.method)
  }

  /// Returns the same services with another function around each method. They share their counts.
  func wrappingMethods(in wrap: (_ path: String, GRPCMethod) -> GRPCMethod) -> GRPCServices {
    var wrapped: GRPCServices = self
    for (path, entry) in methods { wrapped.methods[path]?.method = wrap(path, entry.method) }
    return wrapped
  }

  /// The call counts of each method since the start, sorted by path.
  package var counts: [(path: String, isStreaming: Bool, counts: GRPCCounts)] {
    methods.sorted { $0.key < $1.key }.map { path, entry in
      (path, entry.counter.isStreaming, entry.counter.counts)
    }
  }

  /// The full names of the services, sorted.
  package var serviceNames: [String] {
    Set(methods.keys.compactMap { $0.split(separator: "/").first.map(String.init) }).sorted()
  }

  /// Calls a unary method from within this process.
  package func unary(_ call: GRPCCall, _ request: [UInt8]) async -> Result<[UInt8], GRPCStatus> {
    switch method(at: call.path) {
    case .failure(let status): .failure(status)
    case .success(.unary(let body, _, _)): await body(call, request)
    case .success(.streaming):
      .failure(GRPCStatus(.unimplemented, "\(call.path) is a streaming method"))
    }
  }

  /// Calls a streaming method from within this process. `send` gets each response and may suspend,
  /// which slows the method down.
  package func streaming(
    _ call: GRPCCall, _ requests: AsyncStream<[UInt8]>,
    send: @escaping @Sendable ([UInt8]) async throws -> Void
  ) async -> GRPCStatus {
    switch method(at: call.path) {
    case .failure(let status): return status
    case .success(.streaming(let body)):
      let writer = GRPCResponseWriter(transmit: { messages in
        for message in messages { try await send(message) }
      })
      return await body(call, requests, writer)
    case .success(.unary): return GRPCStatus(.unimplemented, "\(call.path) is a unary method")
    }
  }

  /// Returns the method at `path`; if there is none, the status that etcd answers.
  func method(at path: String) -> Result<GRPCMethod, GRPCStatus> {
    if let found = methods[path] { return .success(found.method) }
    let parts = path.split(separator: "/", omittingEmptySubsequences: true)
    guard parts.count == 2 else {
      return .failure(GRPCStatus(.unimplemented, "malformed method name: \"\(path)\""))
    }
    let isKnown = methods.keys.contains { $0.hasPrefix("/\(parts[0])/") }
    return .failure(
      GRPCStatus(
        .unimplemented,
        isKnown
          ? "unknown method \(parts[1]) for service \(parts[0])" : "unknown service \(parts[0])"))
  }
}
