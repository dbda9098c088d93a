import Cluster
import Encryption
import EtcdProtos
import GRPCServer
import Store
import SwiftProtobuf

/// The service configsync.v1.Configuration, by which a reconciler publishes a commit that also
/// changes users and roles.
struct ConfigurationService: Sendable {
  let base: ServiceBase

  func register(in services: inout GRPCServices) {
    services.add("/configsync.v1.Configuration/Publish", base.encodedUnary(publish))
    services.add("/configsync.v1.Configuration/Authors", base.unary(authors))
    services.add("/configsync.v1.Configuration/Origin", base.unary(origin))
    services.add("/configsync.v1.Configuration/Login", base.unary(login))
    services.add("/configsync.v1.Configuration/Rights", base.unary(rights))
  }

  /// Limit of the versions in a request, so that none keeps a connection for reads for long.
  private static let versions = 1_000

  private func authors(
    _ request: Configsync_V1_AuthorsRequest, _ session: Session
  ) async throws -> Configsync_V1_AuthorsResponse {
    guard request.versions.count <= ConfigurationService.versions else {
      throw GRPCStatus(.invalidArgument, "configsync: a request can ask for at most 1,000 versions")
    }
    try await base.member.readBarrier()
    let versions = request.versions.map { version in
      (key: Key([UInt8](version.key)), revision: Revision(version.modRevision))
    }
    let authors = try await session.authors(of: versions)
    return .with { $0.users = authors.map { $0?.description ?? "" } }
  }

  private func origin(
    _ request: Configsync_V1_OriginRequest, _ session: Session
  ) async throws -> Configsync_V1_OriginResponse {
    // A member that has joined since the restore learns of it with its first snapshot.
    try await base.member.readBarrier()
    _ = try await session.rights()
    let restored: Revision? = try base.member.store.restoredRevision()
    let prefixes: SourcePrefixes =
      request.listsSources ? try await base.options.sourcePrefixes() : SourcePrefixes()
    return .with { response in
      response.restoredRevision = restored?.rawValue ?? 0
      response.laggingPrefixes = prefixes.lagging
      response.currentPrefixes = prefixes.current
      response.stalePrefixes = prefixes.stale
      response.secretsEpoch = base.member.store.keyring.flatMap(Keyring.epoch) ?? 0
    }
  }

  private func publish(
    _ request: Configsync_V1_PublishRequest, _ session: Session
  ) async throws -> [UInt8] {
    let (transaction, edit) = try checked(request)
    return try await response(to: session.propose(.publish(transaction, edit)))
  }

  func checked(_ request: Configsync_V1_PublishRequest) throws -> (Transaction, AccessEdit) {
    try base.checkVoter()
    let transaction = try Transaction(request.transaction)
    guard transaction.failure.isEmpty else {
      throw GRPCStatus(
        .invalidArgument, "configsync: the transaction must not have failure operations")
    }
    guard transaction.fits(base.options.transactionOperations),
      request.changes.count <= base.options.transactionOperations
    else {
      throw StoreError.tooManyOperations(limit: base.options.transactionOperations)
    }
    try transaction.validate()
    let edit = AccessEdit(
      revision: request.authRevision, changes: try request.changes.map(AuthChange.init))
    return (transaction, edit)
  }

  func response(to outcome: Outcome) throws -> [UInt8] {
    guard case .transaction(let result) = try outcome.result.get() else {
      throw GRPCStatus(.internalError, "etcdserver: a transaction gave another result")
    }
    let revision = outcome.revision.rawValue
    return try result.encoded(revision: revision, header: base.encodedHeader(revision: revision))
  }
}

extension AuthChange {
  fileprivate init(_ change: Configsync_V1_AccessChange) throws {
    switch change.change {
    case .addUser(let name): self = .addUser(AuthName(name), passwordHash: nil)
    case .giveRole(let request):
      self = .giveRole(AuthName(request.role), to: AuthName(request.user))
    case .takeRole(let request):
      self = .takeRole(AuthName(request.role), from: AuthName(request.name))
    case .addRole(let name): self = .addRole(AuthName(name))
    case .deleteRole(let name): self = .deleteRole(AuthName(name))
    case .grant(let request): self = try AuthChange(request)
    case .revoke(let request): self = AuthChange(request)
    case nil: throw GRPCStatus(.invalidArgument, "configsync: unknown type of permission change")
    }
  }
}
