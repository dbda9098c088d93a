import ConfigModel

/// A collector of the keys of all files. It reports keys that can't exist together.
struct KeyMerger {
  /// The minimum number of keys that one thread merges.
  private static let groupKeys: Int = 256

  /// The items of each file, which share their memory with the cache.
  private var added: [[CompiledItem]] = []
  private(set) var diagnostics: [Diagnostic] = []
  /// Number of keys added so far, duplicates included.
  private(set) var count: Int = 0

  mutating func add(_ items: [CompiledItem]) {
    added.append(items)
    count += items.count
  }

  /// Returns the keys, each with the value that was added first, and reports conflicts.
  mutating func merge() -> MergedKeys {
    let parts: [(keys: MergedKeys, diagnostics: [Diagnostic])] = partition().inParallel { part in
      var part: KeyMerger = part
      return (part.mergeAll(), part.diagnostics)
    }
    self = KeyMerger()
    diagnostics = parts.flatMap(\.diagnostics)
    return MergedKeys(
      items: SortedMap(joining: parts.map(\.keys.items)),
      special: SortedMap(parts.flatMap(\.keys.special)))
  }

  /// Divides the units into groups whose keys can't conflict, in the order of those keys.
  private func partition() -> [KeyMerger] {
    let ranges: [(unit: Int, first: ConfigPath, end: ConfigPath)] = Array(added.indices).inParallel
    { [added] unit in
      added[unit].keyRange.map { (unit, $0.first, $0.end) }
    }.compactMap(\.self).sorted { $0.first < $1.first }
    var groups: [[Int]] = []
    var end: ConfigPath?
    var size: Int = 0
    for range in ranges {
      if end.map({ size >= Self.groupKeys && $0 < range.first && !range.first.begins(with: $0) })
        ?? true
      {
        groups.append([])
        size = 0
      }
      groups[groups.count - 1].append(range.unit)
      size += added[range.unit].count
      end = ConfigPath.furthest(end ?? range.end, range.end)
    }
    return groups.map { units in units.sorted().reduce(into: KeyMerger()) { $0.add(added[$1]) } }
  }

  private mutating func mergeAll() -> MergedKeys {
    // Items are large, so their positions are sorted.
    var order: [(path: ConfigPath, file: Int32, item: Int32)] = []
    order.reserveCapacity(count)
    for (file, items) in added.enumerated() {
      for item in items.indices { order.append((items[item].path, Int32(file), Int32(item))) }
    }
    // Swift's sort merges the runs that are already sorted. It is stable,
    // so the value that was added first stays the first of its key.
    order.sort { $0.path < $1.path }
    var paths: [ConfigPath] = []
    paths.reserveCapacity(count)
    var places: [(file: Int, item: Int)] = []
    places.reserveCapacity(count)
    var special: [(key: ConfigPath, value: CompiledItem)] = []
    for position in order {
      let file = Int(position.file)
      let item = Int(position.item)
      if paths.last == position.path, let first = places.last {
        reportTwice(added[file][item], added[first.file][first.item].published)
        continue
      }
      paths.append(position.path)
      places.append((file, item))
      if added[file][item].isSpecial { special.append((position.path, added[file][item])) }
    }
    let keys = MergedKeys(
      items: SortedMap(ascending: paths) { added[places[$0].file][places[$0].item].published },
      special: SortedMap(special))
    checkFolders(paths, of: keys)
    return keys
  }

  private mutating func reportTwice(_ item: CompiledItem, _ first: KeySpace.Item) {
    diagnostics.append(
      Diagnostic(
        .keyConflict, at: item.origin, key: item.path,
        "the key '\(item.path)' is defined twice",
        hint: "remove one of them", related: [.init(first.origin, "first defined here")]))
  }

  /// Reports each key that lies below another key's value, or in the folder of the program's own
  /// records.
  ///
  /// Sorted by bytes, all keys that begin with a certain key follow it without a gap. So the keys
  /// that the current one begins with are a stack, and the last of them is enough to find the value
  /// above.
  ///
  /// - Complexity: O(*n*) in bytes of keys.
  private mutating func checkFolders(_ paths: [ConfigPath], of keys: MergedKeys) {
    var beginnings: [(key: ConfigPath, above: ConfigPath?)] = []
    for path in paths {
      if path.isReserved, let item = keys.items[path] {
        diagnostics.append(
          Diagnostic(
            .keyReserved, at: item.origin, key: path,
            path.isTypeMark
              ? "keys that start with '\(TypeMark.prefix)' are reserved for type marks"
              : path.isCandidate
                ? "keys that start with '\(CandidateKeys.prefix)' are reserved for rollouts"
                : "keys under '\(ConfigPath.reserved)' are reserved for configsync",
            hint: "rename the key"))
      }
      while let last = beginnings.last, !path.begins(with: last.key) { beginnings.removeLast() }
      // A key that begins with the last one, but is not inside it, lies below the same value as the
      // last one.
      let above = beginnings.last.flatMap { path.isInside($0.key) ? $0.key : $0.above }
      beginnings.append((path, above))
      guard let above, let value = keys.items[above], let item = keys.items[path] else { continue }
      diagnostics.append(
        Diagnostic(
          .keyValueAndFolder, at: item.origin, key: path,
          "'\(above)' is a value, so it can't contain '\(path)'",
          hint: "rename one of them", related: [.init(value.origin, "the value is here")]))
    }
  }
}

extension [CompiledItem] {
  /// Sorts one document's items, on the thread that has compiled them.
  func sortedByPath() -> [CompiledItem] {
    // Items are expensive to copy, so their positions are sorted.
    var order = [Int](indices)
    withUnsafeBufferPointer { items in order.sort { items[$0].path < items[$1].path } }
    return order.map { self[$0] }
  }

  /// The least key, and the one whose extensions reach furthest; nil without items.
  fileprivate var keyRange: (first: ConfigPath, end: ConfigPath)? {
    guard let start: ConfigPath = first?.path else { return nil }
    var range: (first: ConfigPath, end: ConfigPath) = (start, start)
    for index in indices {
      let path: ConfigPath = self[index].path
      if path < range.first { range.first = path }
      range.end = .furthest(range.end, path)
    }
    return range
  }
}

extension ConfigPath {
  /// Returns the key whose extensions sort last: the greater one, unless it extends the other.
  fileprivate static func furthest(_ left: ConfigPath, _ right: ConfigPath) -> ConfigPath {
    left < right
      ? (right.begins(with: left) ? left : right) : (left.begins(with: right) ? right : left)
  }
}
