package import ConfigModel
import Crypto
import Foundation
import TextCoding

extension SOPSFile {
  /// Returns the file's data key; nil if none of `privateKeys` is among its recipients for age.
  package func dataKey(with privateKeys: [PrivateSealingKey]) -> Plaintext? {
    for case .age(_, let armored) in keys {
      guard let file = AgeFile(armored: armored) else { continue }
      if let key = privateKeys.lazy.compactMap(file.open).first { return key }
    }
    return nil
  }

  /// Opens all values and verifies the checksum.
  ///
  /// - Returns: the value of each leaf, as it is published.
  package func open(dataKey: Plaintext) throws(SecretFailure) -> [Plaintext] {
    let key = SymmetricKey(data: dataKey.exposed)
    var digest = SHA512()
    if coversOnlyEncrypted { digest.update(data: Array(SHA256.hash(data: Array("sops".utf8)))) }
    var values: [Plaintext] = []
    for leaf in leaves {
      var (bytes, type) = try SOPSFile.open(leaf, key)
      if leaf.associatedText != nil || !coversOnlyEncrypted { digest.update(data: bytes) }
      if let text = String(validating: bytes, as: UTF8.self) {
        // SOPS writes `True` and `False`.
        if type == .boolean { bytes = Array(text.lowercased().utf8) }
        if leaf.mayBeQuoted { bytes = Array(SOPSFile.unquoted(text).utf8) }
      }
      values.append(Plaintext(bytes))
    }
    let computed = digest.finalize().hexadecimal.uppercased()
    // Keys are compared in constant time.
    guard
      SymmetricKey(data: try SOPSFile.open(checksum, key).bytes)
        == SymmetricKey(data: Array(computed.utf8))
    else { throw SOPSFile.changed }
    return values
  }

  private static let changed = SecretFailure(
    .invalid,
    "the file was modified without sops, so its checksum does not match: restore it, and "
      + "change it with 'sops edit'"
  )

  private static func open(
    _ leaf: Leaf, _ key: SymmetricKey
  ) throws(SecretFailure) -> (bytes: [UInt8], type: SecretType) {
    guard let associated = leaf.associatedText else { return (Array(leaf.text.utf8), .string) }
    // SOPS takes the byte order mark of a .env file for a part of the first name.
    let paths = [associated] + (leaf.mayBeQuoted ? ["\u{feff}" + associated] : [])
    guard let parts = SOPSCiphertext(leaf.text),
      let box = try? AES.GCM.SealedBox(
        nonce: .init(data: parts.nonce), ciphertext: parts.ciphertext, tag: parts.tag),
      let bytes = paths.compactMap({
        try? AES.GCM.open(box, using: key, authenticating: Array($0.utf8))
      }).first
    else { throw changed }
    return ([UInt8](bytes), parts.type)
  }
}
