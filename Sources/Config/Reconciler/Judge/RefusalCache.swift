import Compiler
import RecordModel
import Synchronization

/// A fact outside a commit that its refusal depends on, with the value that validation found.
enum RefusalPremise: Sendable {
  /// The verdict on a signature, which changes with the trusted keys and their validity periods.
  case signature(CommitID, SignatureVerdict)
  /// Another source publishes under the prefix.
  case overlap(Settings, Diagnostic)
  /// The roles in these settings conflict with those in the store.
  case access(Settings, Diagnostic)
  /// A hash of the result of opening a secret, which changes with keys and external stores.
  case secret(Secret, hash: Int)
  /// Validation hit a time or memory limit, and is retried from this uptime on.
  case retry(at: Duration)
}

/// The refused commits after the store's head, so that a poll does not validate them again.
///
/// Validation is deterministic, given the commit, the `Scope` and the premises. A change of the
/// scope or of any premise empties the cache. Rejections, suspensions and freezes are not cached:
/// each run checks them first.
final class RefusalCache: Sendable {
  /// Limit of the cache's estimated size. Further commits are validated on every run.
  static let byteLimit: Int = 32 << 20
  /// Estimated size of an entry, a diagnostic or a premise, without its strings.
  private static let overheadBytes: Int = 256

  /// The inputs of validation that all cached commits share.
  struct Scope: Equatable, Sendable {
    var source: String
    var head: CommitID?
    var headRevision: Int64
    /// The options that can change a result.
    var flags: [Bool]
  }

  /// The facts about a refused commit that a run needs before it validates the commit.
  struct Summary: Sendable {
    var facts: CommitFacts
    var freezes: [FreezeWindow]
    var rollout: RolloutSettings?
    var rollbacks: RollbackPolicy = .checked
  }

  private struct State {
    var scope: Scope?
    var summaries: [CommitID: Summary] = [:]
    var diagnostics: [CommitID: [Diagnostic]] = [:]
    var premises: [RefusalPremise] = []
    var subjects: Set<RefusalPremise.Subject> = []
    var bytes: Int = 0
  }

  private let state = Mutex(State())
  private let byteLimit: Int

  init(byteLimit: Int = RefusalCache.byteLimit) { self.byteLimit = byteLimit }

  /// The premises of all cached refusals, without duplicates.
  var premises: [RefusalPremise] { state.withLock { $0.premises } }

  /// Empties the cache unless it was filled in the same scope.
  func enter(_ scope: Scope) {
    state.withLock { if $0.scope != scope { $0 = State(scope: scope) } }
  }

  func removeAll() { state.withLock { $0 = State(scope: $0.scope) } }

  func summary(of commit: CommitID) -> Summary? { state.withLock { $0.summaries[commit] } }

  func diagnostics(of commit: CommitID) -> [Diagnostic]? {
    state.withLock { $0.diagnostics[commit] }
  }

  func insert(_ summary: Summary) {
    let facts: CommitFacts = summary.facts
    // The trailers repeat a part of the body.
    let bytes: Int =
      RefusalCache.overheadBytes * (2 + summary.freezes.count) + facts.subject.utf8.count
      + 2 * (facts.body?.utf8.count ?? 0)
    state.withLock { state in
      guard state.summaries[facts.commit] == nil, state.bytes + bytes <= byteLimit else { return }
      state.bytes += bytes
      state.summaries[facts.commit] = summary
    }
  }

  func insert(_ diagnostics: [Diagnostic], of commit: CommitID, given premises: [RefusalPremise]) {
    let diagnosticBytes: Int = diagnostics.reduce(0) { sum, diagnostic in
      sum + RefusalCache.overheadBytes * (1 + diagnostic.related.count)
        + diagnostic.message.utf8.count + (diagnostic.hint?.utf8.count ?? 0)
    }
    state.withLock { state in
      let added: [RefusalPremise] = premises.filter { !state.subjects.contains($0.subject) }
      let bytes: Int = added.reduce(diagnosticBytes) { $0 + RefusalCache.overheadBytes * $1.weight }
      guard state.bytes + bytes <= byteLimit else { return }
      state.bytes += bytes
      state.diagnostics[commit] = diagnostics
      state.premises += added
      state.subjects.formUnion(added.map(\.subject))
    }
  }
}

extension RefusalPremise {
  /// The identity of a premise. Premises with equal subjects hold or fail together.
  fileprivate enum Subject: Hashable {
    case signature(CommitID, SignatureVerdict)
    case overlap(ConfigPath, Diagnostic)
    case access(AccessPolicy?, Diagnostic)
    case secret(Secret, hash: Int)
    case retry
  }

  fileprivate var subject: Subject {
    switch self {
    case .signature(let commit, let verdict): .signature(commit, verdict)
    case .overlap(let settings, let diagnostic): .overlap(settings.prefix, diagnostic)
    case .access(let settings, let diagnostic): .access(settings.access, diagnostic)
    case .secret(let secret, let hash): .secret(secret, hash: hash)
    case .retry: .retry
    }
  }

  /// The number of small values that the premise holds.
  fileprivate var weight: Int {
    guard case .access(let settings, _) = self, let policy = settings.access else { return 1 }
    return policy.roles.values.reduce(1) { $0 + 1 + $1.count }
  }
}
