package import ConfigModel

extension SourceTree {
  /// Returns the files of a revision without one of its commits: each definition that the commit edited is as it
  /// was before the revision. A file that can't be edited key by key goes back as a whole.
  ///
  /// - Parameter edits: the commit's changes to its parent.
  /// - Throws: an error if a file can't be read.
  package func undoing(_ edits: [Difference], since before: SourceTree) throws -> SourceTree {
    let settings: Settings = readSettings(self) ?? Settings()
    let own: [String: Difference] = Dictionary(edits.map { ($0.path, $0) }) { $1 }
    return applying(
      try changes(since: before).compactMap { change -> (String, File?)? in
        guard let edit: Difference = own[change.path] else { return nil }
        guard !TreeChange.isSame(edit.old, change.old) || !TreeChange.isSame(edit.new, change.new),
          let part = try DefinitionMerge(undoing: edit, in: edit.new, settings: settings),
          let whole = try DefinitionMerge(undoing: change, in: change.new, settings: settings),
          case .success(let text?) = Result(catching: { try whole.result(limitedTo: part) })
        else { return (change.path, change.old) }
        return (change.path, File(path: change.path, byteCount: text.count) { text })
      })
  }
}
