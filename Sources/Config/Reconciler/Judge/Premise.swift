import Compiler
import RecordModel

/// A fact outside a commit that its validation depends on, with the value that validation found.
enum Premise: Sendable {
  /// The verdict on a signature, which changes with the trusted keys and their validity periods.
  case signature(CommitID, SignatureVerdict)
  /// Another source publishes under the prefix.
  case overlap(Settings, Diagnostic)
  /// The roles in these settings conflict with those in the store.
  case access(Settings, Diagnostic)
  /// A hash of the result of opening a secret, which changes with keys and external stores.
  case secret(Secret, hash: Int)
  /// The result may be temporary, so validation is repeated from this uptime on.
  case retry(at: Duration)

  /// The identity of a premise. Premises with equal subjects hold or fail together.
  enum Subject: Hashable {
    case signature(CommitID, SignatureVerdict)
    case overlap(ConfigPath, Diagnostic)
    case access(AccessPolicy?, Diagnostic)
    case secret(Secret, hash: Int)
    case retry
  }

  var subject: Subject {
    switch self {
    case .signature(let commit, let verdict): .signature(commit, verdict)
    case .overlap(let settings, let diagnostic): .overlap(settings.prefix, diagnostic)
    case .access(let settings, let diagnostic): .access(settings.access, diagnostic)
    case .secret(let secret, let hash): .secret(secret, hash: hash)
    case .retry: .retry
    }
  }

  /// The number of small values that the premise holds.
  var weight: Int {
    guard case .access(let settings, _) = self, let policy = settings.access else { return 1 }
    return policy.roles.values.reduce(1) { $0 + 1 + $1.count }
  }
}
