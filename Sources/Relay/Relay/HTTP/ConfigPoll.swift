import ConfigSyncClient
import NIOHTTP1
import RecordModel
import RelayCore
import Store

/// A GET of `/config/v1`, which may wait for a change.
struct ConfigPoll: LongPoll {
  private typealias Response = ConfigResource.Response

  private let request: ConfigRequest
  let resource: ConfigResource
  private let credential: Credential
  let ticket: PollBoard.Ticket
  /// Nil if the client is no instance.
  private let poll: PollTable.Request?
  let arrival: ContinuousClock.Instant = .now
  private var granted: (access: ConfigResource.Access, generation: UInt64)
  private(set) var wait: Duration
  /// The version that was chosen last, its revision, and its commit if it is a candidate.
  private var chosen: (version: PrefixContent.Version, revision: Int64, candidate: CommitID?)?

  var subject: String { request.subject }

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

  mutating func look(with contact: Delivery.Contact) async throws(ConfigProblem) -> PollStep {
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
    // A saved replica has no candidate to offer, so a canary would switch to the live keys and back.
    if request.process != nil, relay.keeper.isStarting {
      throw unavailable("it has not confirmed the client's candidate yet")
    }
    let content: PrefixContent = try resource.contents.content(of: request.subject)
    if case let generation = relay.authority.generation, generation != granted.generation {
      granted = (try await resource.access(of: credential, to: request), generation)
    }
    if let step: PollStep = hold(at: content, with: contact) { return step }
    let (result, terms) = try choose(from: await addingSiblings(to: content), with: contact)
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
      chosen = (version, content.position.revision, terms.candidate?.commit)
      var headers: HTTPHeaders = headers(of: version, at: revision, terms)
      if terms.candidate != nil { headers.add(contentsOf: wayBack(from: content)) }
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

  /// Returns the commit of the version in the response; nil if it is unknown.
  func commit() async -> CommitID? {
    guard let chosen else { return nil }
    if let candidate: CommitID = chosen.candidate { return candidate }
    return await resource.commits.commit(
      of: chosen.version, for: request.subject, at: chosen.revision)
  }

  /// Returns nil unless the client may have values that the store has lost.
  private mutating func hold(at content: PrefixContent, with contact: Delivery.Contact) -> PollStep?
  {
    guard contact != .offline, let replica: Replica = relay.keeper.served?.replica,
      resource.restoreGuard.suspects(request, of: content, in: replica)
    else { return nil }
    guard contact == .confirmed else { return .confirm }
    guard
      let reason: RestoreWait.Reason = resource.restoreGuard.reason(
        toHold: request, at: content, of: relay.keeper)
    else { return nil }
    wait = min(wait, ClientRestoreGuard.retryInterval)
    return .wait(.failure(ConfigProblem(.serviceUnavailable, reason.description)))
  }

  /// Adds the staged state of the process's other prefixes. If one of them changes too, but the caller can't get its
  /// candidate, the process is no canary.
  private func addingSiblings(to content: PrefixContent) async -> PrefixContent {
    guard content.staged?.selection != nil, !request.siblings.isEmpty else { return content }
    let folders: [String] = request.siblings.filter {
      $0 != request.folder && relay.scope.contains(folder: $0)
    }
    resource.polls.wake(ticket, afterChangesOf: folders)
    var result: PrefixContent = content
    for folder in folders {
      // A prefix without keys has no candidate either.
      guard let staged: CanaryState.Prefix = try? resource.contents.content(of: folder).staged,
        staged.selection != nil || staged.changes != .absent
      else { continue }
      guard await resource.takesCandidates(of: folder, as: credential) else {
        return content.unstaged
      }
      result.siblings.append(staged)
    }
    return result
  }

  /// Returns the headers with which a canary that loses its relay returns to the live keys.
  private func wayBack(from content: PrefixContent) -> HTTPHeaders {
    guard let seconds: Int = content.staged?.selection?.ttlSeconds,
      case .success(let live) = content.live
    else { return [:] }
    return ["configsync-candidate-ttl": "\(seconds)", "configsync-live": live.tag]
  }

  private func choose(from content: PrefixContent, with contact: Delivery.Contact)
    throws(ConfigProblem) -> (Result<PrefixContent.Version, ConfigProblem>, PollTable.Terms)
  {
    let access: ConfigResource.Access = granted.access
    guard access.readsSecrets || !content.hasSecrets else {
      throw .forbiddenSecrets
    }
    guard var poll, access.mayReport else { return (content.live, PollTable.Terms()) }
    poll.isOnline = contact != .offline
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
    var response: Response = version.body.response(with: headers, for: request.caller)
    if request.query.isRaw {
      response.headers.add(name: "content-type", value: "application/octet-stream")
      response.headers.add(name: "x-content-type-options", value: "nosniff")
    } else if version.keys.lacksMarks {
      response.headers.add(name: "configsync-types", value: "guessed")
      relay.clientLog.noteGuessedTypes(of: request.folder)
    }

    if version.hasSecrets {
      relay.clientLog.noteSecretRead(
        of: KeyRange(subject: request.subject), by: granted.access.user)
    }
    return response
  }

}
