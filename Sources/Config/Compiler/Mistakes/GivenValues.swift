import ConfigModel

/// Finds the values that a file gave, and that a change alters or deletes.
final class GivenValues {
  let old: AddedMistakes.Side
  let new: AddedMistakes.Side
  let changes: [KeySpaceDiff.Change]
  private(set) lazy var before: Explainer = .init(
    tree: old.tree, settings: old.settings, keySpace: old.keySpace)
  private(set) lazy var after: Explainer = .init(
    tree: new.tree, settings: new.settings, keySpace: new.keySpace)
  private(set) lazy var environments: Environments = .init(of: before)
  private lazy var byKey: SortedMap<ConfigPath, KeySpaceDiff.Change> = SortedMap(
    changes.filter { !new.settings.delegated.contains($0.key) }.map { (key: $0.key, value: $0) })

  init(from old: AddedMistakes.Side, to new: AddedMistakes.Side, changes: [KeySpaceDiff.Change]) {
    self.old = old
    self.new = new
    self.changes = changes
  }

  /// Returns a document's changed keys and fields whose live definition is in certain files. A null that removed an
  /// inherited value is a definition, too.
  func changed(in document: ConfigPath, givenBy isSource: (String) -> Bool) -> [ConfigPath] {
    let inside = IteratorSequence(byKey.elements(from: document.appending(""))).prefix {
      $0.key.isInside(document)
    }
    return ([byKey[document]].compactMap(\.self) + inside.map(\.value)).flatMap { change in
      if let item = change.old, !item.mayHaveParts {
        return isSource(item.origin.file) ? [change.key] : []
      }
      return KeySpace.fields(
        at: change.key, from: change.old?.structured, to: change.new?.structured
      ).filter {
        isSource(before.explain($0).steps.first?.span.file ?? "")
      }
    }
  }
}
