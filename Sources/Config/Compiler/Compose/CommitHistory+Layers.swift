import ConfigModel

extension CommitHistory {
  /// A working tree has no message that could give consent.
  private var severityOfLoss: Diagnostic.Severity {
    authors == nil || mayLoseKeys ? .warning : .error
  }

  /// Returns a diagnostic for each key that changes its spelling because of another file, as when a lower Spring layer
  /// starts to set it. Services that read the old key would lose it.
  func renamedProperties(in diff: KeySpaceDiff, of new: SourceTree, after last: Published)
    -> [Diagnostic]
  {
    let renamed: [(old: KeySpaceDiff.Change, new: KeySpaceDiff.Change)] =
      allowsPrune ? [] : last.settings.respellings(in: diff)
    guard !renamed.isEmpty else { return [] }
    let edited = Set(new.changes(since: last.tree).map(\.path))
    return renamed.prefix(CompilerLimits.lineWarnings).compactMap { before, after in
      guard let item: KeySpace.Item = after.new else { return nil }
      let isDeliberate: Bool =
        edited.contains(item.origin.file) && before.old?.origin.file == item.origin.file
      return Diagnostic(
        isDeliberate ? .keyRespelled : .composeRemoved, isDeliberate ? .warning : severityOfLoss,
        at: item.origin, key: after.key,
        "the key '\(before.key)' is renamed to '\(after.key)'",
        hint:
          "a key is spelled as in the lowest layer: use the old spelling there, or add the trailer '\(PruneStage.trailer): true'"
      )
    }
  }

  /// Returns a diagnostic for each document that disappears with one of its files, although other layers remain.
  /// Its author may have meant to remove only the overrides.
  func removedDocuments(in new: SourceTree, settings: Settings) -> [Diagnostic] {
    // A shallow clone may lack the previous commit. The reconciler always has it.
    guard !settings.compositions.isEmpty, !allowsPrune, let old: SourceTree = try? tree(1),
      new.differences(from: old).contains(where: { $0.new == nil }),
      let before: Settings = readSettings(old)
    else { return [] }
    let remaining = Set(CompositionPlan(settings, in: new).documents.map(\.name))
    // A document that the new settings drop by themselves is removed on purpose.
    let wanted = Set(CompositionPlan(settings, in: old).documents.map(\.name))
    let diagnostics: [Diagnostic] = CompositionPlan(before, in: old).documents.compactMap {
      document in
      let key: ConfigPath = document.path(under: settings.prefix)
      let removed: [String] = document.files.map(before.path).filter { new.file(at: $0) == nil }
      guard wanted.contains(document.name), !remaining.contains(document.name),
        !settings.delegated.covers(key),
        removed.count < document.files.count, let file: String = removed.last
      else { return nil }
      return Diagnostic(
        .composeRemoved, severityOfLoss, at: SourceSpan(file: file), key: key,
        "removing this file deletes all keys under '\(key.inside)', including the inherited ones",
        hint:
          "to keep them, leave the file empty, or list the document under 'for'; to delete them, add the trailer '\(PruneStage.trailer): true'"
      )
    }
    return Array(diagnostics.prefix(CompilerLimits.diagnosticsPerFile))
  }
}
