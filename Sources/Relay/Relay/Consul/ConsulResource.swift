import GRPCServer
import Identity
import NIOHTTP1
import RecordModel

/// The routes under `/v1/`: Consul's KV reads, and the three routes without which its clients don't start.
struct ConsulResource: Sendable {
  /// The logins, permissions, cache and waiting requests are those of `/config/v1`.
  let shared: ConfigResource

  func answer(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async throws {
    let caller: HTTPCaller = ConsulRequest.caller(of: request)
    var response: ConfigResource.Response
    do throws(ConfigProblem) {
      response = try await shared.admitting(caller) { () throws(ConfigProblem) in
        try await self.response(to: request)
      }
    } catch {
      if [.unauthorized, .forbidden].contains(error.status) {
        shared.relay.clientLog.noteDenial(of: request.path, because: error.message)
      }
      let hint: String =
        error.status == .unauthorized && !shared.needsIssuer(caller)
        ? ". Use USER:PASSWORD as the Consul token" : ""
      response = .init(
        status: error.status == .unauthorized ? .forbidden : error.status,
        headers: ["content-type": "text/plain; charset=utf-8"],
        body: Array("configsync: \(error.message + hint)\n".utf8))
      if error.status == .methodNotAllowed {
        response.headers.add(name: "allow", value: "GET, HEAD")
      }
    }
    response.headers.add(name: "cache-control", value: "no-store")
    response.headers.add(name: "x-content-type-options", value: "nosniff")
    try await writer.respond(response.status, response.headers, response.body)
  }

  private func response(to http: HTTPRequest) async throws(ConfigProblem) -> ConfigResource.Response
  {
    let isKV: Bool = (http.path + "/").hasPrefix(ConsulRequest.root + "/")
    let fixed: String? = isKV ? nil : try fixedBody(for: http)
    guard http.method == .GET || http.method == .HEAD else {
      throw ConfigProblem(.methodNotAllowed, "the configuration is read-only: change it in Git")
    }
    if let fixed {
      if let obstacle: String = shared.relay.obstacle {
        throw ConfigProblem(.serviceUnavailable, obstacle)
      }
      return .init(
        status: .ok,
        headers: [
          "content-type": "application/json", "X-Consul-Index": "1",
          "X-Consul-KnownLeader": "\(shared.relay.keeper.isOnline)", "X-Consul-LastContact": "0",
        ], body: Array(fixed.utf8))
    }
    let request = try ConsulRequest(http)
    let credential: Credential = try await shared.credential(of: request.caller)
    let ticket: PollBoard.Ticket = try shared.ticket(for: request.folder)
    defer { shared.polls.leave(ticket) }
    var poll = ConsulPoll(request, at: shared, as: credential, ticket: ticket)
    return try await poll.run(for: request.caller)
  }

  private func fixedBody(for http: HTTPRequest) throws(ConfigProblem) -> String {
    switch http.path {
    case "/v1/status/leader":
      Quoting.double(http.headers.first(name: "host") ?? shared.relay.settings.name)
    case "/v1/agent/self":
      #"{"Config":{"NodeName":\#(Quoting.double(shared.relay.settings.name))}}"#
    // Only a health check gets this. A client that watches the catalog would lose all its services.
    case "/v1/catalog/services"
    where !["index=", "wait=", "stale"].contains(where: { http.query.contains($0) })
      && http.headers.first(name: "user-agent")?.hasPrefix("Go-http-client") != true:
      "{}"
    default:
      throw ConfigProblem(
        .notImplemented,
        "a relay serves only Consul's KV reads; discovery, sessions and transactions need Consul")
    }
  }
}
