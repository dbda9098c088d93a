import Crypto
import Foundation

/// HKDF-Expand with SHA-256 for keys of 32 bytes (RFC 5869, section 2.3).
///
/// Such a key is a single HMAC. The library's HKDF keys that HMAC again for each call, which takes
/// longer than the derivation itself.
struct KeyDerivation: Sendable {
  private let keyed: HMAC<SHA256>

  init(seed: Data) { keyed = HMAC<SHA256>(key: SymmetricKey(data: seed)) }

  /// Returns the key whose `info` is the purpose, followed by the salt.
  func key(for purpose: String, salt: ArraySlice<UInt8> = []) -> SymmetricKey {
    var input: [UInt8] = []
    input.reserveCapacity(purpose.utf8.count + salt.count + 1)
    input.append(contentsOf: purpose.utf8)
    input.append(contentsOf: salt)
    // The number of the first and only block.
    input.append(1)
    var code: HMAC<SHA256> = keyed
    code.update(data: input)
    return SymmetricKey(data: code.finalize())
  }
}
