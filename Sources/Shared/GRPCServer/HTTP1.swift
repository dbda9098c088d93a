package import Identity
package import NIOHTTP1

/// A complete HTTP request.
package struct HTTPRequest: Sendable {
  package var method: HTTPMethod
  /// The path without the query.
  package var path: String
  /// The text after the question mark, still percent-encoded.
  package var query: String
  package var headers: HTTPHeaders
  package var body: [UInt8]
  /// The client's certificate, if it has shown one.
  package var peer: PeerCertificate?
  /// The connection of the request; nil in a test without one.
  package var connection: ClientConnection?
  package var version: HTTPVersion = .http1_1
}

extension HTTPRequest {
  init(
    _ head: HTTPRequestHead, body: [UInt8] = [], from peer: PeerCertificate? = nil,
    over connection: ClientConnection? = nil
  ) {
    let target = HTTPRequest.target(of: head)
    let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
    self.init(
      method: head.method, path: String(parts.first ?? ""),
      query: parts.count > 1 ? String(parts[1]) : "", headers: head.headers, body: body,
      peer: peer, connection: connection, version: head.version)
  }

  /// Returns the path with the query, also if a proxy has sent a whole URL (RFC 9112, section
  /// 3.2.2).
  private static func target(of head: HTTPRequestHead) -> Substring {
    let uri = head.uri[...]
    guard let scheme = ["http://", "https://"].first(where: { uri.lowercased().hasPrefix($0) })
    else { return uri }
    let rest = uri.dropFirst(scheme.count)
    guard let path = rest.firstIndex(where: { $0 == "/" || $0 == "?" }) else { return "/" }
    return rest[path] == "/" ? rest[path...] : "/" + rest[path...]
  }
}

/// The sender of one HTTP response, whole or in pieces.
package struct HTTPResponseWriter: Sendable {
  enum Part: Sendable {
    case head(HTTPResponseStatus, HTTPHeaders)
    case body([UInt8])
    case end
  }

  /// The part of a shared body that is copied for a client at a time, so that slow readers hold little memory.
  private static let pieceBytes: Int = 256 << 10
  /// The size up to which a body is sent together with its head and its end.
  static let smallBodyBytes: Int = 16 << 10

  /// Writes parts on the event loop. Each call costs two thread switches.
  let send: @Sendable ([Part]) async throws -> Void

  /// Sends a complete response.
  ///
  /// - Throws: `GRPCStatus` if the client has gone.
  package func respond(
    _ status: HTTPResponseStatus, _ headers: HTTPHeaders = [:], _ body: [UInt8]
  ) async throws {
    var headers = headers
    headers.replaceOrAdd(name: "content-length", value: String(body.count))
    let head: Part = .head(status, headers)
    guard body.count > HTTPResponseWriter.smallBodyBytes else {
      return try await send(body.isEmpty ? [head, .end] : [head, .body(body), .end])
    }
    try await send([head])
    for start in stride(from: 0, to: body.count, by: HTTPResponseWriter.pieceBytes) {
      try await send([.body(Array(body[start...].prefix(HTTPResponseWriter.pieceBytes)))])
    }
    // The client has the whole answer now, and may leave at once. An error would undo a lock that it holds.
    try? await send([.end])
  }

  /// Starts a response. `piece` then sends parts of its body, each at once, and `end` completes it.
  package func begin(_ status: HTTPResponseStatus, _ headers: HTTPHeaders) async throws {
    try await send([.head(status, headers)])
  }

  /// Sends a part of the body, and waits while the client is slow to read.
  package func piece(_ bytes: [UInt8]) async throws { try await send([.body(bytes)]) }
  package func end() async throws { try await send([.end]) }
}

/// The function that answers plain HTTP requests on the port of the gRPC services.
package typealias HTTPHandler = @Sendable (HTTPRequest, HTTPResponseWriter) async -> Void
