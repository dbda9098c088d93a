import ConfigModel
import Foundation
import TestSupport
import Testing
import TextCoding

@testable import Sealing

/// The vectors in `Fixtures` are for the private key of 32 bytes 0x42, and come from other implementations:
/// Python's `cryptography` 51 (following formats.md), age 1.1.1 and sops 3.11.0.
@Suite(.onSeparateThreads) struct SealingTests {
  private let known = Plaintext("known value".utf8)
  private let binding = SecretBinding(
    .value, repository: "acme", file: "production/db.yaml", path: "password")

  private func key(_ algorithm: SealingAlgorithm = .x25519) throws -> PrivateSealingKey {
    try PrivateSealingKey(algorithm, seed: Array(repeating: 0x42, count: 32))
  }

  private func fixture(_ name: String) throws -> String {
    try String(
      contentsOf: repository.appendingPathComponent("Tests/SealingTests/Fixtures/\(name)"),
      encoding: .utf8
    )
    .trimmingCharacters(in: .newlines)
  }

  @Test func keysAreWrittenAsAgeWritesThem() throws {
    #expect(
      try PrivateSealingKey(
        "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX") == key())
    let recipient = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"
    #expect(try PublicSealingKey(recipient) == key().publicKey)
    for bytes in tampered(Array(recipient.utf8)) {
      #expect(PublicSealingKey(String(decoding: bytes, as: UTF8.self)) == nil)
    }
  }

  @Test(arguments: SealingAlgorithm.allCases) func aKnownValueOpens(_ algorithm: SealingAlgorithm)
    throws
  {
    let value = try #require(SealedValue(try fixture("\(algorithm).txt")))
    #expect(try value.open(with: [key(algorithm)]) == known)
    #expect(value.binding == binding)
    #expect(throws: SecretFailure.self) { try value.open(with: [PrivateSealingKey(algorithm)]) }
  }

  @Test func eachChangeOfTheTextIsFoundWithoutAKey() throws {
    let texts = try (0..<2).map { _ in
      try SealedValue(sealing: known, as: .string, for: binding, to: [key().publicKey]).text
    }
    for bytes in tampered(Array(texts[0].utf8), former: Array(texts[1].utf8)) {
      #expect(SealedValue(String(decoding: bytes, as: UTF8.self)) == nil)
    }
  }

  /// An attacker can mend the checksum, so these values have a right one.
  @Test(.slow, arguments: SealingAlgorithm.allCases) func noForgedValueOpens(
    _ algorithm: SealingAlgorithm
  )
    throws
  {
    let keys = [try key(algorithm), try PrivateSealingKey(.x25519)]
    let value = try SealedValue(
      sealing: known, as: .string, for: binding, to: keys.map(\.publicKey))
    let former = try SealedValue(
      sealing: known, as: .string, for: binding, to: keys.map(\.publicKey))
    for key in keys { #expect(try value.open(with: [key]) == known) }
    var forged = tampered(value.ciphertext, former: former.ciphertext).map { bytes in
      SealedValue(.string, binding, value.recipients) { _ in bytes }
    }
    for index in keys.indices {
      for bytes in tampered(
        value.recipients[index].wrappedKey, former: former.recipients[index].wrappedKey)
      {
        var recipients = value.recipients
        recipients[index].wrappedKey = bytes
        forged.append(SealedValue(.string, binding, recipients) { _ in value.ciphertext })
      }
    }
    forged += [
      SecretBinding(.source, repository: "acme"),
      SecretBinding(.value, repository: "other", file: "production/db.yaml", path: "password"),
      SecretBinding(.value, repository: "acme", file: "staging/db.yaml", path: "password"),
      SecretBinding(.value, repository: "acme", file: "production/db.yaml", path: "user"),
    ].map { SealedValue(.string, $0, value.recipients) { _ in value.ciphertext } }
    forged.append(SealedValue(.integer, binding, value.recipients) { _ in value.ciphertext })
    forged.append(SealedValue(.string, binding, [value.recipients[0]]) { _ in value.ciphertext })
    for value in forged { #expect(throws: SecretFailure.self) { try value.open(with: keys) } }
  }

  @Test func theLengthDoesNotTellTrueFromFalse() throws {
    let lengths = try ["true", "false"].map {
      try SealedValue(
        sealing: Plaintext($0.utf8), as: .boolean, for: binding, to: [key().publicKey]
      ).text.count
    }
    #expect(lengths[0] == lengths[1])
  }

  @Test func aFileOfAgeOpensUnlessItIsChanged() throws {
    let (text, key) = (try fixture("age.txt"), try key())
    #expect(AgeFile(armored: text)?.open(with: key) == known)
    let lines = text.components(separatedBy: "\n")
    for bytes in tampered(try #require(Base64.padded.decode(lines.dropFirst().dropLast().joined())))
    {
      let armored = "\(lines[0])\n\(Base64.padded.encode(bytes))\n\(lines[lines.count - 1])"
      #expect(AgeFile(armored: armored)?.open(with: key) == nil)
    }
  }

  @Test func aFileOfSOPSOpensUnlessItIsChanged() throws {
    let json = try fixture("sops.json")
    func field(_ name: String) throws -> String {
      let start = try #require(json.firstRange(of: "\"\(name)\": \"")).upperBound
      return String(json[start...].prefix { $0 != "\"" }).replacing("\\n", with: "\n")
    }
    var file = try SOPSFile(
      checksum: .init(text: field("mac"), associatedText: field("lastmodified")))
    file.keys = [.age(recipient: "", file: try field("enc"))]
    file.leaves = [
      .init(text: try field("password"), associatedText: "password:"), .init(text: "5432"),
    ]
    let dataKey = try #require(file.dataKey(with: [try key()]))
    #expect(try file.open(dataKey: dataKey).first == known)
    for part in [\SOPSFile.leaves[0].text, \.leaves[1].text, \.checksum.text] {
      for bytes in tampered(Array(file[keyPath: part].utf8)) {
        var changed = file
        changed[keyPath: part] = String(decoding: bytes, as: UTF8.self)
        #expect(throws: SecretFailure.self) { try changed.open(dataKey: dataKey) }
      }
    }
  }

  /// The file comes from sops 3.13.1.
  @Test func aPostQuantumIdentityOpensASOPSFile() throws {
    let json: String = try fixture("sops-post-quantum.json")
    func field(_ name: String) throws -> String {
      let start = try #require(json.firstRange(of: "\"\(name)\": \"")).upperBound
      return String(json[start...].prefix { $0 != "\"" }).replacing("\\n", with: "\n")
    }
    var file: SOPSFile = try SOPSFile(
      checksum: .init(text: field("mac"), associatedText: field("lastmodified")))
    file.keys = [.age(recipient: "", file: try field("enc"))]
    file.leaves = [.init(text: try field("password"), associatedText: "password:")]
    let own: PrivateSealingKey = try #require(PrivateSealingKey(fixture("age-post-quantum.txt")))
    #expect(try own.publicKey == PublicSealingKey(field("recipient")))
    #expect(try file.dataKey(with: [key(), key(.xWing)]) == nil)
    let dataKey: Plaintext = try #require(file.dataKey(with: [try key(), own]))
    #expect(try file.open(dataKey: dataKey) == [Plaintext("correct horse".utf8)])
  }

  @Test func otherKindsOfIdentitiesAreSkipped() throws {
    let keys: [PrivateSealingKey] = [try key(), try key(.xWing)]
    let words: [String] = keys.map { String(decoding: $0.text.exposed, as: UTF8.self) }
    let others: String = [
      "# serial 1", "AGE-PLUGIN-YUBIKEY-1QQQQ", "-----BEGIN OPENSSH PRIVATE KEY-----", "b3BlbnNzaA",
      "-----END OPENSSH PRIVATE KEY-----",
      Bech32.encode([1, 2, 3], prefix: "age-secret-key-future-").uppercased(), "",
    ].joined(separator: "\r\n")
    #expect(try KeyFile.privateKeys(in: others + words.joined(separator: " "), named: "k") == keys)
    #expect(try KeyFile.supportedKeys(in: others, named: "k") == [])
    let none = #expect(throws: SecretFailure.self) {
      try KeyFile.privateKeys(in: others, named: "k")
    }
    #expect(none?.description.contains("SSH keys") == true)
  }

  @Test func noDescriptionShowsASecret() throws {
    var text = "\(known) \([known]) \(String(reflecting: known)) \(try key())"
    dump(known, to: &text)
    #expect(text.contains("(sealed)") && !text.contains(/known|107|66, 66/))
  }

  @Test func keyFilesAreReadAsPeopleSaveThem() throws {
    let key = try key(.xWing)
    let line = String(decoding: key.text.exposed, as: UTF8.self)
    #expect(try KeyFile.privateKeys(in: "# mine\r\n\r\n  \(line) \r\n", named: "k") == [key])
    #expect(
      try KeyFile.publicKeys(in: "\(key.publicKey) # one\r\n\(key.publicKey)") == [key.publicKey])
    let cut = #expect(throws: SecretFailure.self) {
      try KeyFile.privateKeys(in: String(line.dropLast()), named: "k")
    }
    #expect(cut?.description.contains(line.suffix(30).dropLast()) == false)
    #expect(throws: SecretFailure.self) { try KeyFile.publicKeys(in: line) }
  }
}
