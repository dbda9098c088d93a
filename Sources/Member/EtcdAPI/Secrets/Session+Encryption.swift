import Cluster
import Encryption
import EtcdProtos
import Foundation
package import GRPCServer
import Store

/// The form in which a call gets encrypted values: its header `configsync-secrets`.
package enum SecretsView: String, Sendable {
  /// Values are decrypted, and the call fails if one can't be. Clients of etcd get this.
  case opened
  /// A range says of each value whether it is encrypted, and leaves out those that can't be decrypted.
  case marked
  /// Values are `(sealed)`, which needs no master key.
  case hidden

  package init(of call: GRPCCall) {
    self = call.metadata["configsync-secrets"].flatMap(SecretsView.init(rawValue:)) ?? .opened
  }
}

extension Session {
  /// False if no value that was read before is encrypted.
  var mayHaveSecrets: Bool { member.store.keyring != nil }

  // MARK: - Requests

  /// Returns false if no key of a request is to be encrypted, whichever it names.
  func mayEncrypt(_ secretKeys: Set<Key>) -> Bool {
    mayHaveSecrets || !secretKeys.isEmpty || !encryption.keeper.settings.prefixes.isEmpty
  }

  /// Runs `body` with the encrypted operation, and again if it throws `StoreError.staleEncryption`.
  ///
  /// - Parameter beforeWaiting: may carry out a permitted operation that needs the keyring in another way.
  func encrypting<Value>(
    _ operation: Store.Operation, _ secretKeys: Set<Key> = [],
    _ body: (Store.Operation) async throws -> Value,
    beforeWaiting: () async throws -> Value? = { nil }
  ) async throws -> Value {
    guard !operation.putsCiphertext else {
      throw EncryptionError.refused(
        "the value begins with a marker that is reserved for encrypted values")
    }
    var turn: Key?
    defer { if let turn { encryption.turns.end(turn) } }
    for _ in 0..<EncryptionLimits.attempts {
      do {
        // Most requests touch no encrypted key, and must work without a master key.
        let keyring = turn == nil ? nil : try await encryption.keyring()
        return try await body(encrypt(operation, secretKeys, with: keyring))
      } catch let need as RequestEncryption.NeedsKeyring {
        if let value: Value = try await beforeWaiting() { return value }
        guard await encryption.turns.begin(need.key) else { throw ClusterError.overloaded }
        turn = need.key
        try Task.checkCancellation()
      } catch StoreError.staleEncryption {
        // This member has applied the change that came in between, so the next attempt sees it.
      }
    }
    throw StoreError.staleEncryption
  }

  private func encrypt(
    _ operation: Store.Operation, _ secretKeys: Set<Key>, with keyring: Keyring?
  ) async throws -> Store.Operation {
    guard mayEncrypt(secretKeys) else { return operation }
    let (settings, store) = (encryption.keeper.settings, member.store)
    do {
      try await rights().check(operation)
    } catch {
      // This member may not have applied the change that gives the right.
      try await member.readBarrier()
      try await rights().check(operation)
    }
    let encrypt = { @Sendable in
      try RequestEncryption(
        keyring, isWanted: { secretKeys.contains($0) || settings.covers($0) },
        read: { try store.range($0).result.items }
      ).encrypt(operation)
    }
    if case .put = operation, keyring == nil, store.isOpen { return try encrypt() }
    return try await offEventLoop { try encrypt() }
  }

  // MARK: - Responses

  /// Returns an item as the caller is to see it. The store has checked the caller's rights before.
  func reveal(_ item: KeyValue) async throws -> KeyValue {
    guard item.isEncrypted, secrets == .hidden || masks(item.key) else {
      return try await encryption.keeper.decrypt(item)
    }
    var hidden = item
    hidden.value = Session.hiddenValue
    return hidden
  }

  private static let hiddenValue: [UInt8] = Array("(sealed)".utf8)

  /// Returns an encoded range response as the caller is to see it; nil if a value must be decrypted first.
  func revealFromMemory(response stored: [UInt8]) -> [UInt8]? {
    guard mayHaveSecrets, EncryptedValue.mayOccur(in: stored) else { return stored }
    let view: SecretsView = secrets
    let keyring: Keyring? = encryption.keeper.opened
    return RangeAnswer.replacingSecrets(
      in: stored, marking: view == .marked ? .secrecyField : .none
    ) { item in
      view == .hidden || masks(item.key) ? Session.hiddenValue : keyring?.cachedPlaintext(of: item)
    }
  }

  private func masks(_ key: Key) -> Bool {
    unmasked.map { (try? $0.checkRead(.single(key))) == nil } ?? false
  }

  func reveal(_ history: EventHistory) async throws -> EventHistory {
    mayHaveSecrets ? try await history.mappingItems(reveal) : history
  }

  /// Returns the response to a range request that may have encrypted values, without its header.
  func revealedRange(_ query: RangeQuery) async throws -> (Etcdserverpb_RangeResponse, Revision) {
    let (result, state) = try await encrypting(.range(query)) { _ in
      try await member.store.range(query, for: caller())
    }
    var response = Etcdserverpb_RangeResponse(result)
    for (index, item) in result.items.enumerated() where item.isEncrypted {
      do {
        response.kvs[index].value = Data(try await reveal(item).value)
        if secrets == .marked { response.kvs[index].secrecy = .encrypted }
      } catch let error as EncryptionError where secrets == .marked {
        response.kvs[index].value = Data()
        response.kvs[index].secrecy = error == .lost(item.key) ? .lost : .locked
      }
    }
    return (response, state.revision)
  }
}

extension ServiceBase {
  /// False without a master key. Any value may then be a secret, so permissions to read without secrets
  /// don't count.
  var encryptsSecrets: Bool {
    member.store.keyring != nil || !encryption.keeper.settings.masterKeys.isEmpty
  }
}

extension Command.Action {
  /// The operation on keys; nil for an action of another kind.
  var operation: Store.Operation? {
    switch self {
    case .put(let put): .put(put)
    case .delete(let delete): .delete(delete)
    case .transaction(let transaction), .publish(let transaction, _): .transaction(transaction)
    case .memberAttributes, .memberChange, .lease, .compact, .alarm, .auth, .integrity, .keyring:
      nil
    }
  }

  /// Returns the action with the encrypted form of its `operation`.
  func replacing(_ operation: Store.Operation) -> Command.Action {
    switch (self, operation) {
    case (.publish(_, let edit), .transaction(let transaction)): .publish(transaction, edit)
    case (_, .transaction(let transaction)): .transaction(transaction)
    case (_, .put(let put)): .put(put)
    case (_, .delete), (_, .range): self
    }
  }
}
