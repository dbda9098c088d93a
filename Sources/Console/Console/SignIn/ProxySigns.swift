import NIOHTTP1

/// Recognizes a request that a reverse proxy has relayed. Its `Host` is then the proxy's choice, and
/// says nothing about where the visitor is.
enum ProxySigns {
  private static let headerNames: Set<String> = [
    "cdn-loop", "cf-connecting-ip", "forwarded", "true-client-ip", "via", "x-client-ip",
    "x-real-ip",
  ]
  private static let headerPrefixes: [String] = [
    "tailscale-", "x-envoy-", "x-forwarded", "x-original-",
  ]
  /// User agents that don't ask to close the connection, unlike many HTTP libraries.
  private static let persistentAgents: [String] = ["Mozilla/", "curl/", "Wget/"]

  /// Returns the first sign of a proxy, for a message; nil if there is none.
  static func first(version: HTTPVersion, headers: HTTPHeaders) -> String? {
    for name in headers.map({ $0.name.lowercased() })
    where headerNames.contains(name) || headerPrefixes.contains(where: name.hasPrefix) {
      return "the header \(name)"
    }
    // By default nginx adds no header. It speaks HTTP/1.0, or replaces or drops `Connection`.
    if version == .http1_0 { return "HTTP/1.0" }
    let agent: String = headers.first(name: "user-agent") ?? ""
    let options: [String] = headers[canonicalForm: "connection"].map { $0.lowercased() }
    if options.contains("close"), persistentAgents.contains(where: agent.hasPrefix) {
      return "Connection: close"
    }
    let isBrowser: Bool = agent.hasPrefix("Mozilla/") && headers.contains(name: "accept-language")
    if isBrowser, version == .http1_1, !options.contains("keep-alive") {
      return "a browser's request without Connection: keep-alive"
    }
    return nil
  }
}
