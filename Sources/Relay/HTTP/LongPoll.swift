import ConfigSyncClient
import NIOHTTP1
import RecordModel
import RelayCore
import Store

/// A GET of `/config/v1`, which may wait for a change.
struct LongPoll {
  private typealias Response = ConfigResource.Response

  private enum Step {
    case respond(Response)
    /// Wait for a change, and respond with this at the deadline.
    case wait(Result<Response, ConfigProblem>)
    case confirm
  }

  private let request: ConfigRequest
  private let resource: ConfigResource
  private let credential: Credential
  private let ticket: PollBoard.Ticket
  /// Nil if the client is no instance.
  private let poll: PollTable.Request?
  private let arrival: ContinuousClock.Instant = .now
  private var granted: (access: ConfigResource.Access, generation: UInt64)
  private var wait: Duration

  private var relay: RelayParts { resource.relay }

  init(
    _ request: ConfigRequest, at resource: ConfigResource, as credential: Credential,
    granted: (access: ConfigResource.Access, generation: UInt64), ticket: PollBoard.Ticket
  ) {
    self.request = request
    self.resource = resource
    self.credential = credential
    self.granted = granted
    self.ticket = ticket
    poll = request.instance.map {
      resource.polls.poll(request, by: $0, user: granted.access.user, ticket: ticket)
    }
    wait = request.query.wait
  }

  mutating func run() async throws(ConfigProblem) -> ConfigResource.Response {
    var outcome: Result<Response, ConfigProblem> = .success(Response(status: .notModified))
    var wasOnline: Bool = false
    let firstRevision: Revision = relay.keeper.applied
    for await _ in ticket.wakes {
      let contact: Delivery.Contact = relay.keeper.contact(since: arrival)
      // A new version needs a confirmation anyway. Getting it first saves choosing the version twice.
      let expectsChange: Bool =
        wasOnline && .now < arrival + wait && relay.keeper.applied != firstRevision
      var step: Step =
        expectsChange && contact == .online ? .confirm : try await look(with: contact)
      if case .confirm = step {
        let isConfirmed: Bool = (try? await relay.keeper.confirmed()) != nil
        step = try await look(with: isConfirmed ? .confirmed : .offline)
      }
      if case .respond(let response) = step { return response }
      if case .wait(let latest) = step { outcome = latest }
      // A client learns of an outage at once, since it may have another relay.
      guard .now < arrival + wait, relay.keeper.isOnline || !wasOnline else { break }
      wasOnline = relay.keeper.isOnline
      resource.polls.wake(ticket, at: arrival + wait)
    }
    return try outcome.get()
  }

  private mutating func look(with contact: Delivery.Contact) async throws(ConfigProblem) -> Step {
    if let limit: Duration = request.query.maxStale, relay.keeper.staleness > limit {
      if contact == .online { return .confirm }
      guard relay.keeper.isOnline else { throw unavailable("its data is older than maxStale") }
    }
    if request.query.minRevision > 0, relay.keeper.applied.rawValue < request.query.minRevision {
      return contact == .online
        ? .confirm
        : .wait(
          .failure(ConfigProblem(.serviceUnavailable, "the relay has not reached minRevision")))
    }
    let content: PrefixContent = try resource.contents.content(of: request.subject)
    if case let generation = relay.authority.generation, generation != granted.generation {
      granted = (try await resource.access(of: credential, to: request), generation)
    }
    let (result, terms) = try choose(from: content)
    wait = min(wait, terms.longestWait ?? wait)
    let revision: Int64 = max(content.position.revision, request.query.minRevision)
    switch result {
    case .failure(let problem):
      // A running service waits for a commit that repairs its prefix, instead of asking again and again.
      guard [.notFound, .unprocessableEntity].contains(problem.status),
        !request.knownVersions.isEmpty
      else { throw problem }
      // A missing key is a version too, and may be older than the client's.
      return try deliver(at: revision, over: request.held, with: contact) {
        .wait(.failure(problem))
      }
    case .success(let version):
      let headers: HTTPHeaders = headers(of: version, at: revision, terms)
      if request.knownVersions.contains(version.tag) {
        return .wait(.success(Response(status: .notModified, headers: headers)))
      }
      let held: Delivery.Held =
        terms.leavesCandidate && request.held == .unknownAge ? .candidate : request.held
      return try deliver(
        at: revision, over: held, with: contact,
        isTrial: terms.candidate != nil || terms.leavesCandidate
      ) {
        .respond(response(with: version, headers))
      }
    }
  }

  private func deliver(
    at revision: Int64, over held: Delivery.Held, with contact: Delivery.Contact,
    isTrial: Bool = false, _ step: () -> Step
  ) throws(ConfigProblem) -> Step {
    let isLagging: Bool =
      contact != .offline && !isTrial && relay.keeper.origin.isLagging(under: request.subject)
    return switch Delivery(of: revision, over: held, contact: isLagging ? .lagging : contact) {
    case .send: step()
    case .confirm: .confirm
    case .withhold where isLagging:
      .wait(.failure(ConfigProblem(.serviceUnavailable, RestoreWait.reason)))
    case .withhold: throw unavailable("its version may be older than the client's")
    }
  }

  private func choose(from content: PrefixContent) throws(ConfigProblem) -> (
    Result<PrefixContent.Version, ConfigProblem>, PollTable.Terms
  ) {
    let access: ConfigResource.Access = granted.access
    guard access.readsSecrets || !content.hasSecrets else {
      throw ConfigProblem(.forbidden, "the prefix has secrets, which this user may not read")
    }
    guard let poll, access.mayReport else { return (content.live, PollTable.Terms()) }
    return try resource.polls.choose(
      from: access.readsCandidates ? content : content.unstaged, for: poll, ticket: ticket)
  }

  private func headers(
    of version: PrefixContent.Version, at revision: Int64, _ terms: PollTable.Terms
  ) -> HTTPHeaders {
    let suffix: String = terms.candidate.map { "-p\($0.process)" } ?? ""
    var headers: HTTPHeaders = [
      "etag": "\"\(version.tag)\(suffix)\"", "configsync-revision": "\(revision)",
      "vary": "accept-encoding",
    ]
    if let commit: CommitID = terms.candidate?.commit {
      headers.add(name: "configsync-candidate", value: commit.text)
    }
    return headers
  }

  private func response(with version: PrefixContent.Version, _ headers: HTTPHeaders) -> Response {
    var response = Response(status: .ok, headers: headers, body: version.body)
    if request.query.isRaw {
      response.headers.add(name: "content-type", value: "application/octet-stream")
      response.headers.add(name: "x-content-type-options", value: "nosniff")
    } else if version.keys.lacksMarks {
      response.headers.add(name: "configsync-types", value: "guessed")
      relay.clientLog.noteGuessedTypes(of: request.folder)
    }
    if request.acceptsGzip, let body: [UInt8] = version.gzipped {
      response.headers.add(name: "content-encoding", value: "gzip")

      response.body = body
    }
    if version.hasSecrets {
      relay.clientLog.noteSecretRead(
        of: KeyRange(subject: request.subject), by: granted.access.user)
    }
    return response
  }

  private func unavailable(_ reason: String) -> ConfigProblem {
    ConfigProblem(
      .serviceUnavailable, "the relay is out of sync, and \(reason): \(relay.keeper.problem)")
  }
}
