import Crypto
import Foundation
import HostSystem
import TextCoding

/// A wrapped or unwrapped data key, with the version of the master key that was used.
package struct KeyMaterial: Sendable, CustomReflectable {
  package var bytes: [UInt8]
  /// The version of a Vault key, or the id of a KMS key; nil for a local key.
  package var version: String?

  package var customMirror: Mirror { Mirror(self, children: []) }
}

/// A key that wraps the data key of a cluster, and is kept outside of it.
package enum MasterKey: Sendable {
  /// A file with 32 random bytes in base64. It wraps by AES Key Wrap (RFC 3394).
  case local(file: String)
  case awsKMS(AWSKMS)
  /// A key of Vault's transit engine.
  case vault(Vault, mount: String, key: String)

  private static let encryptionContext = ["application": "configsync"]

  /// Writes a new local key into a new file.
  package static func create(file: String) throws(KeyServiceError) {
    try PrivateFile.create(file, Array(randomFileContent().utf8))
  }

  /// Returns the text of a new local key's file.
  package static func randomFileContent() -> String {
    SymmetricKey(size: .bits256).withUnsafeBytes { Data($0) }.base64EncodedString() + "\n"
  }

  /// Returns the name under which the cluster knows the key. That of a local key is a digest, so that the
  /// file may lie elsewhere on each machine.
  package func name() throws(KeyServiceError) -> String {
    switch self {
    case .local(let file):
      let code = HMAC<SHA256>.authenticationCode(
        for: Array("name".utf8), using: try MasterKey.read(file))
      return "local:" + code.prefix(8).hexadecimal
    case .awsKMS(let service): return "aws-kms:\(service.key)"
    case .vault(_, let mount, let key): return "vault:\(mount)/\(key)"
    }
  }

  /// Returns true if a wrapping that is stored under `name` may be this key's. A key in a service has
  /// several names: id, ARN, aliases and replicas, or the paths that it had before it was moved.
  package func mayBeNamed(_ name: String) -> Bool {
    switch self {
    case .local: false
    case .awsKMS: name.hasPrefix("aws-kms:")
    case .vault: name.hasPrefix("vault:")
    }
  }

  /// True if the key that wraps can change while the name stays the same. AWS keeps the previous key
  /// material of a key that it rotates itself.
  package var hasVersions: Bool {
    switch self {
    case .local: false
    case .awsKMS(let service): service.isAlias
    case .vault: true
    }
  }

  /// Returns true if a wrapping with `version` should replace one with `previous`.
  package func prefers(_ version: String?, to previous: String?) -> Bool {
    guard let version, let previous else { return false }
    // A Vault replica that lags behind still encrypts with an earlier version.
    if case .vault = self { return Int(version) ?? 0 > Int(previous) ?? 0 }
    return version != previous
  }

  /// The client of a Vault key; nil for other keys.
  package var vaultClient: Vault? {
    if case .vault(let vault, _, _) = self { vault } else { nil }
  }

  package func wrap(_ bytes: [UInt8]) async throws(KeyServiceError) -> KeyMaterial {
    switch self {
    case .local(let file):
      let key: SymmetricKey = try MasterKey.read(file)
      guard let wrapped: Data = try? AES.KeyWrap.wrap(SymmetricKey(data: bytes), using: key) else {
        throw KeyServiceError("the key in \(SecretPath.display(file)) can't wrap the data key")
      }
      return KeyMaterial(bytes: [UInt8](wrapped), version: nil)
    case .awsKMS(let service):
      return try await service.wrap(bytes, encryptionContext: MasterKey.encryptionContext)
    case .vault(let vault, let mount, let key):
      return try await vault.encrypt(bytes, mount: mount, key: key)
    }
  }

  package func unwrap(_ bytes: [UInt8]) async throws(KeyServiceError) -> KeyMaterial {
    switch self {
    case .local(let file):
      let key = try MasterKey.read(file)
      guard bytes.count == 40, let unwrapped = try? AES.KeyWrap.unwrap(bytes, using: key) else {
        throw KeyServiceError("the key in \(SecretPath.display(file)) can't unwrap the data key")
      }
      return KeyMaterial(bytes: unwrapped.withUnsafeBytes { Array($0) }, version: nil)
    case .awsKMS(let service):
      return try await service.unwrap(bytes, encryptionContext: MasterKey.encryptionContext)
    case .vault(let vault, let mount, let key):
      return try await vault.decrypt(bytes, mount: mount, key: key)
    }
  }

  private static func read(_ file: String) throws(KeyServiceError) -> SymmetricKey {
    guard let bytes = Data(base64Encoded: try PrivateFile.word(in: file)), bytes.count == 32 else {
      throw KeyServiceError(
        """
        \(SecretPath.display(file)) must contain 32 bytes in base64: generate a key with \
        'configsync secret master keygen'
        """
      )
    }
    return SymmetricKey(data: bytes)
  }
}
