import Cluster
import Crypto
import Encryption
import GRPCServer
import Identity
import Store

/// A call's access to the member, with the rights of its caller. Services read and change the store
/// only through a session, so that none can forget to check the rights, to encrypt or to decrypt.
final class Session: Sendable {
  let base: ServiceBase
  let call: GRPCCall
  /// The caller, if it was determined for the whole call.
  private let known: Caller?
  /// The caller's own permissions, if the session reads beyond them with secrets masked; otherwise nil.
  let unmasked: Rights?

  init(of call: GRPCCall, base: ServiceBase) {
    (self.call, self.base, known, unmasked) = (call, base, nil, nil)
  }

  init(_ session: Session, knowing caller: Caller, masking unmasked: Rights? = nil) {
    (call, base, known) = (session.call, session.base, caller)
    self.unmasked = unmasked ?? session.unmasked
  }

  var member: ClusterMember { base.member }
  var encryption: MemberEncryption { base.encryption }
  /// The shares of users; nil without limits.
  var shares: UserShares? { base.shares }
  var refusals: TokenRefusalLog { base.refusals }
  var answer: UndeliveredAnswer { call.answer }
  var isStreamFromGo: Bool { call.isStreamFromGo }
  /// The user that the client's certificate names.
  var certified: String? { call.peer?.user(byCommonName: base.options.usesCommonNames) }
  var token: String? { call.metadata["token"] ?? call.metadata["authorization"] }

  var secrets: SecretsView { SecretsView(of: call) }

  var audit: CallAudit {
    CallAudit(
      log: base.options.audit, member: member, path: call.path, address: call.connection?.address)
  }

  private var isAdmittedWithoutAuth: Bool {
    base.options.initialAdmin.map { $0 == certified } ?? true
  }

  /// Throws while a member that requires permissions has none. The status is that of an outage, because a denial
  /// would make relays erase their last good copy.
  func checkAdmitted() throws(GRPCStatus) {
    guard base.options.initialAdmin != nil, !member.store.isAuthEnabled, !isAdmittedWithoutAuth
    else { return }
    var status: GRPCStatus = .noLeader
    status.detail =
      "this cluster admits only its administrator until permissions are enabled, as by 'configsync bootstrap finish' (Helm chart: auth.permissions.enabled)"
      + (certified.map {
        ". This certificate's user is \(TokenRefusal.quoted($0.description))"
      } ?? "")
    throw status
  }

  /// Runs a stream for as long as a new request with the same issuer's token would be served.
  func untilTokenExpires(_ stream: @escaping @Sendable () async throws -> Void) async throws {
    guard member.store.isAuthEnabled, let token, token.utf8.contains(UInt8(ascii: ".")),
      await base.tokens.isOfIssuer(token), let deadline = await TokenDeadline(of: token)
    else { return try await stream() }
    try await deadline.limit(stream)
  }

  /// Returns a session for a stream, which keeps its caller even if a password's token expires. The rights
  /// are still checked each time: they end if the user is deleted or the password changes.
  func pinned() async -> Session {
    guard let caller = try? await caller(), caller != .nobody else { return self }
    return Session(self, knowing: caller)
  }

  /// Returns a session for a read-only operation, which has determined its caller. If the caller may only read
  /// the keys without secrets, the session reads as the cluster and masks them, so it must serve nothing else.
  func reading(_ operation: @autoclosure () -> Store.Operation) async throws(StoreError) -> Session
  {
    let caller: Caller = try await caller()
    // The store reports the error of a caller without permissions.
    guard caller.user != nil, let rights = try? member.store.auth.rights(of: caller),
      rights.allowsOnlyMasked(operation()), base.encryptsSecrets
    else { return Session(self, knowing: caller) }
    return Session(self, knowing: .cluster, masking: rights)
  }

  /// Returns a session that reads a range for the caller, with or without its secrets.
  ///
  /// - Throws: `AuthError` if the caller may not read it.
  func reader(of range: KeyRange) async throws(StoreError) -> Session {
    let reader: Session = try await reading(.range(RangeQuery(range)))
    try await reader.rights().checkRead(range)
    return reader
  }

  /// Returns the user of the call's token, or else of the client's certificate. Without both, or while
  /// authentication is disabled, the caller is `.nobody`.
  ///
  /// - Throws: `AuthError.tokenInvalid`.
  func caller() async throws(StoreError) -> Caller {
    // Most calls end here, without the allocation of another function's frame.
    if let known { return known }
    guard member.store.isAuthEnabled else {
      guard isAdmittedWithoutAuth else { throw .auth(.callerUnknown) }
      return .nobody
    }
    do { return try await provenCaller() } catch { throw .auth(.tokenInvalid) }
  }

  /// Returns the user of the token or certificate, or throws the cause of the token's refusal.
  func provenCaller() async throws(TokenRefusal) -> Caller {
    guard let token, !token.isEmpty else { return certifiedCaller }
    return try await base.tokens.caller(with: token)
  }

  private var certifiedCaller: Caller {
    let auth = member.store.auth
    // A certificate proves its user at every call, so the proof is as new as the permissions.
    guard let certified, auth.users[AuthName(certified)] != nil else { return .nobody }
    return .user(AuthName(certified), provenAt: auth.version.revision)
  }

  /// The result of `caller()`; nil if that would suspend or throw.
  private var immediateCaller: Caller? {
    if let known { return known }
    guard member.store.isAuthEnabled else { return isAdmittedWithoutAuth ? .nobody : nil }
    guard let token, !token.isEmpty else { return certifiedCaller }
    return base.tokens.immediateCaller(with: token)
  }

  /// Returns the name by which the caller is limited: its user, else its address.
  func limited() async -> String {
    let caller = (try? await caller()) ?? .nobody
    return caller.user?.description ?? certified ?? audit.address ?? "a local client"
  }

  /// Returns the caller's rights, as of the entries that this member has applied.
  ///
  /// - Throws: `AuthError.callerUnknown` or `.tokenInvalid`.
  func rights() async throws(StoreError) -> Rights {
    let caller = try await caller()
    return try member.store.auth.rights(of: caller)
  }

  // MARK: - The store

  /// Proposes a change for the caller. A caller without a valid token is refused here, so that the
  /// change is not written to the log.
  ///
  /// - Parameter secretKeys: keys to encrypt, besides those that are encrypted anyway.
  func propose(_ action: Command.Action, encrypting secretKeys: Set<Key> = []) async throws
    -> Outcome
  {
    precondition(unmasked == nil, "a masking session only reads")
    let caller = try await caller()
    if member.store.isAuthEnabled { _ = try member.store.auth.rights(of: caller) }
    // A task allocates memory for each function that it enters, so a store without secrets enters few.
    if !mayEncrypt(secretKeys), action.operation?.putsCiphertext == false {
      let outcome = try await member.propose(action, for: caller)
      // The cluster may have got its first secret meanwhile.
      if !mayHaveSecrets { return outcome }
      if outcome.result != .failure(.staleEncryption) { return try await reveal(outcome) }
    }
    return try await proposeEncrypted(action, secretKeys, for: caller)
  }

  private func proposeEncrypted(
    _ action: Command.Action, _ secretKeys: Set<Key>, for caller: Caller
  ) async throws -> Outcome {
    guard let operation = action.operation else {
      return try await member.propose(action, for: caller)
    }
    let outcome = try await encrypting(operation, secretKeys) { encrypted in
      let outcome = try await member.propose(action.replacing(encrypted), for: caller)
      if case .failure(.staleEncryption) = outcome.result { throw StoreError.staleEncryption }
      return outcome
    } beforeWaiting: {
      guard case .put(let put) = action else { return nil }
      return try await pipeline(put, for: caller)
    }
    return try await reveal(outcome)
  }

  private func reveal(_ outcome: Outcome) async throws -> Outcome {
    var outcome = outcome
    guard mayHaveSecrets, case .success(let result) = outcome.result else { return outcome }
    do {
      outcome.result = .success(try await result.mappingItems(reveal))
    } catch {
      throw GRPCStatus.withheld(because: error)
    }
    return outcome
  }

  /// Grants a lease, unless the caller has reached the limit of its user.
  ///
  /// - Parameter id: 0 for a new one.
  func grantLease(_ id: Int64, ttl: Int64) async throws -> (id: Int64, ttl: Int64) {
    guard let shares else { return try await member.grantLease(id, ttl: ttl, for: caller()) }
    let store = member.store
    return try await shares.addLease(of: limited()) {
      (try? store.lease($0)) ?? nil != nil
    } _: {
      let lease = try await member.grantLease(id, ttl: ttl, for: caller())
      return (lease, lease.id)
    }
  }

  /// Passes the events of a watch to `body` until it returns true, or until unread events are
  /// compacted.
  ///
  /// - Throws: `AuthError` before the first event that the caller may not see; `GRPCStatus`.
  func follow(
    _ request: WatchRequest, _ body: (KeyEvent) async throws -> Bool
  ) async throws {
    try await rights().checkRead(request.range)
    var version = member.store.auth.version
    let stream = member.hub.openStream(for: try await caller())
    defer { stream.close() }
    _ = stream.add(request, id: nil)
    while let deliveries = try await stream.next() {
      for delivery in deliveries {
        if case .compacted = delivery { return }
        guard case .events(_, let history, _) = delivery else { continue }
        if member.store.auth.version != version {
          version = member.store.auth.version
          try await rights().checkRead(request.range)
        }
        for event in try await reveal(history).batches.flatMap(\.events) where try await body(event)
        { return }
      }
    }
    try await checkNotLockedOut()
    throw member.status.isFenced ? .fenced : GRPCStatus(.cancelled, "context canceled")
  }

  /// Returns the answer to a range request if that is small and never blocks; otherwise nil. Its values are
  /// as they are stored.
  func smallAnswer(_ query: RangeQuery) async throws -> RangeAnswer? {
    try await member.store.smallAnswer(query, for: caller())
  }

  /// Returns the result of `smallAnswer`; nil if that would suspend or throw.
  func immediateAnswer(_ query: RangeQuery) -> RangeAnswer? {
    immediateCaller.flatMap { try? member.store.smallAnswer(query, for: $0) }
  }

  /// Returns the answer to a range request, as of the entries that this member has applied. Its values
  /// are as they are stored.
  func answer(_ query: RangeQuery) async throws -> RangeAnswer {
    try await member.store.answer(query, for: caller())
  }

  /// Reads the state that this member has applied. After a read barrier, that is the state of the
  /// cluster.
  func range(_ query: RangeQuery) async throws -> (result: RangeResult, state: StorePosition) {
    var found = try await member.store.range(query, for: caller())
    found.result.items = try await found.result.items.mappingItems(reveal)
    return found
  }

  func authors(of versions: [(key: Key, revision: Revision)]) async throws -> [AuthName?] {
    let reads: [Store.Operation] = versions.map { .range(RangeQuery(.single($0.key))) }
    let reader: Session = try await reading(.transaction(Transaction(success: reads)))
    return try await member.store.authors(of: versions, for: reader.caller())
  }

  func evaluate(
    _ transaction: Transaction
  ) async throws -> (result: TransactionResult, state: StorePosition)? {
    let found = try await encrypting(.transaction(transaction)) {
      encrypted -> (TransactionResult, StorePosition)? in
      guard case .transaction(let transaction) = encrypted else { return nil }
      return try await member.store.evaluate(transaction, for: caller())
    }
    guard mayHaveSecrets, let (result, state) = found else { return found }
    return (try await result.mappingItems(reveal), state)
  }
}
