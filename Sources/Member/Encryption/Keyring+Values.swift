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
  private static let nonceBytes: Int = 12

  /// Encrypts a value for one version of a key.
  package func encrypt(_ value: [UInt8], for key: Key, _ incarnation: KeyIncarnation) throws
    -> [UInt8]
  {
    var encrypted = EncryptedValue(incarnation, newDigest(of: value, at: key))
    let random: [UInt8] = Keyring.randomBytes(count: Keyring.saltBytes + Keyring.nonceBytes)
    let salt: ArraySlice<UInt8> = random.prefix(Keyring.saltBytes)
    let box: AES.GCM.SealedBox = try AES.GCM.seal(
      value, using: newestDerivation.key(for: "value", salt: salt),
      nonce: AES.GCM.Nonce(data: random.suffix(Keyring.nonceBytes)),
      authenticating: associated(encrypted, key))
    guard let sealed: Data = box.combined else { preconditionFailure("the nonce has 12 bytes") }
    encrypted.body.reserveCapacity(salt.count + sealed.count)
    encrypted.body.append(contentsOf: salt)
    sealed.withUnsafeBytes { encrypted.body.append(contentsOf: $0) }
    return encrypted.encoded
  }

  /// Returns up to 256 random bytes with one system call. The library makes one for every eight.
  private static func randomBytes(count: Int) -> [UInt8] {
    var bytes: [UInt8] = [UInt8](repeating: 0, count: count)
    let status: Int32 = getentropy(&bytes, count)
    precondition(status == 0, "the kernel provides random bytes")
    return bytes
  }

  /// Returns the value of an encrypted item.
  ///
  /// - Throws: `EncryptionError.lost` if the value was changed, belongs to another key or version, or has a data
  ///   key that this keyring lacks.
  package func decrypt(_ item: KeyValue) throws(EncryptionError) -> [UInt8] {
    if let known: [UInt8] = cachedPlaintext(of: item) { return known }
    guard let encrypted = EncryptedValue(item.value),
      encrypted.incarnation == KeyIncarnation(of: item),
      let derivation = derivation(from: encrypted.digest.dataKey),
      let value = try? AES.GCM.open(
        .init(combined: encrypted.body.dropFirst(Keyring.saltBytes)),
        using: derivation.key(for: "value", salt: encrypted.body.prefix(Keyring.saltBytes)),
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
    guard let current else { return newDigest(of: value, at: key) }
    // Decrypting proves that the stored digest is genuine.
    _ = try decrypt(current)
    guard let dataKey: UInt64 = EncryptedValue(current.value)?.digest.dataKey,
      let derivation: KeyDerivation = derivation(from: dataKey)
    else { throw .lost(key) }
    return ValueDigest(dataKey: dataKey, bytes: Keyring.code(of: value, at: key, by: derivation))
  }

  private func newDigest(of value: [UInt8], at key: Key) -> ValueDigest {
    ValueDigest(
      dataKey: content.newest.id, bytes: Keyring.code(of: value, at: key, by: newestDerivation))
  }

  /// The digest covers the key, so that a copy of the database does not show which keys have equal values.
  private static func code(of value: [UInt8], at key: Key, by derivation: KeyDerivation) -> [UInt8]
  {
    HMAC<SHA256>.authenticationCode(
      for: value, using: derivation.key(for: "digest", salt: key.bytes[...])
    ).withUnsafeBytes { Array($0) }
  }

  private func associated(_ encrypted: EncryptedValue, _ key: Key) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 128 + key.bytes.count)
    writer.write(raw: encrypted.header)
    writer.write(content.cluster)
    writer.write(raw: key.bytes)
    return writer.bytes
  }
}
