package import ConfigModel

extension SourceTree {
  /// Returns true if anything differs that a reconciler reads besides keys: configsync.yaml, a schema, a policy, a key
  /// file, or the access.yaml that it applies.
  package func changesRules(since old: SourceTree, for scope: SourceScope, cache: CompileCache)
    -> Bool
  {
    let changed: [String] = changes(since: old).map(\.path)
    if changed.contains(Settings.fileName) { return true }
    if changed.contains(Settings.accessFileName), !scope.ignoresAccess { return true }
    let others: [String] = changed.filter { !SettingsFile.isSetting($0) }
    return !others.isEmpty
      && [self, old].contains { SourceInputs.hasRule(among: others, in: $0, cache: cache) }
  }
}
