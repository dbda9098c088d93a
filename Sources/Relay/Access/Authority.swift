import ConfigSyncClient
import EtcdAPI
import EtcdProtos
import GRPCServer
import Logging
import Store
import SwiftProtobuf
import Synchronization

/// Checks a relay's callers against the cluster's permissions, of which it keeps a cache.
final class Authority: Sendable {
  /// An entry of the cache on the disk. That without a caller has the version.
  struct Saved: Sendable {
    var request: Configsync_V1_RightsRequest
    var response: Configsync_V1_RightsResponse
  }

  private struct State {
    var kind: Upstream.Kind = .current
    /// The response without a caller; nil until the cluster has given one.
    var version: Permit?
    var versionAskedAt: ContinuousClock.Instant?
    var problem: String?
    /// The permits of certificates and of proven callers. Only those of the current generation count.
    var permits:
      [Credential: (permit: Permit, generation: UInt64, usedAt: ContinuousClock.Instant)] = [:]
    var tokens: [String: (caller: Configsync_V1_ProvenCaller, checkedAt: ContinuousClock.Instant)] =
      [:]
    var pending: [PendingCheck: Task<Permit, any Error>] = [:]
    var savedVersion: UInt64 = 0
  }

  private struct PendingCheck: Hashable {
    var credential: Credential
    var generation: UInt64
  }

  private let upstream: Upstream
  private let keeper: ReplicaKeeper
  private let probes: AccessProbes
  private let logger: Logger
  private let state: Mutex<State> = Mutex(State())
  private let changes: Atomic<UInt64> = Atomic(0)

  init(upstream: Upstream, keeper: ReplicaKeeper, probes: AccessProbes, logger: Logger) {
    self.upstream = upstream
    self.keeper = keeper
    self.probes = probes
    self.logger = logger
  }

  var trustsAll: Bool { upstream.settings.trustsLocalCallers }
  /// A number that grows whenever the permissions may have changed.
  var generation: UInt64 { changes.load(ordering: .acquiring) }

  /// The reason why no caller can be checked; nil if they can.
  var obstacle: String? {
    trustsAll ? nil : state.withLock { $0.version == nil ? $0.problem ?? "it is starting" : nil }
  }

  // MARK: - Checks

  /// Returns a caller's permit, which may be a refusal.
  func permit(for credential: Credential) async throws(GRPCStatus) -> Permit {
    if trustsAll { return .open }
    let (version, generation): (Permit?, UInt64) = state.withLock { ($0.version, self.generation) }
    guard let version else {
      throw GRPCStatus.noLeader.with(detail: "the relay can't check its callers: \(obstacle ?? "")")
    }
    guard version.response.authEnabled else { return version }
    switch credential {
    case .token where version.needsProbes: return version
    case .token(let token): return try await permit(forToken: token, in: generation)
    case .certificate where !version.needsProbes, .proven where !version.needsProbes:
      let cached: Permit? = state.withLock { state in
        guard state.permits[credential]?.generation == generation else { return nil }
        state.permits[credential]?.usedAt = .now
        return state.permits[credential]?.permit
      }
      if let cached { return cached }
      return try await ask(about: credential, in: generation)
    case .none, .certificate, .proven:
      var refusal: Configsync_V1_RightsResponse = version.response
      refusal.refusal = .unknownUser
      if credential != .none { refusal.detail = "in front of etcd, a relay accepts only tokens" }
      return Permit(refusal)
    }
  }

  /// Checks an operation, and returns the secrets that the caller sees in it.
  func check(_ operation: Store.Operation, of credential: Credential) async throws(GRPCStatus)
    -> Permit.Sight
  {
    let permit: Permit = try await permit(for: credential)
    if permit.needsProbes {
      try permit.checkCaller()
      try await probes.check(operation, token: credential.token)
      return .all
    }
    do {
      return try permit.check(operation)
    } catch {
      // The permission may have been granted a moment ago.
      let askedAt: ContinuousClock.Instant? = state.withLock { $0.versionAskedAt }
      let isRecent: Bool = askedAt.map { $0.duration(to: .now) < RelayLimits.denialAge } ?? false
      guard !isRecent, keeper.isOnline, (try? await refreshVersion()) == true else { throw error }
      return try await self.permit(for: credential).check(operation)
    }
  }

  /// Returns the credential for a stream, which keeps its caller after the token has expired.
  func pinned(_ credential: Credential) async -> Credential {
    guard case .token = credential, let permit: Permit = try? await permit(for: credential),
      permit.response.hasCaller
    else { return credential }
    return .proven(permit.response.caller)
  }

  private func permit(forToken token: String, in generation: UInt64) async throws(GRPCStatus)
    -> Permit
  {
    guard let known = state.withLock({ $0.tokens[token] }) else {
      return try await ask(about: .token(token), in: generation)
    }
    if known.checkedAt.duration(to: .now) > RelayLimits.tokenLifetime {
      do {
        return try await ask(about: .token(token), in: generation)
      } catch {
        guard known.checkedAt + RelayLimits.tokenLifetime * 2 > keeper.contact else { throw error }
      }
    }
    return try await permit(for: .proven(known.caller))
  }

  /// Asks the cluster once for all requests of a caller.
  private func ask(about credential: Credential, in generation: UInt64) async throws(GRPCStatus)
    -> Permit
  {
    guard keeper.isOnline else {
      throw GRPCStatus.noLeader.with(
        detail: "the relay can't reach the cluster, and does not know this caller's permissions")
    }
    let check: PendingCheck = PendingCheck(credential: credential, generation: generation)
    let task: Task<Permit, any Error>? = state.withLock { state in
      if let task = state.pending[check] { return task }
      guard state.pending.count < RelayLimits.pendingChecks else { return nil }
      // The task is unstructured, since it must outlive the request that happens to start it.
      state.pending[check] = Task { [self] in
        defer { self.state.withLock { $0.pending[check] = nil } }
        let permit: Permit = Permit(try await upstream.rights(credential.request))
        remember(permit, for: check)
        return permit
      }
      return state.pending[check]
    }
    guard let task else { throw .tooManyRequests }
    do {
      return try await task.value
    } catch {
      throw GRPCStatus.noLeader.with(detail: "the relay can't check this caller: \(error)")
    }
  }

  private func remember(_ permit: Permit, for check: PendingCheck) {
    state.withLock { state in
      var credential: Credential = check.credential
      if case .token(let token) = credential {
        state.tokens[token] = nil
        guard permit.response.hasCaller, state.tokens.count < RelayLimits.cachedCallers else {
          return
        }
        state.tokens[token] = (permit.response.caller, .now)
        credential = .proven(permit.response.caller)
      }
      guard check.generation == generation,
        state.permits[credential] != nil || state.permits.count < RelayLimits.cachedCallers
      else { return }
      state.permits[credential] = (permit, generation, state.permits[credential]?.usedAt ?? .now)
      if case .certificate = credential { state.savedVersion += 1 }
    }
  }

  // MARK: - Following the cluster

  func connect(to kind: Upstream.Kind) async {
    state.withLock { state in
      state.kind = kind
      state.versionAskedAt = nil
    }
    await poll()
  }

  /// Asks for the version of the permissions, and logs a failure.
  func poll() async {
    do {
      try await refreshVersion()
    } catch let status as RawStatus {
      // A relay that may not ask would never hear of a revocation.
      let isNew: Bool = state.withLock { state in
        if state.version != nil { changes.add(1, ordering: .releasing) }
        state.savedVersion += state.version == nil ? 0 : 1
        state.version = nil
        return exchange(&state.problem, with: "\(status)") != "\(status)"
      }
      if isNew {
        logger.error("the relay can't check its callers", metadata: ["reason": "\(status)"])
      }
    } catch {
      // The follower reports an upstream that is unreachable.
    }
  }

  /// Asks for the version of the permissions, and returns true if it has changed.
  @discardableResult
  func refreshVersion() async throws -> Bool {
    guard !trustsAll else { return false }
    let now: ContinuousClock.Instant = .now
    let last: State = state.withLock {
      State(kind: $0.kind, version: $0.version, versionAskedAt: $0.versionAskedAt)
    }
    var response: Configsync_V1_RightsResponse = Configsync_V1_RightsResponse()
    if last.kind == .current {
      response = try await upstream.rights(Configsync_V1_RightsRequest())
    } else {
      // etcd logs each refused probe. While callers are probed, it doesn't matter if that has become needless.
      let isRecent: Bool = last.versionAskedAt.map { now - $0 < RelayLimits.tokenLifetime } ?? false
      if isRecent, last.version?.needsProbes == true { return false }
      response.authEnabled = try await probes.isAuthEnabled(at: upstream.scope.anchor)
    }
    return state.withLock { state in
      guard state.versionAskedAt.map({ $0 < now }) ?? true else { return false }
      state.versionAskedAt = now
      state.problem = nil
      guard state.version?.response != response else { return false }
      state.version = Permit(response)
      state.savedVersion += 1
      changes.add(1, ordering: .releasing)
      return true
    }
  }

  /// Asks for the version on behalf of a child relay.
  func confirmVersion() async throws(GRPCStatus) {
    do {
      try await refreshVersion()
    } catch {
      throw GRPCStatus.noLeader.with(detail: "the relay can't check its callers: \(error)")
    }
  }

  /// Renews all permits after a change, so that their callers are still known in an outage.
  func renewPermits() async {
    let credentials: [Credential] = state.withLock { Array($0.permits.keys) }
    let generation: UInt64 = generation
    await credentials.forEach(atATime: RelayLimits.parallelChecks) { credential in
      guard self.state.withLock({ $0.permits[credential]?.generation != generation }) else {
        return
      }
      // A caller whose permit is not renewed is checked at its next request.
      _ = try? await self.ask(about: credential, in: generation)
    }
  }

  /// Forgets the callers that have been away for long. The time of an outage does not count.
  func forgetIdleCallers() {
    let contact: ContinuousClock.Instant = keeper.contact
    probes.forgetOld()
    state.withLock { state in
      state.tokens = state.tokens.filter {
        $0.value.checkedAt + RelayLimits.tokenLifetime * 2 > contact
      }
      state.permits = state.permits.filter {
        $0.value.usedAt + RelayLimits.permitLifetime > contact
      }
    }
  }

  // MARK: - The disk

  /// A number that grows with each change of `saved`.
  var savedVersion: UInt64 { state.withLock { $0.savedVersion } }

  /// The version and the permits of certificates. Tokens are never saved.
  var saved: [Saved] {
    state.withLock { state in
      guard let version: Permit = state.version else { return [] }
      let permits: [Saved] = state.permits.compactMap { credential, entry in
        guard case .certificate = credential, entry.generation == generation else { return nil }
        return Saved(request: credential.request, response: entry.permit.response)
      }
      return [Saved(request: Credential.none.request, response: version.response)]
        + permits.sorted {
          $0.request.certificate.names.lexicographicallyPrecedes($1.request.certificate.names)
        }
    }
  }

  func restore(_ saved: [Saved]) {
    state.withLock { state in
      state.version = saved.first.map { Permit($0.response) }
      for entry in saved.dropFirst() {
        state.permits[Credential(entry.request)] = (Permit(entry.response), generation, .now)
      }
    }
  }
}

extension Configsync_V1_RightsRequest.Certificate {
  fileprivate var names: [String] { [commonName] + uris }
}

extension Array where Element: Sendable {
  /// Calls `body` for all elements, with a limited number of calls in progress.
  func forEach(atATime limit: Int, _ body: @escaping @Sendable (Element) async -> Void) async {
    await withTaskGroup(of: Void.self) { group in
      for (index, element) in enumerated() {
        if index >= limit { await group.next() }
        group.addTask { await body(element) }
      }
    }
  }
}
