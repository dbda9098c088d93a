import GRPCServer
import NIOHTTP1

/// The headers that mean the same in all HTTP APIs.
struct HTTPCaller: Sendable {
  var credential: Credential
  /// The encoded user and password of Basic authentication.
  var login: String?
  let acceptsGzip: Bool
  /// See `GRPCCall.isUncertified`.
  let isUncertified: Bool

  init(of request: HTTPRequest) {
    isUncertified = request.isUncertified
    acceptsGzip = request.headers[canonicalForm: "accept-encoding"].contains { coding in
      coding.hasPrefix("gzip") && coding.split(separator: "=").last.flatMap { Double($0) } != 0
    }
    let token: String? = request.headers.first(name: "authorization").map { value in
      value.lowercased().hasPrefix("bearer ") ? String(value.dropFirst("bearer ".count)) : value
    }
    login = token.flatMap {
      $0.lowercased().hasPrefix("basic ") ? String($0.dropFirst("basic ".count)) : nil
    }
    credential = Credential(token: login == nil ? token : nil, peer: request.peer)
  }
}
