import Cluster
import Encryption
import EtcdProtos
import Foundation
import GRPCServer
import KeyServices
import Store
import SwiftProtobuf

/// The service configsync.v1.Secrets: commits with secrets, and the cluster's keyring.
struct SecretsService: Sendable {
  let base: ServiceBase

  func register(in services: inout GRPCServices) {
    services.add("/configsync.v1.Secrets/Commit", base.encodedUnary(commit))
    services.add("/configsync.v1.Secrets/Status", base.unary(status))
    services.add("/configsync.v1.Secrets/Rotate", base.unary(rotate))
    services.add("/configsync.v1.Secrets/Hold", base.unary(hold))
    services.add("/configsync.v1.Secrets/Held", base.unary(held))
  }

  private func commit(_ request: Configsync_V1_SecretCommitRequest, _ session: Session) async throws
    -> [UInt8]
  {
    let service = ConfigurationService(base: base)
    let (transaction, edit) = try service.checked(request.publication)
    return try await service.response(
      to: session.propose(
        request.changes ? .publish(transaction, edit) : .transaction(transaction),
        encrypting: Set(request.secretKeys.map { Key([UInt8]($0)) })))
  }

  private func status(
    _ request: Configsync_V1_KeyringStatusRequest, _ session: Session
  ) async throws -> Configsync_V1_KeyringStatus {
    try await currentRights(session).checkRoot()
    var status: Configsync_V1_KeyringStatus = await checkedStatus()
    // With an alarm, each master key has just failed, and would take as long again.
    guard status.alarm.isEmpty else { return status }
    status.wrappings = await base.encryption.keeper.wrappings().map { wrapping in
      .with {
        $0.masterKey = wrapping.masterKey
        $0.version = wrapping.version ?? ""
        $0.pendingVersion = wrapping.pendingVersion ?? ""
        $0.problem = wrapping.problem ?? ""
      }
    }
    return status
  }

  private func rotate(
    _ request: Configsync_V1_RotateRequest, _ session: Session
  ) async throws -> Configsync_V1_KeyringStatus {
    try await currentRights(session).checkRoot()
    if request.givesUpLost {
      try await base.encryption.giveUpKeyring(for: session.caller())
    } else {
      try await changingKeyring { keyring in
        try await base.encryption.store(keyring.rotated(), for: session.caller())
      }
    }
    return await checkedStatus()
  }

  private func hold(
    _ request: Configsync_V1_HoldRequest, _ session: Session
  ) async throws -> Configsync_V1_KeyringStatus {
    try await currentRights(session).checkRoot()
    // Without the master key no member could open the next keyring, and the time of grace would be lost.
    await base.encryption.keeper.checkNow()
    if let alarm = base.encryption.keeper.alarm { throw EncryptionError.locked(alarm) }
    try await changingKeyring { keyring in
      let keys = request.keys + (request.replaces ? [] : keyring.heldKeys(of: request.source))
      try await base.encryption.store(
        holding: keyring.holding(keys, of: request.source), for: session.caller())
    }
    return await checkedStatus()
  }

  /// Runs `change` with the latest keyring, and again if an automatic rewrap has come in between.
  private func changingKeyring(_ change: (Keyring) async throws -> Void) async throws {
    for _ in 1..<EncryptionLimits.attempts {
      do {
        return try await change(base.encryption.keyring())
      } catch StoreError.staleEncryption {
        // This member has applied the other change, so the next attempt starts from it.
      }
    }
    try await change(base.encryption.keyring())
  }

  private func held(
    _ request: Configsync_V1_HeldRequest, _ session: Session
  ) async throws -> Configsync_V1_HeldResponse {
    let head = KeyRange.single(Key("/.configsync/sources/\(request.source)/head"))
    let rights = try await currentRights(session)
    try rights.checkRead(head)
    try rights.checkWrite(head)
    guard session.mayHaveSecrets else { return .init() }
    let keys = try await base.encryption.keeper.newest().heldKeys(of: request.source)
    return .with { $0.keys = keys }
  }

  /// Returns the caller's rights once this member has all changes of the permissions and of the keyring.
  private func currentRights(_ session: Session) async throws -> Rights {
    try await base.member.readBarrier()
    return try await session.rights()
  }

  private func checkedStatus() async -> Configsync_V1_KeyringStatus {
    let keeper = base.encryption.keeper
    await keeper.checkNow()
    let stored = base.member.store.keyring
    var status = Configsync_V1_KeyringStatus()
    status.generation = stored?.generation ?? 0
    status.masterKeys = stored.map(Keyring.masterKeys) ?? []
    status.configuredKeys = keeper.settings.masterKeys.map { master in
      do { return try master.name() } catch { return "(\(error))" }
    }
    status.alarm = keeper.alarm ?? ""
    // If the keyring does not open, the alarm says why.
    let opened = try? await keeper.newest()
    (status.isOpen, status.sources) = (opened != nil, opened?.sourcesWithHeldKeys ?? [])
    return status
  }
}
