package import ConfigSyncClient
import Foundation
import HostSystem
package import KeyServices
package import Reconciler
package import RecordModel
package import Sealing

/// The keys and services with which the secrets of one source are opened. A repository can't change them.
public struct SecretSettings: Sendable {
  /// Private keys that were read at the start. Their files may be pipes, which can be read only once.
  package var givenKeys: [PrivateSealingKey] = []
  /// Files with private keys. They are read when a secret needs them, so a key can be added without a restart.
  package var keyFiles: [String] = []
  /// The folder in which the files of `!from file:` must lie; nil to refuse them.
  package var folder: String?
  /// The service of `!from vault:`; nil to refuse it.
  package var vault: Vault?
  /// See `SecretAccess` for these three.
  package var repository: String?
  package var refresh = SecretAccess.none.refresh
  package var allowsUnencrypted = false
  /// See `SecretAccess.omit`.
  package var omit: (@Sendable ([ConfigPath]) -> Void)?
  /// The environment variables with age keys and AWS credentials.
  package var environment = ProcessInfo.processInfo.environment

  public init() {}

  /// Returns `givenKeys`, and the keys of `keyFiles`, `SOPS_AGE_KEY_FILE` and `SOPS_AGE_KEY`.
  ///
  /// The two environment variables are shared with sops, so they may hold only identities of other kinds.
  package func privateKeys() throws -> [PrivateSealingKey] {
    var keys: [PrivateSealingKey] = try givenKeys + SecretSettings.keys(in: keyFiles)
    if let file = environment["SOPS_AGE_KEY_FILE"], !file.isEmpty {
      keys += try KeyFile.supportedKeys(in: PrivateFile.read(file), named: SecretPath.display(file))
    }
    // An invalid value, such as an unexpanded CI variable, must not disable the other keys.
    return keys + ((try? keysInEnvironment()) ?? [])
  }

  /// Returns the keys in `SOPS_AGE_KEY`.
  func keysInEnvironment() throws -> [PrivateSealingKey] {
    try KeyFile.supportedKeys(in: environment["SOPS_AGE_KEY"] ?? "", named: "SOPS_AGE_KEY")
  }

  package static func keys(in files: [String]) throws -> [PrivateSealingKey] {
    try files.flatMap {
      try KeyFile.privateKeys(in: PrivateFile.read($0), named: SecretPath.display($0))
    }
  }

  /// Returns the IDs of the keys that can open a source's sealed values; nil if some of them can't be read.
  ///
  /// - Parameter client: the cluster that may hold further private keys.
  package func keyIDs(of source: String, beside client: ConfigClient) async -> Set<UInt64>? {
    guard var keys: [PrivateSealingKey] = try? privateKeys() else { return nil }
    do {
      keys += try await client.heldKeys(of: source).compactMap { PrivateSealingKey($0) }
    } catch {
      guard (error as? ClientError)?.cause == .noMasterKey else { return nil }
    }
    return Set(keys.map(\.publicKey.id))
  }

  /// - Parameter client: the cluster that may hold further private keys.
  package func access(beside client: ConfigClient?) -> SecretAccess {
    var access = SecretAccess { secrets, source in
      var opener = SecretOpener(self) { try await client?.heldKeys(of: source) ?? [] }
      return await opener.open(secrets)
    }
    (access.repository, access.refresh, access.allowsUnencrypted) = (
      repository, refresh, allowsUnencrypted
    )
    access.omit = omit
    return access
  }
}
