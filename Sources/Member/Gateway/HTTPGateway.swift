package import EtcdAPI
import Foundation
package import GRPCServer
import NIOHTTP1

/// The HTTP/1.1 interface of a member or a relay: etcd's JSON gateway, and pages such as health and metrics.
package struct HTTPGateway: Sendable {
  package typealias Pages = @Sendable (HTTPRequest, HTTPResponseWriter) async throws -> Void

  let services: GRPCServices
  private let answerPlain: Pages

  /// - Parameter pages: answers the requests that are not for the JSON gateway.
  package init(services: GRPCServices, pages: @escaping Pages) {
    self.services = services
    answerPlain = pages
  }

  /// - Parameter moreMetrics: returns further metrics of this process, in Prometheus' text format.
  package init(
    services: GRPCServices, probe: MemberProbe, guardsMetrics: Bool = false,
    moreMetrics: @escaping @Sendable () async -> String = { "" }
  ) {
    let pages: MemberPages = MemberPages(
      services: services, probe: probe, guardsMetrics: guardsMetrics, moreMetrics: moreMetrics)
    self.init(services: services) { try await pages.answerPlain($0, $1) }
  }

  /// The body of `/version`.
  package static let versionText: String =
    "{\"etcdserver\":\"\(servedEtcdVersion)\",\"etcdcluster\":\"3.5.0\"}"

  /// Answers a request to the JSON gateway, or for health, version or metrics.
  package func answer(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async {
    do {
      if request.method == .OPTIONS {
        try await writer.respond(.ok, [:], [])
      } else if let path = HTTPGateway.gatewayPath(request.path) {
        try await transcode(path, request, writer)
      } else {
        try await answerPlain(request, writer)
      }
    } catch {
      // The response is incomplete, so the server closes the connection.
    }
  }

  /// Answers requests for health, version and metrics, and gives no access to the store.
  package func answerProbes(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async {
    // After an error the response is incomplete, and the server closes the connection.
    if request.method == .OPTIONS {
      try? await writer.respond(.ok, [:], [])
    } else {
      try? await answerPlain(request, writer)
    }
  }

  static func gatewayPath(_ path: String) -> String? {
    for prefix in ["/v3/", "/v3beta/"] where path.hasPrefix(prefix) {
      return "/" + path.dropFirst(prefix.count)
    }
    return nil
  }

  // MARK: - The JSON gateway

  private static let jsonHeaders: HTTPHeaders = typed("application/json")

  static func typed(_ contentType: String) -> HTTPHeaders { ["content-type": contentType] }

  private func transcode(
    _ path: String, _ request: HTTPRequest, _ writer: HTTPResponseWriter
  ) async throws {
    let unary = GatewayRoutes.unary[path]
    guard let route = unary ?? GatewayRoutes.streaming[path] else {
      return try await writer.respond(
        .notFound, ["content-type": "text/plain; charset=utf-8"], Array("Not Found\n".utf8))
    }
    guard request.method == .POST else {
      let refused = GRPCStatus(.unimplemented, "Method Not Allowed")
      return try await writer.respond(
        .methodNotAllowed, HTTPGateway.jsonHeaders, refused.json)
    }
    let call = GRPCCall(
      path: route.method, metadata: HTTPGateway.metadata(of: request),
      peer: request.peer, over: request.connection)
    if unary != nil {
      try await answerUnary(call, route, request, writer)
    } else {
      try await answerStream(call, route, request, writer)
    }
  }

  static func metadata(of request: HTTPRequest) -> [String: String] {
    var metadata: [String: String] = [:]
    for name in ["authorization", "token", "grpc-metadata-hasleader"] {
      guard let value = request.headers.first(name: name) else { continue }
      metadata[name.replacingOccurrences(of: "grpc-metadata-", with: "")] = value
    }
    return metadata
  }

  private func answerUnary(
    _ call: GRPCCall, _ route: Transcoding, _ request: HTTPRequest, _ writer: HTTPResponseWriter
  ) async throws {
    do {
      let bytes = try route.request(request.body)
      let timeout = request.headers.first(name: "grpc-timeout").flatMap(parseTimeout)
      let result = await HTTPGateway.within(timeout) { await services.unary(call, bytes) }
      let response = try route.response(try result.get())
      do {
        try await writer.respond(.ok, HTTPGateway.jsonHeaders, response)
      } catch {
        call.answer.lose()
      }
    } catch {
      call.answer.lose()
      try await writer.respond(error.httpStatus, HTTPGateway.jsonHeaders, error.json)
    }
  }

  private static func within(
    _ timeout: Duration?,
    _ body: @escaping @Sendable () async -> Result<[UInt8], GRPCStatus>
  ) async -> Result<[UInt8], GRPCStatus> {
    guard let timeout else { return await body() }
    let late = GRPCStatus(.deadlineExceeded, "context deadline exceeded")
    return await withTaskGroup(of: Result<[UInt8], GRPCStatus>.self) { group in
      group.addTask { await body() }
      group.addTask {
        // If the sleep is cancelled, the result below is ignored.
        try? await Task.sleep(for: timeout)
        return .failure(late)
      }
      let first = await group.next() ?? .failure(late)
      group.cancelAll()
      return first
    }
  }

  /// Sends each response of a streaming method at once, as one line of JSON. If the call fails
  /// after its start, the last line is the error.
  private func answerStream(
    _ call: GRPCCall, _ route: Transcoding, _ request: HTTPRequest, _ writer: HTTPResponseWriter
  ) async throws {
    let (requests, feed) = AsyncStream.makeStream(of: [UInt8].self)
    do {
      for object in JSONText.objects(in: request.body) { feed.yield(try route.request(object)) }
    } catch {
      return try await writer.respond(error.httpStatus, HTTPGateway.jsonHeaders, error.json)
    }
    // A watch lasts until the client leaves. Other methods see the end of the requests here, which
    // ends a renewal of leases after its answers.
    if !route.method.hasSuffix("/Watch") { feed.finish() }
    try await writer.begin(.ok, HTTPGateway.jsonHeaders)
    let status = await withTaskCancellationHandler {
      await services.streaming(call, requests) { bytes in
        let message = try route.response(bytes)
        try await writer.piece(HTTPGateway.line("result", message) + Array("\n".utf8))
      }
    } onCancel: {
      feed.finish()
    }
    if status.code != .ok {
      try await writer.piece(HTTPGateway.line("error", status.json) + Array("\n".utf8))
    }
    try await writer.end()
  }
}
