import ConfigModel

/// The files behind a change of the keys that a source with a filter publishes.
struct OwnFiles {
  /// The files that define a changed key before and after the change, so that they must have changed it.
  private(set) var certain: Set<String> = []
  /// These, and the files between which a key's definition has moved, as when an override is added.
  private(set) var possible: Set<String> = []

  /// - Returns: nil if the source has no filter, or if its keys are unknown. Then all files count.
  init?(from old: Compilation, to new: Compilation) {
    guard !old.settings.only.isAll, let before: KeySpace = old.keySpace,
      let after: KeySpace = new.keySpace
    else { return nil }
    for change in KeySpaceDiff(from: before, to: after).changes {
      let files = Set([change.old, change.new].compactMap { $0?.origin.file })
      possible.formUnion(files)
      if files.count == 1 { certain.formUnion(files) }
    }
  }
}
