package import ConfigModel

/// The warnings about what a change takes out of layers. They refuse nothing, so the reconciler doesn't look for them.
package enum LayerChangeReview {
  /// - Parameter compilation: that of the new tree.
  /// - Returns: no warnings if either tree has errors.
  package static func warnings(
    from old: SourceTree, to new: SourceTree, compiledAs compilation: Compilation,
    cache: CompileCache
  ) -> [Diagnostic] {
    guard compilation.settings.hasLayers, let newKeys: KeySpace = compilation.keySpace,
      !new.differences(from: old).isEmpty, case let before = compileValues(old, cache: cache),
      let oldKeys: KeySpace = before.keySpace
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
  }

  /// Returns true if a commit says that its removals are intended.
  package static func isWaived(by commit: CommitFacts) -> Bool {
    PruneStage.isAllowed(by: commit.trailers)
  }
}

extension Settings {
  package var hasLayers: Bool { !layers.isEmpty || !compositions.isEmpty }
}
