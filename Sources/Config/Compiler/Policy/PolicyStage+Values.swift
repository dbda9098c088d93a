import ConfigModel

extension PolicyStage {
  /// Returns the errors about the values themselves, as opposed to the size or direction of their change.
  ///
  /// A policy is an opaque function, so these are told apart by experiment. Such a rule fails whatever `previous` is,
  /// so it fails both if nothing changes and if the commit is the first one.
  ///
  /// - Complexity: up to two more evaluations of each policy.
  func errorsAboutValues(in keys: KeySpace) -> [Diagnostic] {
    func errors(previous: KeySpace) -> [Diagnostic] {
      findings(keys, previous: previous).filter { $0.severity == .error }
    }
    let unchanged = errors(previous: keys)
    guard !unchanged.isEmpty else { return [] }
    let first = errors(previous: .empty)
    // If a policy can't be evaluated in one experiment, the other one decides.
    guard first.allSatisfy({ $0.code == .policyViolation }) else { return unchanged }
    guard unchanged.allSatisfy({ $0.code == .policyViolation }) else { return first }
    let violated = Set(first.map(\.key))
    return unchanged.filter { violated.contains($0.key) }
  }
}

extension Diagnostic {
  /// True for a policy's violation or failure. A bad live value can make a policy fail for every later commit.
  var isPolicyError: Bool {
    severity == .error && [.policyViolation, .policyInvalid].contains(code)
  }
}
