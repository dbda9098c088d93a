import ConfigModel

extension CommitHistory {
  /// Returns a warning for each document that disappears with one of its files, although other layers remain.
  /// Its author may have meant to remove only the overrides.
  func removedDocuments(in new: SourceTree, settings: Settings) -> [Diagnostic] {
    // The result is only a warning, so unreadable history counts as no change.
    guard !settings.compositions.isEmpty, !allowsPrune, let old: SourceTree = try? tree(1),
      new.differences(from: old).contains(where: { $0.new == nil }),
      let before: Settings = readSettings(old)
    else { return [] }
    let remaining = Set(CompositionPlan(settings, in: new).documents.map(\.name))
    // A document that the new settings drop by themselves is removed on purpose.
    let wanted = Set(CompositionPlan(settings, in: old).documents.map(\.name))
    let warnings: [Diagnostic] = CompositionPlan(before, in: old).documents.compactMap { document in
      let key: ConfigPath = document.path(under: settings.prefix)
      let removed: [String] = document.files.map(before.path).filter { new.file(at: $0) == nil }
      guard wanted.contains(document.name), !remaining.contains(document.name),
        !settings.delegated.covers(key),
        removed.count < document.files.count, let file: String = removed.last
      else { return nil }
      return Diagnostic(
        .composeRemoved, .warning, at: SourceSpan(file: file), key: key,
        "removing this file deletes all keys under '\(key.inside)', including the inherited ones",
        hint:
          "to keep them, leave the file empty, or list the document under 'for'; to delete them, add the trailer '\(PruneStage.trailer): true'"
      )
    }
    return Array(warnings.prefix(CompilerLimits.diagnosticsPerFile))
  }
}
