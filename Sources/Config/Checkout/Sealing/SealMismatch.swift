import Sealing

/// The reason why a value is not sealed to the keys in its file's public key file.
package enum SealMismatch: Hashable, Sendable {
  /// No key file has the value's keys, as after `secret keygen --replace`.
  case outdated(keyFile: String)
  /// The value belongs to another key file, as after a move or a change of `sealTo`. Resealing it
  /// could disclose one environment's secret to another, so the hint never suggests that.
  case foreign(keyFile: String, origin: String)
  /// `sealTo` names a file that does not exist.
  case missing(keyFile: String)

  /// The problem, phrased to follow "the value is".
  package var message: String {
    switch self {
    case .outdated(let keyFile): "sealed to keys other than those in \(keyFile)"
    case .foreign(let keyFile, let origin): "sealed to \(origin), but its file uses \(keyFile)"
    case .missing(let keyFile): "in a file whose 'sealTo' names \(keyFile), which does not exist"
    }
  }

  package var hint: String {
    switch self {
    case .outdated(let keyFile):
      "run '\(Self.command("rotate", for: keyFile))' with the previous key of \(keyFile)"
    case .foreign:
      "seal a new value with 'configsync secret seal', or fix the file's path or its 'sealTo'"
    case .missing(let keyFile):
      "commit that file, or create it with '\(Self.command("keygen", for: keyFile))'"
    }
  }

  /// Returns the command line that runs a subcommand of `secret` for a public key file.
  package static func command(_ name: String, for keyFile: String) -> String {
    "configsync secret \(name)" + (keyFile == KeyFile.publicName ? "" : " --seal-to \(keyFile)")
  }
}
