import ConfigModel
import Jsonnet

extension PolicyStage {
  /// Returns a warning for each policy that fails once a tree's keys are the previous ones. It would refuse every
  /// later commit, including the one that corrects the value.
  static func laterFailures(in tree: SourceTree, settings: Settings, cache: CompileCache)
    -> [Diagnostic]
  {
    guard !settings.policies.isEmpty,
      let keys: KeySpace = compileValues(tree, cache: cache).keySpace
    else { return [] }
    return PolicyStage(tree, settings, cache: cache, by: JsonnetDeadline()).findings(
      keys, previous: keys
    )
    .filter { $0.code == .policyInvalid && $0.severity == .error }
    .map { failure in
      var warning: Diagnostic = failure
      warning.severity = .warning
      warning.message =
        "once these keys are live, the policy fails for every commit: " + failure.message
      warning.hint = "correct the value now, or let the policy handle it in 'previous'"
      return warning
    }
  }
}
