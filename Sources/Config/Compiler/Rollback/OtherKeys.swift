import ConfigModel

/// The values that a rollback may give the keys outside its source's filter.
///
/// Each such key must stay as it is, or get the value that undoing the whole change would give it. Undoing only some of the
/// files can give it a third one, as when a value has moved from an environment's own file into a shared layer.
struct OtherKeys {
  private let cache: CompileCache
  private let current: KeySpace
  /// The keys from before the change, and those without any of its files' edits, as far as they compile.
  private let undone: [KeySpace]

  /// - Parameter reverted: the current files without the change; nil if a later change conflicts with that.
  /// - Returns: nil if the source has no filter, or if the current keys are unknown.
  init?(in tree: SourceTree, before: SourceTree, reverted: SourceTree?, cache: CompileCache) {
    guard !cache.only.isAll,
      let keys: KeySpace = compileValues(tree, cache: cache.unfiltered).keySpace
    else { return nil }
    self.cache = cache
    current = keys
    undone = [before, reverted].compactMap { files in
      files.flatMap { compileValues($0, cache: cache.unfiltered).keySpace }
    }
  }

  /// Returns the keys to which some files would give a third value, sorted.
  func strays(in tree: SourceTree) -> [ConfigPath] {
    guard let result: KeySpace = compileValues(tree, cache: cache.unfiltered).keySpace else {
      return []
    }
    return KeySpaceDiff(from: current, to: result).changes.map(\.key).filter { key in
      !cache.only.contains(key) && !undone.contains { $0[key].hasValue(of: result[key]) }
    }
  }
}
