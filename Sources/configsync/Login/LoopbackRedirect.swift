import Foundation
import GRPCServer
import HostProcess
import Identity
import NIOHTTP1
import TextCoding

/// A listener on this machine to which the issuer redirects the browser (RFC 8252, section 7.3).
struct LoopbackRedirect {
  /// Time that a person has for the issuer's pages, after which the login fails.
  private static let timeout: Duration = .seconds(600)

  private let host: String
  private let port: Int
  private let path: String

  init(url: String) throws {
    guard
      let match = url.wholeMatch(
        of: #/http://(localhost|127\.0\.0\.1|\[::1\]):([0-9]{1,5})(/[A-Za-z0-9._~/-]*)?/#),
      let port: Int = Int(match.2), port <= UInt16.max
    else {
      throw CommandFailure(
        .unknown, "--redirect-url must be http://127.0.0.1:PORT/PATH, or use localhost or [::1]")
    }
    self.host = String(match.1)
    self.port = port
    self.path = String(match.3 ?? "")
  }

  /// Listens until a browser returns with `state`.
  ///
  /// - Parameter ready: gets the redirect URL, with the port that was bound.
  /// - Returns: that URL, and the decoded query of the browser's request.
  func receive(state: String, ready: (String) throws -> Void) async throws -> (
    url: String, query: [String: String]
  ) {
    let (queries, feed) = AsyncStream.makeStream(
      of: [String: String].self, bufferingPolicy: .bufferingOldest(1))
    let listener: GRPCListener = try await listen { request, writer in
      let query = Dictionary(QueryParameters(request.query).all.filter { !$0.value.isEmpty }) { $1 }
      // Any local process or web page can send a request, so one without the state changes nothing.
      let isAwaited: Bool = query["state"] == state
      let text: String =
        isAwaited
        ? "You can close this page. configsync shows the result in the terminal.\n"
        : "This request does not belong to the running 'configsync login'.\n"
      // The code is valid even if the browser has left.
      try? await writer.respond(
        isAwaited ? .ok : .badRequest,
        ["content-type": "text/plain; charset=utf-8", "cache-control": "no-store"], Array(text.utf8)
      )
      if isAwaited { feed.yield(query) }
    }
    let url: String = "http://\(host):\(listener.ports[0])\(path)"
    do {
      try ready(url)
    } catch {
      try await listener.shutDown()
      throw error
    }
    async let _: Void = {
      // The sleep is cancelled once the browser has returned.
      try? await Task.sleep(for: LoopbackRedirect.timeout)
      feed.finish()
    }()
    let query: [String: String]? = await queries.first { _ in true }
    try await listener.shutDown()
    guard let query else {
      throw CommandFailure(
        .unknown, "the browser did not return in time. Check that the issuer allows \(url)")
    }
    return (url, query)
  }

  private func listen(_ handler: @escaping HTTPHandler) async throws -> GRPCListener {
    do {
      return try await GRPCListener(
        services: GRPCServices(), http: handler,
        addresses: [ListenAddress(host == "[::1]" ? "::1" : "127.0.0.1", port)], threads: 1)
    } catch {
      throw CommandFailure(
        .unknown,
        "can't listen on \(host):\(port): \(ListenProblem.text(of: error)). "
          + "Use another --redirect-url, or --device")
    }
  }

  /// Starts the program in `BROWSER`, or the desktop's browser, and does not wait for it.
  static func openBrowser(at url: String) {
    let variables: [String: String] = ProcessInfo.processInfo.environment
    let hasDesktop: Bool = ["DISPLAY", "WAYLAND_DISPLAY"].contains { variables[$0] != nil }
    let chosen: [String] = (variables["BROWSER"] ?? "").split(separator: ":").map(String.init)
    var options: ChildProcess.Options = ChildProcess.Options()
    options.group = .session
    options.input = .null
    options.output = .null
    options.error = .null
    // If none starts, the person opens the printed URL.
    for program in chosen + (hasDesktop ? ["xdg-open"] : [])
    where (try? ChildProcess([program, url], options: options)) != nil {
      return
    }
  }
}
