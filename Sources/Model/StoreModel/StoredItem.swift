public import ConfigModel

/// A key in the store, with its value and revisions.
public struct StoredItem: Hashable, Sendable {
  public enum Secrecy: Hashable, Sendable {
    case plain
    case encrypted(Plaintext)
    /// The value is a secret, and the reader did not ask for it to be decrypted.
    case hidden
    /// The store can't decrypt the value at present.
    case locked
    /// The store will never be able to decrypt the value.
    case lost
  }

  public var key: [UInt8]
  /// The value; `(sealed)` unless `secrecy` is `plain`.
  public var value: [UInt8]
  public package(set) var secrecy = Secrecy.plain
  public var createRevision: Int64
  public var modRevision: Int64
  /// The id of the lease that the key is attached to; 0 for none.
  public var lease: Int64

  public init(
    key: [UInt8], value: [UInt8], createRevision: Int64, modRevision: Int64, lease: Int64 = 0,
    _ secrecy: Secrecy = .plain
  ) {
    self.key = key
    self.value = secrecy == .plain ? value : Array(Plaintext.redacted.utf8)
    self.secrecy = secrecy
    self.createRevision = createRevision
    self.modRevision = modRevision
    self.lease = lease
  }

  /// The true value; nil if the store can't decrypt it.
  package var plaintext: Plaintext? {
    switch secrecy {
    case .plain: Plaintext(value)
    case .encrypted(let value): value
    case .hidden, .locked, .lost: nil
    }
  }

  package func holds(_ bytes: [UInt8]) -> Bool {
    secrecy == .plain ? value == bytes : plaintext?.exposed == bytes
  }
}
