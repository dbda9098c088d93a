import HostNetwork
import NIOHTTP1

/// Decides which HTTP requests a listener refuses because a web page may have made them. No page can speak gRPC.
package struct PagePolicy: Sendable {
  /// The listeners without TLS on which a request must name a known host.
  package enum HostCheck: Sendable { case none, onLoopback, everywhere }

  enum Verdict: Equatable {
    case answer
    /// The page's origin is listed, so the browser may show it the response.
    case share(origin: String)
    case refuse(reason: String)
  }

  /// The value of `--cors`. `*` stands for all origins.
  package var origins: [String] = []
  /// The names that a request may have as its `Host`, besides loopback. `*` stands for all.
  package var hosts: [String] = []
  package var hostCheck: HostCheck = .none
  /// The origin of the listener's own pages, if a proxy serves them.
  package var ownOrigin: String?
  /// The flag that a refusal names for a host, and the one for an origin; nil if there is none.
  package var flags: (host: String, origin: String?) = ("--host-whitelist", nil)
  /// Gets each reason for a refusal once.
  package var log: @Sendable (String) -> Void = { _ in }

  /// The most characters of a request that a refusal quotes.
  private static let quotedCharacters: Int = 100

  package init() {}

  /// Creates the policy of a member or a relay.
  package init(origins: [String], hosts: [String], hostCheck: HostCheck = .onLoopback) {
    self.origins = origins
    self.hosts = hosts
    self.hostCheck = hostCheck
    flags.origin = "--cors"
  }

  /// - Parameter address: nil for a Unix socket.
  func verdict(on request: HTTPRequest, at address: ListenAddress?) -> Verdict {
    let authority: String = request.headers.first(name: "host")?.lowercased() ?? "localhost"
    // The host comes first: after DNS rebinding, a foreign page has the origin that it asks for.
    if let address, case let host = Self.host(in: authority), !accepts(host, at: address) {
      return .refuse(
        reason: "the host '\(Self.quoted(host))' is not allowed; to accept it, set \(flags.host)")
    }
    let site: String? = request.headers.first(name: "sec-fetch-site")
    guard let origin: String = request.headers.first(name: "origin") else {
      // Browsers send no origin for a script or an image. Following a link is the user's own act.
      let isEmbedded: Bool =
        ["cross-site", "same-site"].contains(site)
        && request.headers.first(name: "sec-fetch-mode") != "navigate"
      return isEmbedded ? .refuse(reason: "a web page may not embed this address") : .answer
    }
    let name: String = origin.lowercased()
    if origins.contains(where: { $0 == "*" || Self.origin(of: $0) == name }) {
      return .share(origin: origin)
    }
    // Some WebSocket libraries send the server's own origin.
    if site == "same-origin" || ownOrigin.map(Self.origin) == name
      || ["http://", "https://"].contains(where: { $0 + authority == name })
    {
      return .answer
    }
    return .refuse(
      reason: "web pages of '\(Self.quoted(origin))' are not allowed"
        + (flags.origin.map { "; to accept them, set \($0)" } ?? ""))
  }

  /// With TLS, the certificate has already tied the name to this server.
  private func accepts(_ host: String, at address: ListenAddress) -> Bool {
    guard !address.isSecure,
      hostCheck == .everywhere || hostCheck == .onLoopback && address.isLoopback
    else { return true }
    return Loopback.contains(host) || host == address.host.lowercased()
      || hosts.contains { $0 == "*" || Self.host(in: $0.lowercased()) == host }
  }

  /// Returns the name or address in `HOST`, `HOST:PORT` or a URL.
  private static func host(in text: String) -> String {
    let authority: Substring =
      (text.firstRange(of: "://").map { text[$0.upperBound...] } ?? text[...])
      .prefix { $0 != "/" }
    if authority.hasPrefix("[") { return String(authority.dropFirst().prefix { $0 != "]" }) }
    return String(authority.count { $0 == ":" } > 1 ? authority : authority.prefix { $0 != ":" })
  }

  /// Returns the origin of a URL as browsers send it.
  private static func origin(of url: String) -> String {
    let parts: [Substring] = url.lowercased().split(separator: "/", maxSplits: 2)
    guard parts.count > 1 else { return url }
    let port: String = parts[0] == "https:" ? ":443" : ":80"
    return parts[0] + "//" + parts[1].dropLast(parts[1].hasSuffix(port) ? port.count : 0)
  }

  private static func quoted(_ text: String) -> String {
    String(text.prefix(quotedCharacters).map { ("!"..."~").contains($0) && $0.isASCII ? $0 : "?" })
  }
}
