package import ConfigModel

/// The limits of feature flags, measured after each `$ref` is expanded.
package enum FlagLimits {
  /// Size of the flags of one file, and of one server, as JSON. More is an error, since gRPC
  /// libraries refuse a message of 4 MiB.
  package static let bytes: Int = (4 << 20) - 1024
  /// Size of all flags of a namespace. More is an error.
  package static let namespaceBytes: Int = 64 << 20
  /// Levels of a rule, where each `$ref` counts as one. More is an error.
  package static let depth: Int = 200
  /// Number of problems that are reported for one flag. Further ones are dropped.
  static let problemsPerFlag: Int = 10
}

/// A mistake in a flag file.
package struct FlagProblem: Sendable {
  package enum Kind: Sendable {
    /// A provider can't load the file, and would lose all flags.
    case malformed
    /// A provider loads the file, but can't evaluate one flag as intended.
    case unevaluable
    /// A flag uses an evaluator from outside its directory, which its server may not follow.
    case distant
    /// The flags exceed a limit in `FlagLimits`.
    case limit
  }

  package var kind: Kind
  package var message: String
  package var span: SourceSpan
  package var hint: String?
  package var related: [Diagnostic.Related] = []
  /// The path from the root of the file to the value; empty if the message names the flag.
  package var path: [String] = []
}
