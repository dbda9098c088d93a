import NIOHTTP1
import Synchronization

/// Applies a `PagePolicy` to the HTTP requests and WebSockets of a listener.
final class PageGuard: Sendable {
  /// The most reasons that are logged. A page can make up any number of them.
  private static let loggedReasons: Int = 32

  private let policy: PagePolicy
  private let logged: Mutex<Set<String>> = Mutex([])

  init(_ policy: PagePolicy) { self.policy = policy }

  func guarding(_ handler: @escaping HTTPHandler, at address: ListenAddress?) -> HTTPHandler {
    { [self] request, writer in
      switch policy.verdict(on: request, at: address) {
      case .answer: await handler(request, writer)
      case .refuse(let reason):
        if logged.withLock({ $0.count < Self.loggedReasons && $0.insert(reason).inserted }) {
          policy.log(reason)
        }
        // The client may have gone.
        try? await writer.respond(
          .forbidden, ["content-type": "text/plain; charset=utf-8"], Array("\(reason)\n".utf8))
      case .share(let origin):
        let sharing: HTTPResponseWriter = writer.adding([
          "access-control-allow-origin": origin, "access-control-expose-headers": "*",
          "vary": "origin",
        ])
        guard request.method == .OPTIONS else { return await handler(request, sharing) }
        try? await sharing.respond(
          .ok,
          [
            "access-control-allow-methods": "POST, GET, OPTIONS, PUT, DELETE",
            "access-control-allow-headers": "*, authorization",
          ], [])
      }
    }
  }

  /// A socket that is not accepted gets the plain answer, and so the refusal.
  func guarding(_ service: WebSocketService, at address: ListenAddress?) -> WebSocketService {
    WebSocketService(
      accept: { [policy] request in
        if case .refuse = policy.verdict(on: request, at: address) { return nil }
        return service.accept(request)
      }, body: service.body)
  }
}

extension HTTPResponseWriter {
  fileprivate func adding(_ fields: HTTPHeaders) -> HTTPResponseWriter {
    HTTPResponseWriter { parts in
      try await send(
        parts.map { part in
          guard case .head(let status, var headers) = part else { return part }
          headers.add(contentsOf: fields)
          return .head(status, headers)
        })
    }
  }
}
