import Cluster
import Crypto
import Encryption
import GRPCServer
import Identity
import Store

/// A call's access to the member, with the rights of its caller. Services read and change the store
/// only through a session, so that none can forget to check the rights, to encrypt or to decrypt.
struct Session: Sendable {
  let member: ClusterMember
  private let tokens: any TokenScheme
  private let token: String?
  let encryption: MemberEncryption
  let secrets: SecretsView
  /// The user that the client's certificate names.
  let certified: String?
  let answer: UndeliveredAnswer
  let isStreamFromGo: Bool
  let audit: CallAudit
  /// The shares of users; nil without limits.
  let shares: UserShares?
  /// The caller, if it was determined for the whole call.
  private var known: Caller?

  /// - Parameter usesCommonNames: see `ServiceOptions`.
  init(
    member: ClusterMember, tokens: any TokenScheme, encryption: MemberEncryption, call: GRPCCall,
    audit: CallAudit,
    shares: UserShares?,
    usesCommonNames: Bool = false
  ) {
    self.audit = audit
    self.shares = shares
    certified = call.peer?.user(byCommonName: usesCommonNames)
    self.member = member
    self.tokens = tokens
    self.encryption = encryption
    secrets = call.metadata["configsync-secrets"].flatMap(SecretsView.init) ?? .opened
    answer = call.answer
    isStreamFromGo = call.isStreamFromGo
    token = call.metadata["token"] ?? call.metadata["authorization"]
  }

  /// Returns a session for a stream, which keeps its caller even if the token expires. The rights
  /// are still checked each time: they end if the user is deleted or the password changes.
  func pinned() async -> Session {
    var session = self
    if let caller = try? await caller(), caller != .nobody { session.known = caller }
    return session
  }

  /// Returns a session that has determined its caller, for a call that needs it more than once.
  ///
  /// - Throws: `AuthError.tokenInvalid`.
  func resolved() async throws(StoreError) -> Session {
    var session = self
    session.known = try await caller()
    return session
  }

  /// Returns the user of the call's token, or else of the client's certificate. Without both, or while
  /// authentication is disabled, the caller is `.nobody`.
  ///
  /// - Throws: `AuthError.tokenInvalid`.
  func caller() async throws(StoreError) -> Caller {
    if let known { return known }
    let auth = member.store.auth
    guard auth.isEnabled else { return .nobody }
    guard let token, !token.isEmpty else {
      // A certificate proves its user at every call, so the proof is as new as the permissions.
      guard let certified, auth.users[AuthName(certified)] != nil else { return .nobody }
      return .user(AuthName(certified), provenAt: auth.version.revision)
    }
    guard let caller = await tokens.caller(with: token) else { throw .auth(.tokenInvalid) }
    return caller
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
    let caller = try await caller()
    _ = try member.store.auth.rights(of: caller)
    guard let operation = action.operation else {
      return try await member.propose(action, for: caller)
    }
    var outcome = try await encrypting(operation, secretKeys) { encrypted in
      let outcome = try await member.propose(action.replacing(encrypted), for: caller)
      if case .failure(.staleEncryption) = outcome.result { throw StoreError.staleEncryption }
      return outcome
    }
    guard mayHaveSecrets, case .success(let result) = outcome.result else { return outcome }
    do {
      outcome.result = .success(try await result.mappingItems(reveal))
    } catch {
      throw GRPCStatus(
        .unknown, "configsync: the request was carried out, and its answer is withheld: \(error)")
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
    let stream = member.hub.openStream()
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
    throw member.status.isFenced ? .fenced : GRPCStatus(.cancelled, "context canceled")
  }

  /// Returns the answer to a range request if that is small and never blocks; otherwise nil. Its values are
  /// as they are stored.
  func smallAnswer(_ query: RangeQuery) async throws -> RangeAnswer? {
    try await member.store.smallAnswer(query, for: caller())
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
    try await member.store.authors(of: versions, for: caller())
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
