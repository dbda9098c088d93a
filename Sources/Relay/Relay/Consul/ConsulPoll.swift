import GRPCServer
import NIOHTTP1
import RecordModel
import RelayCore
import Store
import Synchronization

/// A read of Consul's KV API, which may block.
struct ConsulPoll: LongPoll {
  private struct Grant {
    var ranges: [KeyRange]
    var generation: UInt64
    var readsSecrets: Bool = true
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
    guard grant.readsSecrets || !content.hasSecrets else { throw .forbiddenSecrets }
    // The client expects its whole tree, and would drop the keys that a mistyped --prefix leaves out.
    if !request.form.isSingleKey, subject != "/", !relay.scope.contains(folder: subject + "/"),
      let range: KeyRange = resource.contents.firstNeverFilled(
        of: grant.ranges, empty: content.emptyRanges)
    {
      let prefix = String(decoding: range.start.bytes, as: UTF8.self)
      throw ConfigProblem(
        .forbidden,
        "the relay follows only a part of \(oneLine(subject)), and has seen no keys under \(oneLine(prefix)): check its --prefix"
      )
    }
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
    return try deliver(
      at: content.revision, over: held(beside: content).map { .revision($0) } ?? .nothing,
      with: contact
    ) {
      .respond(response(with: content, at: content.index))
    }
  }

  /// Returns the revision that the client has; nil if it has none.
  private func held(beside content: ConsulContent) -> Int64? {
    guard request.forgetsIndex else { return request.index?.revision }
    let caller = ConsulContent.Caller(credential: credential, address: request.address)
    return content.callersAhead.withLock { callers in
      guard let revision: Int64 = request.index?.revision else { return callers[caller] }
      if revision > content.revision,
        !relay.keeper.isOnline || relay.keeper.origin.isLagging(under: subject),
        callers.count < PermitLimits.callers
      {
        callers[caller] = revision
      }
      return revision
    }
  }

  /// Clients name a prefix without its final slash, which covers more than a permission for that prefix does.
  private func grant() async throws(ConfigProblem) -> Grant {
    if let granted, granted.generation == relay.authority.generation { return granted }
    do {
      return try await grant(for: request.key)
    } catch {
      guard error.status == .forbidden, !request.form.isSingleKey, request.folder != request.key
      else { throw error }
      return try await grant(for: request.key + "/")
    }
  }

  private func grant(for key: String) async throws(ConfigProblem) -> Grant {
    var grant = Grant(ranges: followedRanges(at: key), generation: relay.authority.generation)
    // A 404 would make the client use its defaults.
    guard !grant.ranges.isEmpty else {
      throw ConfigProblem(.forbidden, "the relay does not follow \(oneLine(key)): see its --prefix")
    }
    do throws(GRPCStatus) {
      for range in grant.ranges where try await !resource.readsSecrets(in: range, as: credential) {
        grant.readsSecrets = false
      }
    } catch {
      throw ConfigProblem(error)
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
    let headers: HTTPHeaders = [
      "X-Consul-Index": "\(index.rawValue)", "X-Consul-KnownLeader": "\(isOnline)",
      "X-Consul-LastContact": isOnline
        ? "0" : "\(Int64(relay.keeper.staleness / .milliseconds(1)))",
      "content-type": request.form == .raw ? "text/plain; charset=utf-8" : "application/json",
      "vary": "accept-encoding",
    ]
    return content.body?.response(with: headers, for: request.caller)
      ?? .init(status: .notFound, headers: headers)
  }
}
