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
    var item = KeySpace.Item(
      value: value, origin: origin, form: published, secret: secret)
    item.listLevels = listLevels
    return item
  }

  /// True if a reference to the item needs more than its bytes.
  var isSpecial: Bool { open != nil || form == .document }
}
