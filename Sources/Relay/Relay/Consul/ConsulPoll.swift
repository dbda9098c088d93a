import GRPCServer
import NIOHTTP1
import RecordModel
import RelayCore
import Store

/// A read of Consul's KV API, which may block.
struct ConsulPoll: LongPoll {
  private struct Grant {
    var ranges: [KeyRange]
    var generation: UInt64
    var readsSecrets: Bool = true
    /// The ranges that the caller may not read, with the error. They only matter if they have keys.
    var denied: [(range: KeyRange, problem: ConfigProblem)] = []
    /// True if the read covers more than the relay follows.
    var isClipped: Bool = false
  }

  let resource: ConfigResource
  let ticket: PollBoard.Ticket
  let arrival: ContinuousClock.Instant = .now
  private let request: ConsulRequest
  private let credential: Credential
  private var granted: Grant?

  init(
    _ request: ConsulRequest, at resource: ConfigResource, as credential: Credential,
    ticket: PollBoard.Ticket
  ) {
    self.request = request
    self.resource = resource
    self.credential = credential
    self.ticket = ticket
  }

  var wait: Duration { request.wait }
  var subject: String { request.key }

  mutating func look(with contact: Delivery.Contact) async throws(ConfigProblem) -> PollStep {
    let grant: Grant = try await grant()
    granted = grant
    if request.isConsistent, contact != .confirmed {
      if contact == .online { return .confirm }
      guard relay.settings.servesStale else {
        throw unavailable("a consistent read needs --serve-stale")
      }
    }
    let content: ConsulContent = try resource.contents.content(
      of: .init(key: Key(request.key), ranges: grant.ranges, form: request.form), in: request.folder
    )
    if let denial = grant.denied.first(where: { !content.emptyRanges.contains($0.range) }) {
      throw denial.problem
    }
    guard grant.readsSecrets || !content.hasSecrets else { throw .forbiddenSecrets }
    if grant.isClipped { relay.clientLog.noteClippedRead(of: subject) }
    if let key: Key = content.withheld {
      throw ConfigProblem(.serviceUnavailable, relay.settings.explainWithheldSecret(key))
    }
    if content.hasSecrets {
      for range in grant.ranges { await relay.noteSecretRead(of: range, by: credential) }
    }
    if let index: ConsulIndex = request.index,
      index.hasContent(of: content.index, lastPut: content.lastPut)
    {
      return .wait(.success(response(with: content, at: index)))
    }
    // A 404 would make the client drop its configuration.
    if content.body == nil, request.index?.revision ?? 0 > content.revision,
      relay.keeper.origin.awaitsSource
    {
      return .wait(
        .failure(
          ConfigProblem(.serviceUnavailable, "the store is empty, and older than the client's keys")
        ))
    }
    return try deliver(
      at: content.revision, over: request.index.map { .revision($0.revision) } ?? .nothing,
      with: contact
    ) {
      .respond(response(with: content, at: content.index))
    }
  }

  /// Clients name a prefix without its final slash, which covers more than a permission for that prefix does.
  private func grant() async throws(ConfigProblem) -> Grant {
    if let granted, granted.generation == relay.authority.generation { return granted }
    let whole: Grant = try await grant(for: request.key)
    guard !whole.denied.isEmpty, !request.form.isSingleKey, request.folder != request.key else {
      return whole
    }
    return try await grant(for: request.key + "/")
  }

  private func grant(for key: String) async throws(ConfigProblem) -> Grant {
    var grant = Grant(ranges: followedRanges(at: key), generation: relay.authority.generation)
    // A 404 would make the client use its defaults.
    guard !grant.ranges.isEmpty else {
      throw ConfigProblem(.forbidden, "the relay does not follow \(oneLine(key)): see its --prefix")
    }
    grant.isClipped =
      !request.form.isSingleKey && grant.ranges != [.prefix(Key(key))]
      && !grant.ranges.contains(.prefix(Key(key + "/")))
    for range in grant.ranges {
      do throws(GRPCStatus) {
        if try await !resource.readsSecrets(in: range, as: credential) {
          grant.readsSecrets = false
        }
      } catch {
        guard case let problem = ConfigProblem(error), problem.status == .forbidden else {
          throw ConfigProblem(error)
        }
        grant.denied.append((range, problem))
      }
    }
    return grant
  }

  private func followedRanges(at key: String) -> [KeyRange] {
    let whole: KeyRange = request.form.isSingleKey ? .single(Key(key)) : .prefix(Key(key))
    if relay.scope.contains(folder: key) || relay.keeper.served?.replica.covers(whole) == true {
      return [whole]
    }
    return request.form.isSingleKey
      ? [] : relay.scope.required.filter { whole.contains($0.start) }.merged
  }

  private func response(with content: ConsulContent, at index: ConsulIndex)
    -> ConfigResource.Response
  {
    let isOnline: Bool = relay.keeper.isOnline
    var headers: HTTPHeaders = [
      "X-Consul-Index": "\(index.rawValue)", "X-Consul-KnownLeader": "\(isOnline)",
      "X-Consul-LastContact": isOnline
        ? "0" : "\(Int64(relay.keeper.staleness / .milliseconds(1)))",
      "content-type": request.form == .raw ? "text/plain; charset=utf-8" : "application/json",
      "vary": "accept-encoding",
    ]
    if granted?.isClipped == true {
      headers.add(name: "X-Consul-Results-Filtered-By-ACLs", value: "true")
    }
    return content.body?.response(with: headers, for: request.caller)
      ?? .init(status: .notFound, headers: headers)
  }
}
