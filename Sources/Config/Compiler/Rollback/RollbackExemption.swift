public import ConfigModel

/// The exemption of a rollback from rules about the size or direction of a change.
///
/// A policy is an opaque function, so its invariants are told apart by experiment. An invariant fails
/// whatever `previous` is. So it fails both if nothing changes and if the commit is the first one.
struct RollbackExemption {
  private let keySpace: KeySpace
  private let policies: PolicyStage

  init(of keySpace: KeySpace, policies: PolicyStage) {
    self.keySpace = keySpace
    self.policies = policies
  }

  /// Turns the errors that the rollback is exempt from into notes.
  ///
  /// - Parameter rules: the diagnostics of `prune`, `protect` and the policies.
  /// - Complexity: up to two more evaluations of each policy.
  func applied(to rules: [Diagnostic]) -> [Diagnostic] {
    let violated: [Diagnostic] = invariantErrors()
    let keys: Set<ConfigPath?> = Set(violated.map(\.key))
    let others: [Diagnostic] = rules.compactMap { diagnostic in
      if violated.contains(diagnostic) { return nil }
      guard diagnostic.mayBeWaivedForRollback else { return diagnostic }
      // A note would contradict an error about the same key.
      if keys.contains(diagnostic.key) { return nil }
      var note: Diagnostic = diagnostic
      note.severity = .note
      note.hint =
        "allowed, because this commit only restores previously live values"
      return note
    }
    return others + violated
  }

  private func invariantErrors() -> [Diagnostic] {
    let unchanged: [Diagnostic] = errors(previous: keySpace)
    guard !unchanged.isEmpty else { return [] }
    let first: [Diagnostic] = errors(previous: .empty)
    // If a policy can't be evaluated in one experiment, the other one decides.
    guard first.allSatisfy({ $0.code == .policyViolation }) else { return unchanged }
    guard unchanged.allSatisfy({ $0.code == .policyViolation }) else { return first }
    let keys: Set<ConfigPath?> = Set(first.map(\.key))
    return unchanged.filter { keys.contains($0.key) }
  }

  private func errors(previous: KeySpace) -> [Diagnostic] {
    policies.findings(keySpace, previous: previous).filter { $0.severity == .error }
  }
}

extension Diagnostic {
  /// True if this is a complaint of `prune` or of a policy, which may concern the change and not its result.
  ///
  /// That includes a policy that fails: a bad live value can make it fail for every later commit.
  public var mayBeWaivedForRollback: Bool {
    switch code {
    case .pruneLimit, .pruneEmpty: true
    case .policyViolation, .policyInvalid: severity == .error
    default: false
    }
  }
}
