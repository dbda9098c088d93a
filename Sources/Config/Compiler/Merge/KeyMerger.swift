import ConfigModel

/// The keys of all files together.
struct MergedKeys: Sendable {
  /// All keys. A value has no bytes until its references are resolved.
  var items = SortedMap<ConfigPath, KeySpace.Item>([])
  /// The full items of documents and of values with references: a reference to one of them needs
  /// more than its bytes.
  var special = SortedMap<ConfigPath, CompiledItem>([])

  subscript(_ path: ConfigPath) -> CompiledItem? {
    special[path] ?? items[path].map { CompiledItem(path: path, published: $0) }
  }

  /// Returns the value nearest above a key, if there is one.
  ///
  /// - Complexity: O(*m* log *n*) in the segments of the key.
  func valueAbove(_ path: ConfigPath) -> CompiledItem? {
    var next = path.parent
    while let folder = next, folder != .root {
      if let found = self[folder] { return found }
      next = folder.parent
    }
    return nil
  }

  /// Returns the key under which the value at a path is published: the path itself, or a document
  /// above it.
  func holder(of path: ConfigPath) -> ConfigPath? {
    if items[path] != nil { return path }
    var next = path.parent
    while let folder = next {
      if special[folder]?.form == .document { return folder }
      next = folder.parent
    }
    return nil
  }

  /// Returns the first key inside a folder, if there is one.
  func firstBelow(_ folder: ConfigPath) -> ConfigPath? {
    guard let first = items.first(from: folder.appending("")), first.key.isInside(folder) else {
      return nil
    }
    return first.key
  }

  /// Maximum number of keys that `near` compares.
  private static let siblings = 200

  /// Returns a key of the same folder that `key` may be a misspelling of, but never `other`.
  func near(_ key: ConfigPath, besides other: ConfigPath) -> ConfigPath? {
    let name = key.lastSegment
    guard let folder = key.parent, name.utf8.count > 1 else { return nil }
    var elements = items.elements(from: folder.appending(""))
    for _ in 0..<MergedKeys.siblings {
      guard let found = elements.next()?.key, found.isInside(folder) else { break }
      if found != other, found.parent == folder, Spelling.isNear(name, found.lastSegment) {
        return found
      }
    }
    return nil
  }
}

extension CompiledItem {
  init(path: ConfigPath, published item: KeySpace.Item) {
    let form: Form =
      switch item.form {
      case .text: .text
      case .json: .json
      case .null: .null
      }
    self.init(path: path, value: item.value, form: form, origin: item.origin, secret: item.secret)
    listLevels = item.listLevels
  }

  var published: KeySpace.Item {
    let published: KeySpace.Item.Form =
      switch form {
      case .text: .text
      case .null: .null
      case .json, .document: .json
      }
    var item: KeySpace.Item = KeySpace.Item(
      value: value, origin: origin, form: published, secret: secret)
    item.listLevels = listLevels
    return item
  }

  /// True if a reference to the item needs more than its bytes.
  var isSpecial: Bool { open != nil || form == .document }
}

/// A collector of the keys of all files. It reports keys that can't exist together.
struct KeyMerger {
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
    // Items are large, so their positions are sorted.
    var order: [(path: ConfigPath, file: Int32, item: Int32)] = []
    order.reserveCapacity(count)
    for (file, items) in added.enumerated() {
      for item in items.indices { order.append((items[item].path, Int32(file), Int32(item))) }
    }
    // Swift's sort is stable, so the value that was added first stays the first of its key.
    order.sort { $0.path < $1.path }
    var items: [(key: ConfigPath, value: KeySpace.Item)] = []
    items.reserveCapacity(count)
    var special: [(key: ConfigPath, value: CompiledItem)] = []
    for position in order {
      let item: CompiledItem = added[Int(position.file)][Int(position.item)]
      if let first = items.last, first.key == item.path {
        reportTwice(item, first.value)
        continue
      }
      items.append((item.path, item.published))
      if item.isSpecial { special.append((item.path, item)) }
    }
    added = []
    order = []
    count = 0
    let keys = MergedKeys(items: SortedMap(items), special: SortedMap(special))
    checkFolders(keys)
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
  private mutating func checkFolders(_ keys: MergedKeys) {
    var beginnings: [(key: ConfigPath, above: ConfigPath?)] = []
    for (path, item) in keys.items {
      if path.isReserved {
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
      guard let above, let value = keys.items[above] else { continue }
      diagnostics.append(
        Diagnostic(
          .keyValueAndFolder, at: item.origin, key: path,
          "'\(above)' is a value, so it can't contain '\(path)'",
          hint: "rename one of them", related: [.init(value.origin, "the value is here")]))
    }
  }
}
