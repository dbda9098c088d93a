import ConfigSyncClient
import EtcdAPI
import EtcdProtos
import GRPCServer
import Identity
import Logging
import RelayCore
import Store
import StoreModel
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
    var cache = PermitCache<Credential, Permit>()
    var versionAskedAt: ContinuousClock.Instant?
    var problem: String?
    /// True while the upstream is another cluster than that of the served copy.
    var isForeign: Bool = false
    var pending: [PendingCheck: Task<Permit, any Error>] = [:]
    var savedVersion: UInt64 = 0

    var version: Permit? { cache.version }
  }

  private struct PendingCheck: Hashable {
    var credential: Credential
    var generation: UInt64
  }

  let upstream: Upstream
  private let keeper: ReplicaKeeper
  private let probes: AccessProbes
  private let listenerTLS: TLSIdentity?
  private let logger: Logger
  private let state: Mutex<State> = Mutex(State())
  /// A copy of the cache's generation, which each delivery reads without the lock.
  private let changes: Atomic<UInt64> = Atomic(0)

  init(
    upstream: Upstream, keeper: ReplicaKeeper, probes: AccessProbes, listenerTLS: TLSIdentity?,
    logger: Logger
  ) {
    self.listenerTLS = listenerTLS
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

  var checksCallers: Bool {
    !trustsAll && state.withLock { $0.version?.response.authEnabled == true }
  }

  /// True if the cluster is known to be etcd, even through other relays.
  var followsEtcd: Bool {
    state.withLock { $0.kind == .plain || $0.version?.response.version.isEmpty == true }
  }

  /// True if the upstream responds. It may do so while the replica is stale, as beyond `--max-bytes`.
  private var canAsk: Bool {
    keeper.isOnline
      || state.withLock { $0.versionAskedAt }.map { $0.duration(to: .now) < keeper.timeout } == true
  }

  private var uptime: Duration { ContinuousClock.now.uptime }

  // MARK: - Checks

  /// Returns true if the cluster no longer accepts a token.
  func refuses(token: String) async -> Bool {
    guard let permit: Permit = try? await permit(for: .token(token)) else { return false }
    guard permit.needsProbes else { return (try? permit.checkCaller()) == nil }
    return await probes.refuses(token: token, at: upstream.scope.anchor)
  }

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
      if let cached = state.withLock({ $0.cache.permit(for: credential, at: uptime) }) {
        return cached
      }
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

  /// Returns nil unless the credential is a valid token of an issuer.
  func deadline(of credential: Credential) async -> TokenDeadline? {
    guard case .token(let token) = credential,
      (try? await permit(for: credential))?.response.caller.byIssuer == true
    else { return nil }
    return await TokenDeadline(of: token)
  }

  /// Throws if the cluster refuses an issuer's token that has reached its deadline. During an outage, its last verdict
  /// holds, so that services can still start.
  func checkExpired(_ credential: Credential) async throws(GRPCStatus) {
    guard let permit: Permit = try? await ask(about: credential, in: generation) else { return }
    try permit.checkCaller()
  }

  /// Returns the credential for a stream, which keeps its caller after a password's token has expired.
  func pinned(_ credential: Credential) async -> Credential {
    guard case .token = credential, let permit: Permit = try? await permit(for: credential),
      permit.response.hasCaller
    else { return credential }
    return .proven(permit.response.caller)
  }

  private func permit(forToken token: String, in generation: UInt64) async throws(GRPCStatus)
    -> Permit
  {
    let contact: Duration = keeper.contact.uptime
    switch state.withLock({ $0.cache.state(ofToken: token, at: uptime, contact: contact) }) {
    case .valid(let caller): return try await permit(for: caller)
    case .aging(let caller):
      if canAsk { _ = start(PendingCheck(credential: .token(token), generation: generation)) }
      return try await permit(for: caller)
    case .unchecked(let fallback):
      do {
        return try await ask(about: .token(token), in: generation)
      } catch {
        guard let fallback else { throw error }
        return try await permit(for: fallback)
      }
    }
  }

  /// Asks the cluster once for all requests of a caller.
  private func ask(about credential: Credential, in generation: UInt64) async throws(GRPCStatus)
    -> Permit
  {
    guard canAsk else {
      throw GRPCStatus.noLeader.with(
        detail: state.withLock { $0.isForeign }
          ? "the cluster was restored or replaced, and the relay admits no new caller until its sources have caught up; "
            + "see 'configsync status' and 'configsync resume'"
          : "the relay can't reach the cluster, and does not know this caller's permissions")
    }
    guard let task = start(PendingCheck(credential: credential, generation: generation)) else {
      throw .tooManyRequests
    }
    do {
      return try await task.value
    } catch {
      throw GRPCStatus.noLeader.with(detail: "the relay can't check this caller: \(error)")
    }
  }

  /// Returns the task that makes a check; nil if too many are pending.
  private func start(_ check: PendingCheck) -> Task<Permit, any Error>? {
    state.withLock { state in
      if let task = state.pending[check] { return task }
      guard state.pending.count < RelayLimits.pendingChecks else { return nil }
      // The task is unstructured, since it must outlive the request that happens to start it.
      state.pending[check] = Task { [self] in
        defer { self.state.withLock { $0.pending[check] = nil } }
        let permit: Permit = Permit(try await upstream.rights(check.credential.request))
        // Only the version may say that authentication is disabled.
        guard permit.response.authEnabled else { throw RelayError("the permissions are changing") }
        remember(permit, for: check)
        return permit
      }
      return state.pending[check]
    }
  }

  private func remember(_ permit: Permit, for check: PendingCheck) {
    state.withLock { state in
      var caller: Credential? = check.credential
      if case .token(let token) = check.credential {
        caller = permit.response.hasCaller ? .proven(permit.response.caller) : nil
        state.cache.note(token: token, of: caller, at: uptime)
      }
      guard let caller else { return }
      state.cache.note(permit, for: caller, askedIn: check.generation, at: uptime)
      if case .certificate = caller { state.savedVersion += 1 }
    }
  }

  private func publishGeneration(of state: inout State) {
    let last: UInt64 = changes.exchange(state.cache.generation, ordering: .releasing)
    guard last != state.cache.generation else { return }
    state.savedVersion += 1
    guard let listenerTLS, let version: Permit = state.version else { return }
    listenerTLS.inherit(revocations: version.response.revoked)
    let isPartial: Bool =
      state.kind != .current || version.response.revoked.count >= TLSIdentity.sharedRevocationLimit
    if isPartial, listenerTLS.settings.requiresCertificate,
      listenerTLS.settings.revocationFile.isEmpty
    {
      logger.warning(
        "the upstream does not list all revoked certificates",
        metadata: ["fix": "set --client-crl-file"])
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
  func poll(mayOpen: Bool = false) async {
    do {
      try await refreshVersion(mayOpen: mayOpen)
    } catch let status as RawStatus {
      let denials: [FailureCause] = [
        .permissionDenied, .unauthenticated, .invalidToken, .unsupported,
      ]
      let isNew: Bool = state.withLock { state in
        state.cache.note(denials.contains(status.cause) ? .denied : .unavailable)
        publishGeneration(of: &state)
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
  ///
  /// - Parameter mayOpen: true if the upstream is known to have the replica's history. A new cluster has
  ///   authentication disabled, and would open the last good copy to everyone.
  @discardableResult
  func refreshVersion(mayOpen: Bool = false) async throws -> Bool {
    guard !trustsAll else { return false }
    let now: ContinuousClock.Instant = .now
    let last = state.withLock {
      (kind: $0.kind, version: $0.version, versionAskedAt: $0.versionAskedAt)
    }
    var response: Configsync_V1_RightsResponse = Configsync_V1_RightsResponse()
    if last.kind == .current {
      response = try await upstream.rights(Configsync_V1_RightsRequest())
      // Another cluster's users have no claim to the last good copy.
      if let cluster: UInt64 = keeper.served?.replica.cluster, !response.version.isEmpty,
        !response.version.hasPrefix("\(cluster).")
      {
        state.withLock { $0.isForeign = true }
        return false
      }
    } else {
      // etcd logs each refused probe. While callers are probed, it doesn't matter if that has become needless.
      let isRecent: Bool =
        last.versionAskedAt.map { now - $0 < PermitLimits.tokenLifetime } ?? false
      if isRecent, last.version?.needsProbes == true { return false }
      response.authEnabled = try await probes.isAuthEnabled(at: upstream.scope.anchor)
    }
    return state.withLock { state in
      guard state.versionAskedAt.map({ $0 < now }) ?? true else { return false }
      let opens: Bool = !response.authEnabled && state.version?.response.authEnabled == true
      guard !opens || mayOpen else { return false }
      state.versionAskedAt = now
      state.problem = nil
      state.isForeign = false
      guard state.version?.response != response else { return false }
      state.cache.replaceVersion(with: Permit(response))
      publishGeneration(of: &state)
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
    let credentials: [Credential] = state.withLock { $0.cache.outdated }
    let generation: UInt64 = generation
    await credentials.forEach(atATime: RelayLimits.parallelChecks) { credential in
      // A caller whose permit is not renewed is checked at its next request.
      _ = try? await self.ask(about: credential, in: generation)
    }
  }

  /// Forgets the callers that have been away for long. The time of an outage does not count.
  func forgetIdleCallers() {
    let contact: ContinuousClock.Instant = keeper.contact
    probes.forgetOld()
    state.withLock { $0.cache.forgetIdleCallers(contact: contact.uptime) }
  }

  // MARK: - The disk

  /// A number that grows with each change of `saved`.
  var savedVersion: UInt64 { state.withLock { $0.savedVersion } }

  /// The version and the permits of certificates. Tokens are never saved.
  var saved: [Saved] {
    state.withLock { state in
      guard let version: Permit = state.version else { return [] }
      let permits: [Saved] = state.cache.current.compactMap { credential, permit in
        guard case .certificate = credential else { return nil }
        return Saved(request: credential.request, response: permit.response)
      }
      return [Saved(request: Credential.none.request, response: version.response)]
        + permits.sorted {
          $0.request.certificate.names.lexicographicallyPrecedes($1.request.certificate.names)
        }
    }
  }

  func restore(_ saved: [Saved]) {
    state.withLock { state in
      state.cache.replaceVersion(with: saved.first.map { Permit($0.response) })
      publishGeneration(of: &state)
      for entry in saved.dropFirst() {
        state.cache.note(
          Permit(entry.response), for: Credential(entry.request), askedIn: generation, at: uptime)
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
