import ConfigModel

/// The part of a change that a rollback leaves alone, because its keys now belong to another source.
struct Handover {
  let delegated: DelegatedPrefixes
  /// The files that gave only delegated keys, and the settings if the change is the delegation itself.
  private var files: Set<String> = []

  init(from old: Compilation, to new: Compilation, in current: SourceTree) {
    delegated = readSettings(current)?.delegated ?? DelegatedPrefixes()
    guard !delegated.all.isEmpty else { return }
    var own: Set<String> = []
    for (key, item) in [old, new].compactMap(\.keySpace).flatMap(\.items) {
      if delegated.contains(key) {
        files.insert(item.origin.file)
      } else {
        own.insert(item.origin.file)
      }
    }
    files.subtract(own)
    if new.keySpace != nil, old.settings.delegated != delegated,
      old.settings.delegated != new.settings.delegated
    {
      files.insert(Settings.fileName)
    }
  }

  func includes(_ change: SourceTree.Difference) -> Bool { files.contains(change.path) }
}
