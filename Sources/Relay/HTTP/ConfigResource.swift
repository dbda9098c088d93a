import ConfigModel
import ConfigSyncClient
import EtcdAPI
import GRPCServer
import NIOHTTP1
import Store

/// The resource `/config/v1/PREFIX`: a prefix as typed JSON, with long polling.
struct ConfigResource: Sendable {
  private struct Response {
    var status: HTTPResponseStatus
    var headers: HTTPHeaders = [:]
    var body: [UInt8] = []
  }

  /// The parts of a prefix that a caller may use.
  private struct Access {
    var user: String
    var readsSecrets: Bool
    var readsCandidates: Bool = false
    var mayReport: Bool = false
  }

  let relay: RelayParts
  let contents: PrefixContents
  let polls: PollBoard

  func answer(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async throws {
    var response: Response
    do throws(ConfigProblem) {
      response = try await self.response(to: request)
    } catch {
      let text: String = "{\"error\": \(Quoting.double(error.message))}\n"
      response = Response(status: error.status, body: Array(text.utf8))
      if error.status == .unauthorized {
        response.headers.add(name: "www-authenticate", value: "Bearer")
      }
      if error.status == .serviceUnavailable {
        response.headers.add(name: "retry-after", value: "1")
      }
      if error.status == .methodNotAllowed {
        response.headers.add(name: "allow", value: "GET, HEAD, DELETE")
      }
    }
    if !response.body.isEmpty {
      response.headers.add(name: "content-type", value: "application/json")
    }
    response.headers.add(name: "cache-control", value: "no-store")
    if !relay.keeper.isOnline {
      response.headers.add(
        name: "configsync-stale", value: "\(relay.keeper.staleness.components.seconds)")
    }
    try await writer.respond(response.status, response.headers, response.body)
  }

  private func response(to http: HTTPRequest) async throws(ConfigProblem) -> Response {
    guard [.GET, .HEAD, .DELETE].contains(http.method) else {
      throw ConfigProblem(.methodNotAllowed, "the configuration is read-only: change it in Git")
    }
    let request: ConfigRequest = try ConfigRequest(http)
    guard relay.scope.contains(folder: request.folder) else {
      throw ConfigProblem(
        .notFound, "the relay does not follow \(oneLine(request.folder)): see its --prefix")
    }
    let credential: Credential = await relay.authority.pinned(request.credential)
    guard http.method == .DELETE else { return try await poll(request, as: credential) }
    guard let instance: String = request.instance else {
      throw ConfigProblem(.badRequest, "DELETE ends an instance, and needs Configsync-Instance")
    }
    let user: String = try await access(of: credential, to: request).user
    polls.remove(instance: instance, of: request.folder, user: user)
    return Response(status: .noContent)
  }

  private func poll(_ request: ConfigRequest, as credential: Credential) async throws(ConfigProblem)
    -> Response
  {
    let deadline: ContinuousClock.Instant = .now + request.wait
    var generation: UInt64 = relay.authority.generation
    var access: Access = try await self.access(of: credential, to: request)
    guard let ticket: PollBoard.Ticket = polls.enter(for: request.folder) else {
      throw ConfigProblem(.serviceUnavailable, relay.clientLog.refuse(at: .waitingRequests))
    }
    defer { polls.leave(ticket) }
    var outcome: Result<Response, ConfigProblem> = .success(Response(status: .notModified))
    for await _ in ticket.wakes {
      let content: PrefixContent = try contents.content(of: request.folder)
      if generation != relay.authority.generation {
        generation = relay.authority.generation
        access = try await self.access(of: credential, to: request)
      }
      do {
        let version: PrefixContent.Version = try choose(
          from: content, for: request, access: access, ticket: ticket)
        let headers: HTTPHeaders = [
          "etag": "\"\(version.tag)\"", "configsync-revision": "\(content.position.revision)",
        ]
        guard request.knownVersions.contains(version.tag) else {
          return Response(status: .ok, headers: headers, body: version.body)
        }
        outcome = .success(Response(status: .notModified, headers: headers))
      } catch {
        // A running service waits for a commit that repairs its prefix, instead of asking again and again.
        guard [.notFound, .unprocessableEntity].contains(error.status),
          !request.knownVersions.isEmpty
        else { throw error }
        outcome = .failure(error)
      }
      guard .now < deadline else { break }
      polls.wake(ticket, at: deadline)
    }
    return try outcome.get()
  }

  private func choose(
    from content: PrefixContent, for request: ConfigRequest, access: Access,
    ticket: PollBoard.Ticket
  ) throws(ConfigProblem) -> PrefixContent.Version {
    guard access.readsSecrets || !content.hasSecrets else {
      throw ConfigProblem(.forbidden, "the prefix has secrets, which this user may not read")
    }
    guard let instance: String = request.instance, access.mayReport else {
      return try content.live.get()
    }
    return try polls.choose(
      from: access.readsCandidates ? content : content.unstaged, for: request, instance: instance,
      user: access.user, ticket: ticket
    ).get()
  }

  private func access(of credential: Credential, to request: ConfigRequest)
    async throws(ConfigProblem)
    -> Access
  {
    let authority: Authority = relay.authority
    func readsAll(of folder: String) async throws(GRPCStatus) -> Bool {
      let sight: Permit.Sight = try await authority.check(
        .range(RangeQuery(KeyRange(folder: folder))), of: credential)
      if case .all = sight { return true } else { return false }
    }
    do throws(GRPCStatus) {
      var access: Access = Access(
        user: try await authority.permit(for: credential).user,
        readsSecrets: try await readsAll(of: request.folder))
      guard request.instance != nil, relay.settings.writesRecords else { return access }
      // As with the library, a missing permission for records or candidates does not keep the live keys from a service.
      access.mayReport =
        (try? await authority.checkMayReport(on: request.folder, as: credential)) != nil
      if !access.mayReport { relay.clientLog.noteUnreported(user: access.user, of: request.folder) }
      let readsCandidates: Bool? = try? await readsAll(of: CandidateKeys.prefix + request.folder)
      access.readsCandidates = access.readsSecrets && readsCandidates == true
      return access
    } catch {
      throw ConfigProblem(error)
    }
  }
}
