/// The owner of a trusted key that signed a commit.
public struct Signer: Hashable, Sendable {
  /// The type and the fingerprint of the key, for display and records.
  public var key: String
  /// The mail addresses that the list of trusted keys assigns to the key.
  public var addresses: [String]

  public init(key: String, addresses: [String]) {
    self.key = key
    self.addresses = addresses
  }

  /// The text that records show for the signer: addresses, then the key.
  public var name: String { (addresses + [key]).joined(separator: " ") }
}

/// The result of checking a commit's signature.
public enum SignatureVerdict: Hashable, Sendable {
  case trusted(Signer)
  case missing
  /// The signature may be valid, but no trusted key made it. The text gives the reason.
  case untrusted(String)
  /// The signature does not match the commit, or can't be read. The text gives the reason.
  case bad(String)
  /// The commit is signed, but no trusted keys are configured.
  case unchecked
}
