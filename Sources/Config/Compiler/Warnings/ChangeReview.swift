package import ConfigModel

/// The warnings about what a change takes out of layers and schemas. They refuse nothing, so the reconciler doesn't look for them.
package enum ChangeReview {
  /// - Parameter compilation: that of the new tree.
  /// - Returns: no warnings if either tree has errors.
  package static func warnings(
    from old: SourceTree, to new: SourceTree, compiledAs compilation: Compilation,
    cache: CompileCache
  ) -> [Diagnostic] {
    let differences: [SourceTree.Difference] = new.differences(from: old)
    let added: Set<String> = Set(differences.filter { $0.old == nil }.map(\.path))
    guard compilation.settings.hasLayers ? !differences.isEmpty : !added.isEmpty,
      compilation.settings.reviewsChanges, let newKeys: KeySpace = compilation.keySpace,
      case let before = compileValues(old, cache: cache), let oldKeys: KeySpace = before.keySpace
    else { return [] }
    // A filter narrows the prefix of a compilation's settings.
    let settings: Settings = readSettings(new) ?? compilation.settings
    let guarded = Set(
      compilation.diagnostics.filter { $0.code == .composeRemoved }.map(\.span.file))
    let lost: [Diagnostic] = LostLayers(filesIn: new, since: old, settings: settings, cache: cache)
      .diagnostics(from: oldKeys, to: newKeys, severity: .warning)
      .filter { !guarded.contains($0.span.file) }
    let orphans = OrphanedOverrides(
      from: (old, before.settings), to: (new, settings), cache: cache.unfiltered)
    return lost + orphans.warnings(besides: guarded.union(lost.map(\.span.file)))
      + LostSchemas.warnings(
        from: (old, oldKeys), to: (new, newKeys), adding: added, settings: settings, cache: cache)
  }

  /// Returns true if a commit says that its removals are intended.
  package static func isWaived(by commit: CommitFacts) -> Bool {
    PruneStage.isAllowed(by: commit.trailers)
  }
}

extension Settings {
  /// False if no change can get a warning of `ChangeReview`.
  package var reviewsChanges: Bool { hasLayers || files.contains { $0.schema != nil } }

  fileprivate var hasLayers: Bool { !layers.isEmpty || !compositions.isEmpty }
}
