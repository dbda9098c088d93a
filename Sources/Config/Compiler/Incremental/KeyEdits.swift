import ConfigModel

/// The changes of keys that follow from compiling some units again.
///
/// Keys are visited in order, so that a lookup mostly finds its answer next to the previous one.
struct KeyEdits {
  /// The new item of each changed key, ascending; nil for a removed key. Leaving out unchanged keys keeps
  /// their chunks shared, which every later comparison then skips.
  private var edits: [(key: ConfigPath, value: CompiledItem?)] = []
  /// The keys that did not exist, ascending.
  private var added: [ConfigPath] = []

  var paths: [ConfigPath] { edits.map(\.key) }

  /// Returns nil if a key is reserved, is given twice, or belongs to another unit.
  ///
  /// - Parameters:
  ///   - former: the keys that the units had.
  ///   - items: the items that they have now.
  init?(replacing former: [ConfigPath], with items: [CompiledItem], in keys: MergedKeys) {
    var unvisited: ArraySlice<ConfigPath> = former.sorted()[...]
    var published: SortedMap<ConfigPath, KeySpace.Item>.Iterator = keys.items.makeIterator()
    var special: SortedMap<ConfigPath, CompiledItem>.Iterator = keys.special.makeIterator()
    var previous: ConfigPath?
    // Items are large, so their positions are sorted.
    let paths: [ConfigPath] = items.map(\.path)
    for position in paths.indices.sorted(by: { paths[$0] < paths[$1] }) {
      let path: ConfigPath = paths[position]
      while let first: ConfigPath = unvisited.first, first < path {
        edits.append((unvisited.removeFirst(), nil))
      }
      let isOwn: Bool = unvisited.first == path
      if isOwn { unvisited.removeFirst() }
      let old: KeySpace.Item? = published.value(seeking: path, in: keys.items)
      guard path != previous, isOwn || old == nil, !path.isReserved else { return nil }
      previous = path
      if old == nil { added.append(path) }
      // A secret of SOPS has its whole file with it, which may have changed elsewhere.
      let isSame: Bool =
        !items[position].isSpecial && items[position].secret == nil
        && special.seek(path, in: keys.special) != path && old == items[position].published
      if !isSame { edits.append((path, items[position])) }
    }
    edits += unvisited.map { ($0, nil) }
  }

  /// Returns the changed keys; nil if a new key is both a value and a folder, or lies inside a value.
  func applied(to keys: MergedKeys) -> MergedKeys? {
    var next: MergedKeys = keys
    next.items = keys.items.applying(edits.map { ($0.key, $0.value?.published) })
    next.special = keys.special.applying(
      edits.map { path, item in (path, item.flatMap { $0.isSpecial ? $0 : nil }) })
    var checkedFolder: ConfigPath?
    var following: SortedMap<ConfigPath, KeySpace.Item>.Iterator = next.items.makeIterator()
    for path in added {
      let folder: ConfigPath? = path.parent
      guard folder == checkedFolder || next.valueAbove(path) == nil else { return nil }
      checkedFolder = folder
      // The keys that begin with this one follow it directly. Few keys have any.
      _ = following.seek(path, in: next.items)
      _ = following.next()
      if following.seek(path, in: next.items)?.begins(with: path) == true,
        next.firstBelow(path) != nil
      {
        return nil
      }
    }
    return next
  }
}
