import EtcdProtos
import Foundation
import GRPCCore
package import StoreModel
import SwiftProtobuf

/// The form in which a read gets the values that the store keeps encrypted. A real etcd has none.
public enum ClientSecrets: String, Hashable, Sendable {
  /// Values are decrypted. The read fails if one can't be.
  case opened
  /// Values are decrypted where possible, and `ClientItem.secrecy` says which. For a watch, it is `opened`.
  case marked
  /// Values are `(sealed)`.
  case hidden

  var metadata: Metadata { self == .opened ? [:] : ["configsync-secrets": .string(rawValue)] }
}

/// The cluster's keyring as one member sees it.
package struct ClientKeyring: Hashable, Sendable {
  /// 0 if the cluster has never encrypted a value, and one more after each change of the keyring.
  package var generation: Int64
  /// The master keys that open the keyring.
  package var masterKeys: [String]
  /// The master keys in the member's settings.
  package var configuredKeys: [String]
  /// The reason why the member can't use the master key; nil if it can.
  package var alarm: String?
  /// The sources for which the cluster holds private keys.
  package var sources: [String]
  /// True if the member has the data keys, as it does for some time after the master key has failed.
  package var isOpen: Bool
  /// The state of each of the member's master keys; empty during an alarm.
  package var wrappings: [Wrapping]

  /// The state of the data key's wrapping for one master key.
  package struct Wrapping: Hashable, Sendable, Encodable {
    package var masterKey: String
    /// The Vault key version or KMS key id that wraps the data key.
    package var version: String?
    /// The version with which the data key is to be rewrapped.
    package var pendingVersion: String?
    package var problem: String?
  }

  fileprivate init(_ status: Configsync_V1_KeyringStatus) {
    (generation, masterKeys) = (status.generation, status.masterKeys)
    (configuredKeys, sources) = (status.configuredKeys, status.sources)
    isOpen = status.isOpen
    wrappings = status.wrappings.map { wrapping in
      Wrapping(
        masterKey: wrapping.masterKey, version: wrapping.version.isEmpty ? nil : wrapping.version,
        pendingVersion: wrapping.pendingVersion.isEmpty ? nil : wrapping.pendingVersion,
        problem: wrapping.problem.isEmpty ? nil : wrapping.problem)
    }
    alarm = status.alarm.isEmpty ? nil : status.alarm
  }
}

extension ConfigClient {
  /// Commits a transaction, and lets the cluster encrypt the values of `secretKeys`.
  ///
  /// - Parameter transaction: the changes of keys.
  /// - Parameter secretKeys: keys among the puts of the transaction.
  /// - Parameter access: changes of users and roles, as for `publish`; nil for none.
  /// - Returns: nil if the cluster is a real etcd, or has no master key.
  package func commit(
    _ transaction: ClientTransaction, encrypting secretKeys: [[UInt8]],
    access: (changes: [AccessChange], revision: UInt64)? = nil
  ) async throws -> CommitOutcome? {
    let request = Configsync_V1_SecretCommitRequest.with {
      $0.publication.transaction = Etcdserverpb_TxnRequest(transaction)
      $0.publication.authRevision = access?.revision ?? 0
      $0.publication.changes = access?.changes.map(Configsync_V1_AccessChange.init) ?? []
      $0.secretKeys = secretKeys.map { Data($0) }
    }
    return try await once { [self] connection in
      do {
        let response = try await connection.secrets.commit(request, options: options)
        return response.succeeded ? .applied(revision: response.header.revision) : .fenced
      } catch let error as RPCError
        where error.failureCause == .unsupported || error.failureCause == .noMasterKey
      {
        return nil
      }
    }
  }

  /// Lets each endpoint ask its master key, and returns what it reports.
  package func keyrings() async -> [(endpoint: String, result: Result<ClientKeyring, ClientError>)]
  {
    await each { try await ClientKeyring($0.secrets.status(.init(), options: self.options)) }
  }

  /// Lets the cluster draw a new data key, wrapped by the master keys in one member's settings.
  package func rotateKeyring() async throws -> ClientKeyring {
    try await once { [self] in try await ClientKeyring($0.secrets.rotate(.init(), options: options))
    }
  }

  /// Replaces a keyring whose master keys are lost. No value that was encrypted before can be read again.
  package func giveUpKeyring() async throws -> ClientKeyring {
    let request = Configsync_V1_RotateRequest.with { $0.givesUpLost = true }
    return try await once { [self] in
      try await ClientKeyring($0.secrets.rotate(request, options: options))
    }
  }

  /// The treatment of the private keys that a cluster already holds for a source.
  package enum FormerKeys: Sendable { case kept, dropped }

  /// Stores private keys that open the sealed values of a source in the cluster's keyring.
  package func hold(_ keys: [String], of source: String, former: FormerKeys) async throws {
    let request = Configsync_V1_HoldRequest.with {
      ($0.source, $0.keys, $0.replaces) = (source, keys, former == .dropped)
    }
    _ = try await once { [self] in try await $0.secrets.hold(request, options: options) }
  }

  /// Returns the private keys that the cluster holds for a source. A real etcd holds none.
  package func heldKeys(of source: String) async throws -> [String] {
    try await repeatable { [self] connection in
      do {
        return try await connection.secrets.held(.with { $0.source = source }, options: options)
          .keys
      } catch let error as RPCError where error.code == .unimplemented {
        return []
      }
    }
  }
}

extension Connection {
  fileprivate var secrets: some Configsync_V1_Secrets.ClientProtocol {
    Configsync_V1_Secrets.Client(wrapping: client)
  }
}
