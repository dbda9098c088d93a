import ConfigModel
import Crypto
import Foundation
import TextCoding

/// An armored file of age (c2sp.org/age) with X25519 or post-quantum recipients and a payload of one
/// chunk, as SOPS stores its data key.
struct AgeFile {
  private static let version = "age-encryption.org/v1"
  private static let nonceBytes = 16
  /// Limit of the armored text. A data key needs a few hundred bytes for each recipient.
  private static let armoredBytes = 16 << 10

  private static let hybridType: String = "mlkem768x25519"

  private typealias Stanza = (algorithm: SealingAlgorithm, share: [UInt8], wrappedKey: [UInt8])

  private var stanzas: [Stanza] = []
  /// The bytes that `code` authenticates.
  private let header: [UInt8]
  private let code: [UInt8]
  private let payload: [UInt8]

  /// - Returns: nil if the file is malformed.
  init?(armored: String) {
    let armor = armored.split(whereSeparator: \.isNewline)
    guard armored.utf8.count <= AgeFile.armoredBytes,
      armor.first == "-----BEGIN AGE ENCRYPTED FILE-----",
      armor.last == "-----END AGE ENCRYPTED FILE-----",
      let bytes = Base64.padded.decode(armor.dropFirst().dropLast().joined()),
      let mark = bytes.firstRange(of: Array("\n--- ".utf8)),
      let end = bytes[mark.upperBound...].firstIndex(of: UInt8(ascii: "\n")),
      let code = Base64.unpadded.decode(
        String(decoding: bytes[mark.upperBound..<end], as: UTF8.self))
    else { return nil }
    (header, self.code, payload) = (
      Array(bytes[..<(mark.upperBound - 1)]), code, Array(bytes[(end + 1)...])
    )
    let lines = String(decoding: header, as: UTF8.self).components(separatedBy: "\n")
    guard lines.first == AgeFile.version else { return nil }
    for (line, body) in zip(lines, lines.dropFirst()) {
      let algorithm: SealingAlgorithm = line.hasPrefix("-> X25519 ") ? .x25519 : .xWing
      let start: String = "-> \(algorithm == .x25519 ? "X25519" : AgeFile.hybridType) "
      guard line.hasPrefix(start) else { continue }
      // A longer body could be valid under many keys, and so tell an attacker which one is in use.
      guard let share = Base64.unpadded.decode(line.trimmingPrefix(start)),
        share.count == algorithm.encapsulatedBytes,
        let wrappedKey = Base64.unpadded.decode(body), wrappedKey.count == 32
      else { return nil }
      stanzas.append((algorithm, share, wrappedKey))
    }
  }

  /// Returns the content; nil if the file is not for this key, or was changed.
  func open(with key: PrivateSealingKey) -> Plaintext? {
    let own: [Stanza] = stanzas.filter { $0.algorithm == key.publicKey.algorithm }
    guard let fileKey = own.lazy.compactMap({ try? AgeFile.unwrap($0, with: key) }).first
    else { return nil }
    func derived(_ purpose: String, salt: [UInt8]) -> SymmetricKey {
      HKDF<SHA256>.deriveKey(
        inputKeyMaterial: fileKey, salt: salt, info: Array(purpose.utf8), outputByteCount: 32)
    }
    guard
      HMAC<SHA256>.isValidAuthenticationCode(
        code, authenticating: header, using: derived("header", salt: []))
    else { return nil }
    // The nonce says that the first chunk is the last one, so a cut file does not open.
    let chunk = [UInt8](repeating: 0, count: 11) + [1] + payload.dropFirst(AgeFile.nonceBytes)
    let payloadKey = derived("payload", salt: Array(payload.prefix(AgeFile.nonceBytes)))
    return try? Plaintext(ChaChaPoly.open(.init(combined: chunk), using: payloadKey))
  }

  private static func unwrap(
    _ stanza: Stanza, with key: PrivateSealingKey
  ) throws -> SymmetricKey {
    if stanza.algorithm == .xWing {
      var recipient: HPKE.Recipient = try HPKE.Recipient(
        privateKey: XWingMLKEM768X25519.PrivateKey(
          seedRepresentation: key.seed.exposed, publicKey: nil),
        ciphersuite: HPKE.Ciphersuite(
          kem: .XWingMLKEM768X25519, kdf: .HKDF_SHA256, aead: .chaChaPoly),
        info: Data("age-encryption.org/\(hybridType)".utf8), encapsulatedKey: Data(stanza.share))
      return SymmetricKey(data: try recipient.open(Data(stanza.wrappedKey)))
    }
    let shared = try Curve25519.KeyAgreement.PrivateKey(rawRepresentation: key.seed.exposed)
      .sharedSecretFromKeyAgreement(with: .init(rawRepresentation: stanza.share))
    guard shared.withUnsafeBytes({ $0.reduce(0, |) }) != 0 else {
      throw CryptoKitError.invalidParameter
    }
    let wrapping = shared.hkdfDerivedSymmetricKey(
      using: SHA256.self, salt: stanza.share + key.publicKey.bytes,
      sharedInfo: Array((version + "/X25519").utf8), outputByteCount: 32)
    let box = try ChaChaPoly.SealedBox(
      combined: [UInt8](repeating: 0, count: 12) + stanza.wrappedKey)
    return SymmetricKey(data: try ChaChaPoly.open(box, using: wrapping))
  }
}
