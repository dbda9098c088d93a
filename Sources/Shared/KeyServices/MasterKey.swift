import Crypto
import Foundation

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
    let text = SymmetricKey(size: .bits256).withUnsafeBytes { Data($0) }.base64EncodedString()
    try PrivateFile.create(file, Array("\(text)\n".utf8))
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

  package func wrap(_ bytes: [UInt8]) async throws -> [UInt8] {
    switch self {
    case .local(let file):
      [UInt8](try AES.KeyWrap.wrap(SymmetricKey(data: bytes), using: MasterKey.read(file)))
    case .awsKMS(let service):
      try await service.encrypt(bytes, encryptionContext: MasterKey.encryptionContext)
    case .vault(let vault, let mount, let key):
      try await vault.encrypt(bytes, mount: mount, key: key)
    }
  }

  package func unwrap(_ bytes: [UInt8]) async throws -> [UInt8] {
    switch self {
    case .local(let file):
      let key = try MasterKey.read(file)
      guard bytes.count == 40, let unwrapped = try? AES.KeyWrap.unwrap(bytes, using: key) else {
        throw KeyServiceError("the key in '\(file)' does not open the data key")
      }
      return unwrapped.withUnsafeBytes { Array($0) }
    case .awsKMS(let service):
      return try await service.decrypt(bytes, encryptionContext: MasterKey.encryptionContext)
    case .vault(let vault, let mount, let key):
      return try await vault.decrypt(bytes, mount: mount, key: key)
    }
  }

  private static func read(_ file: String) throws(KeyServiceError) -> SymmetricKey {
    guard let bytes = Data(base64Encoded: try PrivateFile.word(in: file)), bytes.count == 32 else {
      throw KeyServiceError(
        "'\(file)' does not hold 32 bytes in base64: 'configsync secret master keygen' writes a key"
      )
    }
    return SymmetricKey(data: bytes)
  }
}
