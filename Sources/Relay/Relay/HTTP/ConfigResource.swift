import ConfigSyncClient
import EtcdAPI
import GRPCServer
import Identity
import NIOHTTP1
import RecordModel
import RelayCore
import Store

/// The resource `/config/v1/PREFIX`: a prefix as typed JSON, with long polling.
struct ConfigResource: Sendable {
  struct Response {
    var status: HTTPResponseStatus
    var headers: HTTPHeaders = [:]
    var body: [UInt8] = []
  }

  /// The parts of a prefix that a caller may use.
  struct Access {
    var user: String
    var readsSecrets: Bool
    var readsCandidates: Bool = false
    var mayReport: Bool = false
  }

  let relay: RelayParts
  let contents: PrefixContents
  let polls: PollBoard
  let logins: BasicLogins
  let commits: CommitFinder
  let restoreGuard = ClientRestoreGuard()

  func answer(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async throws {
    var response: Response
    do throws(ConfigProblem) {
      response = try await admitting(HTTPCaller(of: request)) { () throws(ConfigProblem) in
        try await self.response(to: request)
      }
    } catch {
      let text: String = "{\"error\": \(Quoting.double(error.message))}\n"
      response = Response(status: error.status, body: Array(text.utf8))
      if error.status == .unauthorized {
        response.headers.add(name: "www-authenticate", value: "Bearer")
        response.headers.add(
          name: "www-authenticate", value: #"Basic realm="configsync", charset="UTF-8""#)
      }
      if error.status == .serviceUnavailable {
        response.headers.add(name: "retry-after", value: "1")
      }
      if error.status == .methodNotAllowed {
        response.headers.add(name: "allow", value: "GET, HEAD, DELETE")
      }
    }
    if !response.body.isEmpty, !response.headers.contains(name: "content-type") {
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
    let credential: Credential = try await credential(of: request.caller)
    let generation: UInt64 = relay.authority.generation
    let access: Access = try await access(of: credential, to: request)
    guard http.method != .DELETE else { return try remove(request, with: access) }
    let ticket: PollBoard.Ticket = try ticket(for: request.subject)
    defer { polls.leave(ticket) }
    var poll = ConfigPoll(
      request, at: self, as: credential, granted: (access, generation), ticket: ticket)
    var response: Response = try await poll.run(for: request.caller)
    if request.wantsCommit, let commit: CommitID = await poll.commit() {
      response.headers.add(name: "configsync-commit", value: commit.text)
    }
    return response
  }

  /// Returns true if the caller needs an issuer's token with a role.
  func needsIssuer(_ caller: HTTPCaller) -> Bool {
    caller.isUncertified && relay.settings.listenerTLS.invitesCertificate
  }

  /// Returns a response if a caller without a certificate has a role before and after it, since it may take minutes.
  func admitting(_ caller: HTTPCaller, to respond: () async throws(ConfigProblem) -> Response)
    async throws(ConfigProblem) -> Response
  {
    guard needsIssuer(caller) else { return try await respond() }
    let gate = UncertifiedCallers(authority: relay.authority)
    let proof: Credential
    do { proof = try await gate.admit(caller) } catch { throw ConfigProblem(error) }
    let response: Response = try await respond()
    do { try await gate.confirm(proof) } catch { throw ConfigProblem(error) }
    return response
  }

  /// Returns a credential that stays valid while a request waits.
  func credential(of caller: HTTPCaller) async throws(ConfigProblem) -> Credential {
    guard let login: String = caller.login else {
      return await relay.authority.pinned(caller.credential)
    }
    return await relay.authority.pinned(try await logins.credential(for: login))
  }

  func ticket(for subject: String) throws(ConfigProblem) -> PollBoard.Ticket {
    guard let ticket: PollBoard.Ticket = polls.enter(for: subject) else {
      throw ConfigProblem(.serviceUnavailable, relay.clientLog.refuse(at: .waitingRequests))
    }
    return ticket
  }

  private func remove(_ request: ConfigRequest, with access: Access) throws(ConfigProblem)
    -> Response
  {
    guard let instance: String = request.instance else {
      throw ConfigProblem(.badRequest, "DELETE ends an instance, and needs Configsync-Instance")
    }
    // Without the content, the instance's last record counts.
    let content: PrefixContent? =
      access.mayReport ? try? contents.content(of: request.subject) : nil
    polls.remove(
      after: polls.poll(request, by: instance, user: access.user, ticket: nil),
      from: access.readsCandidates ? content : content?.unstaged, as: request.farewell)
    return Response(status: .noContent)
  }

  /// Returns false if the caller may read a range only without its secrets.
  ///
  /// - Throws: a denial if it may not read the range at all.
  func readsSecrets(in range: KeyRange, as credential: Credential) async throws(GRPCStatus) -> Bool
  {
    if case .all = try await relay.authority.check(.range(RangeQuery(range)), of: credential) {
      true
    } else {
      false
    }
  }

  /// Returns true if a caller's follower of a prefix can be a canary.
  func takesCandidates(of folder: String, as credential: Credential) async -> Bool {
    // A denial is the answer.
    guard (try? await relay.authority.checkMayReport(on: folder, as: credential)) != nil else {
      return false
    }
    return
      (try? await readsSecrets(in: KeyRange(subject: CandidateKeys.prefix + folder), as: credential))
      == true
  }

  func access(of credential: Credential, to request: ConfigRequest)
    async throws(ConfigProblem)
    -> Access
  {
    let authority: Authority = relay.authority
    func readsAll(of folder: String) async throws(GRPCStatus) -> Bool {
      try await readsSecrets(in: KeyRange(subject: folder), as: credential)
    }
    do throws(GRPCStatus) {
      var access: Access = Access(
        user: try await authority.permit(for: credential).user,
        readsSecrets: try await readsAll(of: request.subject))
      guard request.instance != nil, relay.settings.writesRecords else { return access }
      // As with the library, a missing permission for records or candidates does not keep the live keys from a service.
      access.mayReport =
        (try? await authority.checkMayReport(on: request.folder, as: credential)) != nil
      if !access.mayReport { relay.clientLog.noteUnreported(user: access.user, of: request.folder) }
      let readsCandidates: Bool? = try? await readsAll(of: CandidateKeys.prefix + request.subject)
      access.readsCandidates =
        access.readsSecrets && readsCandidates == true && !request.traits.isJob
      return access
    } catch {
      throw ConfigProblem(error)
    }
  }
}
