import Crypto
import Foundation
import Testing

@testable import Encryption
@testable import Store

struct KeyDerivationTests {
  @Test(arguments: [0, 1, 32, 49, 50, 58, 59, 1000])
  func aKeyEqualsThatOfTheLibrary(saltBytes: Int) {
    let seed: Data = Data(1...32)
    let salt: [UInt8] = (0..<saltBytes).map { UInt8(truncatingIfNeeded: $0) }
    let derivation: KeyDerivation = KeyDerivation(seed: seed)
    // The same derivation serves both purposes, so a call must leave it unchanged.
    for purpose in ["value", "digest"] {
      let expected: SymmetricKey = HKDF<SHA256>.expand(
        pseudoRandomKey: seed, info: Array(purpose.utf8) + salt, outputByteCount: 32)
      #expect(derivation.key(for: purpose, salt: salt[...]) == expected)
    }
  }

  @Test func eachWriteHasItsOwnSaltAndNonce() throws {
    let keyring: Keyring = Keyring(cluster: 7, replacing: nil)
    let bodies: [[UInt8]] = try (0..<100).map { _ in
      let value: [UInt8] = try keyring.encrypt([1], for: "/a", KeyIncarnation(after: nil))
      return try #require(EncryptedValue(value)).body
    }
    #expect(Set(bodies.map { $0[..<32] }).count == bodies.count)
    #expect(Set(bodies.map { $0[32..<44] }).count == bodies.count)
  }
}
