import Cluster
import Encryption
import Store

extension Session {
  /// Proposes a put of an encrypted key without waiting for this member's earlier puts of it. The value is
  /// encrypted for the version that follows theirs, and the store refuses it if that guess is wrong.
  ///
  /// - Precondition: the caller's permission to write the key was checked.
  /// - Returns: nil if the put had no effect and must wait for its turn instead.
  func pipeline(_ put: PutRequest, for caller: Caller) async throws -> Outcome? {
    guard case .set(let value) = put.value, value.count <= EncryptionLimits.pipelinedBytes,
      member.store.isOpen
    else { return nil }
    let turns: KeyTurns = encryption.turns
    guard await turns.begin(put.key) else { throw ClusterError.overloaded }
    var hasTurn: Bool = true
    defer { if hasTurn { turns.end(put.key) } }
    try Task.checkCancellation()
    let keyring: Keyring = try await encryption.keyring()
    let reserved: KeyIncarnation? = try turns.reserveVersion(of: put.key) {
      try member.store.range(RangeQuery(.single(put.key))).result.items.first
    }
    guard let reserved else { return nil }
    var result: KeyTurns.WriteResult = .failed
    defer { turns.release(reserved, of: put.key, result: result) }
    var encrypted: PutRequest = put
    encrypted.value = .set(try keyring.encrypt(value, for: put.key, reserved))
    let outcome: Outcome = try await member.propose(.put(encrypted), for: caller) {
      hasTurn = false
      turns.end(put.key)
    }
    if case .success = outcome.result { result = .applied }
    if case .failure(.staleEncryption) = outcome.result { return nil }
    return outcome
  }
}
