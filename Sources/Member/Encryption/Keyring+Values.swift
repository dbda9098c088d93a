// The body of an `EncryptedValue`: salt: 32 | nonce: 12 | ciphertext | tag: 16.
//
// As in Kubernetes' KMS v2, each write has its own key for AES-256-GCM, derived from the data key and the random
// salt. The associated data is the value's header, the cluster's id and the key.

import BinaryCoding
import Crypto
import Foundation
package import Store

extension Keyring {
  private static let saltBytes = 32

  /// Encrypts a value for one version of a key.
  package func encrypt(_ value: [UInt8], for key: Key, _ incarnation: KeyIncarnation) throws
    -> [UInt8]
  {
    var encrypted = EncryptedValue(
      incarnation, Keyring.digest(of: value, at: key, by: content.newest))
    let salt = SymmetricKey(size: .bits256).withUnsafeBytes { Array($0) }
    let box = try AES.GCM.seal(
      value, using: content.newest.derived("value", salt: salt),
      authenticating: associated(encrypted, key))
    encrypted.body = salt + Data(box.nonce) + box.ciphertext + box.tag
    return encrypted.encoded
  }

  /// Returns the value of an encrypted item.
  ///
  /// - Throws: `EncryptionError.lost` if the value was changed, belongs to another key or version, or has a data
  ///   key that this keyring lacks.
  package func decrypt(_ item: KeyValue) throws(EncryptionError) -> [UInt8] {
    if let known: [UInt8] = cachedPlaintext(of: item) { return known }
    guard let encrypted = EncryptedValue(item.value),
      encrypted.incarnation == KeyIncarnation(of: item),
      let dataKey = dataKey(encrypted.digest.dataKey),
      let value = try? AES.GCM.open(
        .init(combined: encrypted.body.dropFirst(Keyring.saltBytes)),
        using: dataKey.derived("value", salt: encrypted.body.prefix(Keyring.saltBytes)),
        authenticating: associated(encrypted, item.key))
    else { throw .lost(item.key) }
    let plaintext: [UInt8] = [UInt8](value)
    cache.store(plaintext, of: item)
    return plaintext
  }

  /// Returns the value of an encrypted item, if this keyring has recently decrypted it.
  package func cachedPlaintext(of item: KeyValue) -> [UInt8]? { cache.plaintext(of: item) }

  /// Returns the digest that the key has if its value is `value`.
  ///
  /// - Parameter current: the encrypted item; nil if the key does not exist.
  func digest(of value: [UInt8], at key: Key, like current: KeyValue?) throws(EncryptionError)
    -> ValueDigest
  {
    guard let current else { return Keyring.digest(of: value, at: key, by: content.newest) }
    // Decrypting proves that the stored digest is genuine.
    _ = try decrypt(current)
    guard let dataKey = EncryptedValue(current.value).flatMap({ dataKey($0.digest.dataKey) }) else {
      throw .lost(key)
    }
    return Keyring.digest(of: value, at: key, by: dataKey)
  }

  /// The digest covers the key, so that a copy of the database does not show which keys have equal values.
  private static func digest(of value: [UInt8], at key: Key, by dataKey: DataKey) -> ValueDigest {
    let code = HMAC<SHA256>.authenticationCode(
      for: value, using: dataKey.derived("digest", salt: key.bytes))
    return ValueDigest(dataKey: dataKey.id, bytes: code.withUnsafeBytes { Array($0) })
  }

  private func associated(_ encrypted: EncryptedValue, _ key: Key) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 128 + key.bytes.count)
    writer.write(raw: encrypted.header)
    writer.write(content.cluster)
    writer.write(raw: key.bytes)
    return writer.bytes
  }
}
