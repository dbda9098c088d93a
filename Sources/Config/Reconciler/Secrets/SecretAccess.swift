public import RecordModel

/// The value of a secret.
public struct OpenedSecret: Hashable, Sendable {
  public var value: Plaintext
  /// The version in another store; nil for a secret in the repository.
  public var version: String?

  public init(_ value: Plaintext, version: String? = nil) {
    (self.value, self.version) = (value, version)
  }
}

/// The means by which a reconciler opens the secrets of its source.
public struct SecretAccess: Sendable {
  /// A function that returns a result for each secret, in their order. It gets the source's name, too.
  public typealias Opener =
    @Sendable ([Secret], _ source: String) async -> [Result<OpenedSecret, SecretFailure>]

  let open: Opener
  /// The repository for which values must be sealed; nil for the source's name. It is not taken from
  /// configsync.yaml, where any repository could claim it.
  public var repository: String?
  /// The time after which secrets of other stores are read again.
  public var refresh = Duration.seconds(300)
  /// Lets a store that can't encrypt have secrets in clear text.
  public var allowsUnencrypted = false
  /// If set, values whose secrets don't open here are left out instead of refusing the commit, and it gets their keys.
  package var omit: (@Sendable ([ConfigPath]) -> Void)?

  public init(_ open: @escaping Opener) { self.open = open }

  public static let none = SecretAccess { secrets, _ in
    secrets.map { _ in
      .failure(SecretFailure(.inaccessible, "this reconciler has no decryption keys"))
    }
  }
}
