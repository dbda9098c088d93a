package import Cluster
package import Encryption
import EtcdProtos
package import GRPCServer
import Identity
package import Logging
import Store
import SwiftProtobuf

/// The options of the etcd services.
package struct ServiceOptions: Sendable {
  /// The binary logarithm of bcrypt's rounds (`--bcrypt-cost`); etcd's default.
  package var bcryptCost = 10
  package var tokens = TokenSetting.simple
  /// Time without an event after which a watch gets a progress notification, if it asked for them;
  /// etcd's default.
  package var progressInterval = Duration.seconds(600)
  /// Largest number of operations in a transaction (`--max-txn-ops`). A nested transaction may have
  /// as many as the levels around it leave.
  package var transactionOperations = TransactionLimits.operations

  /// Takes the CN of a client's certificate for its user, as etcd does; else its one URI.
  package var usesCommonNames = false
  /// The only user who is admitted while authentication is disabled; nil admits everyone.
  package var initialAdmin: String?
  /// Returns the fingerprints of the revoked client certificates, for relays.
  package var revocations: @Sendable () -> [UInt64] = { [] }
  /// Returns the prefixes of the sources that have, or have not, caught up since a restore.
  package var sourcePrefixes: @Sendable () async throws -> SourcePrefixes =
    { SourcePrefixes() }
  /// Asks all members for their status.
  package var peers: @Sendable () async throws -> [PeerStatus] = { [] }
  /// The log of administrative and refused requests; nil for none.
  package var audit: AuditLog?
  package var userLimits = UserLimits()
  /// The OpenID Connect issuers whose tokens are accepted, too.
  package var issuers: TrustedIssuers = TrustedIssuers()
  /// The logger for refused requests.
  package var logger: Logger = Logger(label: "configsync.api")
  /// The keeper of the member's keyring; nil for one without a master key.
  package var keeper: KeyringKeeper?
  /// Describes each of the member's certificates that expires soon.
  package var expiringCertificates: @Sendable () -> [String] = { [] }

  package init() {}
}

/// Returns all services of the API for a member, and their logins.
///
/// - Throws: `TokenSettingError` if a key can't be used. Any other error means that generated code
///   is broken.
package func etcdServices(
  for member: ClusterMember, options: ServiceOptions = ServiceOptions()
) async throws -> (services: GRPCServices, logins: MemberLogins) {
  var services = GRPCServices()
  let own: any TokenScheme =
    switch options.tokens {
    case .simple: SimpleTokens(member: member)
    case .jwt(let setting): try await JWTTokens(setting)
    }
  let tokens = IssuerTokens(
    issuers: options.issuers, others: own, member: member, signIns: SignInRecord(of: member))
  let keeper =
    try options.keeper ?? KeyringKeeper(readSettings: { .init() }, stored: { member.store.keyring })
  let base = ServiceBase(member: member, options: options, tokens: tokens, keeper: keeper)
  KVService(base: base).register(in: &services)
  WatchService(base: base).register(in: &services)
  LeaseService(base: base).register(in: &services)
  LockService(base: base).register(in: &services)
  ElectionService(base: base).register(in: &services)
  MaintenanceService(base: base).register(in: &services)
  ClusterService(base: base).register(in: &services)
  AuthService(base: base).register(in: &services)
  ConfigurationService(base: base).register(in: &services)
  SecretsService(base: base).register(in: &services)
  HealthService(member: member).register(in: &services)
  try ReflectionService().register(in: &services)
  return (services, MemberLogins(base: base, services: services))
}

/// The parts that all services share: the member, response headers, and the conversion of typed
/// functions to gRPC methods.
final class ServiceBase: Sendable {
  let member: ClusterMember
  let options: ServiceOptions
  let tokens: IssuerTokens
  let refusals: TokenRefusalLog
  /// Limits the log lines of denied requests.
  let denials: LogLimiter = LogLimiter()
  let encryption: MemberEncryption
  /// The shares of users; nil without limits.
  let shares: UserShares?
  let passwords: Passwords

  init(
    member: ClusterMember, options: ServiceOptions, tokens: IssuerTokens, keeper: KeyringKeeper
  ) {
    (self.member, self.options, self.tokens) = (member, options, tokens)
    refusals = TokenRefusalLog(logger: options.logger)
    encryption = MemberEncryption(member, keeper)
    shares = options.userLimits.isUnlimited ? nil : UserShares(options.userLimits)
    passwords = Passwords(cost: options.bcryptCost)
  }

  /// Returns a response header. `revision` is 0 where etcd sends none.
  func header(revision: Int64) -> Etcdserverpb_ResponseHeader {
    ResponseHeader(
      clusterID: member.clusterID, memberID: member.id, revision: revision, term: member.term
    ).message
  }

  /// Returns the bytes of the same header.
  func encodedHeader(revision: Int64) -> [UInt8] {
    ResponseHeader(
      clusterID: member.clusterID, memberID: member.id, revision: revision,
      term: member.term
    ).encoded
  }

  /// Throws if there is no leader and the client has sent `hasleader`, which asks for an error
  /// instead of a wait.
  func checkLeader(_ call: GRPCCall) throws(GRPCStatus) {
    if call.metadata["hasleader"] == "true", member.status.leader == 0 {
      throw .noLeader
    }
  }

  /// Throws if this member is a learner, so that the client asks a voter. A learner answers only
  /// for itself and for its own data.
  func checkVoter() throws(GRPCStatus) {
    if member.isLearner { throw .notSupportedForLearner }
  }

  /// Throws if this member is fenced, because its state differs from that of the other members, so
  /// that the client asks another member.
  private func checkSound() throws(GRPCStatus) {
    if member.isFenced { throw .fenced }
  }

  /// Holds a request until a new data directory has the cluster's state.
  private func awaitFirstSync() async throws(GRPCStatus) {
    guard (try? await member.readBarrier()) == nil else { return }
    var status: GRPCStatus = .noLeader
    status.detail = "this member has a new data directory, and has not caught up yet"
    throw status
  }

  /// Returns a unary method that calls a typed function.
  ///
  /// - Parameters:
  ///   - tellsOfItself: true if the request is about the member, which then answers even while
  ///     fenced.
  ///   - place: the threads that run the body.
  func unary<Request: Message, Response: Message>(
    tellsOfItself: Bool = false, runs place: GRPCMethod.Place = .elsewhere,
    _ body: @escaping @Sendable (Request, Session) async throws -> Response
  ) -> GRPCMethod {
    encodedUnary(tellsOfItself: tellsOfItself, runs: place) { (request: Request, session) in
      try await body(request, session).serializedBytes()
    }
  }

  /// Returns a unary method whose function encodes the response itself, for instance away from the
  /// event loop.
  func encodedUnary<Request: Message>(
    tellsOfItself: Bool = false, runs place: GRPCMethod.Place = .elsewhere,
    _ body: @escaping @Sendable (Request, Session) async throws -> [UInt8]
  ) -> GRPCMethod {
    unary(
      Request.self, tellsOfItself: tellsOfItself, runs: place, reading: ServiceBase.decode, body)
  }

  /// Returns a unary method for requests that are read without their message, on the event loop.
  func unary<Request: FastRequest>(
    shortcut: UnaryShortcut? = nil,
    _ body: @escaping @Sendable (Result<Request, GRPCStatus>, Session) async throws -> [UInt8]
  ) -> GRPCMethod {
    unary(Request.Wire.self, runs: .onEventLoop, shortcut: shortcut, reading: Request.read, body)
  }

  /// Returns a unary method that reads its requests by itself.
  ///
  /// - Parameters:
  ///   - message: the type of the request, of which the audit log takes the names.
  ///   - read: reads the bytes of a request as far as `body` needs it.
  func unary<Request: Message, Input: Sendable>(
    _ message: Request.Type, tellsOfItself: Bool = false,
    runs place: GRPCMethod.Place = .elsewhere, shortcut: UnaryShortcut? = nil,
    reading read: @escaping @Sendable ([UInt8]) throws(GRPCStatus) -> Input,
    _ body: @escaping @Sendable (Input, Session) async throws -> [UInt8]
  ) -> GRPCMethod {
    let isAdministrative = Request.self is any AdministrativeRequest.Type
    return .unary(
      { [self] call, bytes in
        let session = session(call)
        do {
          if !tellsOfItself { try checkSound() }
          try checkLeader(call)
          if !tellsOfItself, member.needsFirstSync { try await awaitFirstSync() }
          try session.checkAdmitted()
          if shares != nil { try await take(bytes.count, call, session) }
          let input = try read(bytes)
          let isAudited = try isAdministrative && ServiceBase.changes(bytes, as: Request.self)
          let user = isAudited ? await session.audit.user(of: session) : nil
          do {
            let answer = try await body(input, session)
            if isAudited { session.audit.note(user, about: names(in: bytes, as: Request.self)) }
            // If the member was fenced meanwhile, the answer may be wrong. `fenced` would suggest
            // that nothing was done, but the request may have taken effect.
            if !tellsOfItself, member.isFenced { throw GRPCStatus.serverStopped }
            return .success(answer)
          } catch {
            if isAudited || GRPCStatus(error).isRefusal {
              let known = isAudited ? user : await session.audit.user(of: session)
              session.audit.note(known, error, about: names(in: bytes, as: Request.self))
            }
            throw error
          }
        } catch {
          return .failure(
            await status(of: error, in: session) { try? Request(serializedBytes: bytes) })
        }
      }, runs: place, shortcut: shortcut)
  }

  private static func changes<Request: Message>(
    _ bytes: [UInt8], as type: Request.Type
  ) throws(GRPCStatus) -> Bool {
    let request: Request = try decode(bytes)
    return (request as? any AdministrativeRequest)?.changes == true
  }

  /// Returns the names in a request that was read before.
  private func names<Request: Message>(
    in bytes: [UInt8], as type: Request.Type
  ) -> [String: String] {
    guard let request: Request = try? ServiceBase.decode(bytes) else { return [:] }
    return auditNames(of: request)
  }

  /// Counts a request for the limits of its user.
  func take(_ bytes: Int, _ call: GRPCCall, _ session: Session) async throws {
    guard let shares else { return }
    let user = await session.audit.user(of: session)
    // A login over a connection comes before its user is known.
    let isKnown = user != nil || !member.store.auth.isEnabled
    try shares.take(
      bytes, of: await session.limited(), over: isKnown ? call.connection : nil,
      at: ContinuousClock.now.secondsSinceStart)
  }

  /// Returns the status of a failed call, with the cause of a refusal.
  private func status(
    of error: any Error, in session: Session, request: () -> (any Message)? = { nil }
  ) async -> GRPCStatus {
    let status: GRPCStatus = await session.explainingToken(
      GRPCStatus(error, ifUnknown: logInternalError))
    return await session.explainingDenial(status, of: request)
  }

  private func logInternalError(_ error: any Error) {
    member.logError("a request failed with an internal error", cause: "\(error)")
  }

  func session(_ call: GRPCCall) -> Session { Session(of: call, base: self) }

  /// Returns a streaming method. An error that `body` throws becomes the status of the call.
  func streaming(
    _ body:
      @escaping @Sendable (AsyncStream<[UInt8]>, GRPCResponseWriter, Session) async throws -> Void
  ) -> GRPCMethod {
    .streaming { [self] call, requests, writer in
      let session = session(call)
      do {
        try checkSound()
        try checkLeader(call)
        if member.needsFirstSync { try await awaitFirstSync() }
        try session.checkAdmitted()
        try await take(0, call, session)
        try await session.untilTokenExpires {
          try await self.whileLed(call) { try await body(requests, writer, session) }
        }
        // If the member was fenced meanwhile, `body` has ended for that reason, which the client
        // must learn.
        try checkSound()
        return .ok
      } catch {
        if GRPCStatus(error).isRefusal {
          session.audit.note(await session.audit.user(of: session), error, about: [:])
        }
        return await status(of: error, in: session)
      }
    }
  }

  /// Runs `body`. If the client has sent `hasleader`, ends it once there has been no leader for a
  /// few election timeouts.
  private func whileLed(
    _ call: GRPCCall, _ body: @escaping @Sendable () async throws -> Void
  ) async throws {
    guard call.metadata["hasleader"] == "true" else { return try await body() }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await body() }
      group.addTask { [member] in
        try await member.waitUntilLeaderless(
          forElectionTimeouts: ServiceBase.electionsWithoutLeader)
        throw GRPCStatus.noLeader
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }

  /// Election timeouts without a leader after which a stream with `hasleader` ends; etcd's.
  private static let electionsWithoutLeader = 3

  static func decode<Request: Message>(_ bytes: [UInt8]) throws(GRPCStatus) -> Request {
    do {
      return try Request(serializedBytes: bytes)
    } catch {
      throw GRPCStatus(.internalError, "grpc: error unmarshalling request")
    }
  }
}
