package import ConfigModel

/// The warnings about what a change takes out of schemas, and about merges. They refuse nothing, so the reconciler doesn't look for them.
package enum ChangeReview {
  /// - Parameter compilation: that of the new tree.
  /// - Returns: no warnings if either tree has errors.
  package static func warnings(
    from old: SourceTree, to new: SourceTree, compiledAs compilation: Compilation,
    cache: CompileCache
  ) -> [Diagnostic] {
    guard compilation.keySpace != nil, case let differences = new.differences(from: old),
      !differences.isEmpty
    else { return [] }
    return BaseSchemas.warnings(from: old, to: new, cache: cache)
      + lostSchemas(among: differences, from: old, to: new, compiledAs: compilation, cache: cache)
  }

  /// Returns the warnings about a branch's overrides whose default its base has removed since the branch began.
  ///
  /// - Parameter start: the commit at which the branch began.
  package static func warnings(
    merging head: SourceTree, from start: SourceTree, into base: SourceTree,
    giving merge: SourceTree
  ) -> [Diagnostic] {
    func orphans(from old: SourceTree, to new: SourceTree) -> [Diagnostic] {
      guard let before: Settings = readSettings(old), let after: Settings = readSettings(new),
        after.hasLayers
      else { return [] }
      return OrphanedOverrides(from: (old, before), to: (new, after), cache: CompileCache())
        .warnings(besides: [], findsMistakes: true)
    }
    let found: [Diagnostic] = orphans(from: head, to: merge)
    // The base answers for the overrides that it has left behind itself.
    let known: [Diagnostic] = found.isEmpty ? [] : orphans(from: start, to: base)
    return found.filter { !known.contains(where: $0.isSameProblem) }
  }

  /// Returns true if a commit says that its removals are intended.
  package static func isWaived(by commit: CommitFacts) -> Bool {
    PruneStage.isAllowed(by: commit.trailers)
  }

  /// Returns false for a warning that holds even if the removals are intended.
  package static func mayBeWaived(_ warning: Diagnostic) -> Bool {
    warning.code != .schemaIncompatible
  }

  private static func lostSchemas(
    among differences: [SourceTree.Difference], from old: SourceTree, to new: SourceTree,
    compiledAs compilation: Compilation, cache: CompileCache
  ) -> [Diagnostic] {
    let added: Set<String> = Set(differences.filter { $0.old == nil }.map(\.path))
    guard !added.isEmpty, compilation.settings.files.contains(where: { $0.schema != nil }),
      let newKeys: KeySpace = compilation.keySpace,
      let oldKeys: KeySpace = compileValues(old, cache: cache).keySpace
    else { return [] }
    // A filter narrows the prefix of a compilation's settings.
    return LostSchemas.warnings(
      from: (old, oldKeys), to: (new, newKeys), adding: added,
      settings: readSettings(new) ?? compilation.settings, cache: cache)
  }
}
