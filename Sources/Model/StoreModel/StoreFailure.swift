/// A failed request to the store: its effect, its cause, and a message for people.
public struct StoreFailure: Error, Hashable, Sendable, CustomStringConvertible {
  public enum Kind: Hashable, Sendable {
    /// The request had no effect, and may succeed later.
    case unavailable
    /// The request may have taken effect. Read the store before another attempt.
    case unknownOutcome
    /// The request had no effect, and a retry would fail in the same way.
    case refused
  }

  public var kind: Kind
  public var cause: FailureCause
  public var description: String

  public init(kind: Kind, cause: FailureCause, description: String) {
    self.kind = kind
    self.cause = cause
    self.description = description
  }

  public static func unavailable(_ message: String, cause: FailureCause = .other) -> StoreFailure {
    StoreFailure(kind: .unavailable, cause: cause, description: message)
  }

  public static func unknownOutcome(_ message: String) -> StoreFailure {
    StoreFailure(kind: .unknownOutcome, cause: .other, description: message)
  }

  public static func refused(_ message: String, cause: FailureCause = .other) -> StoreFailure {
    StoreFailure(kind: .refused, cause: cause, description: message)
  }
}
