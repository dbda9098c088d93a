extension KeySpace.Item {
  /// The type that the value has in Git. It never depends on the content of a secret.
  package var type: TypeMark {
    if let secret {
      guard case .secret(let scalar) = secret.value.content else { return .json }
      switch scalar.type {
      case .string: return .string
      case .integer, .number: return .number
      case .boolean: return .boolean
      }
    }
    switch (form, value.first) {
    case (.text, _): return .string
    case (.null, _): return .null
    // A document that is a single string keeps its quotes.
    case (.json, UInt8(ascii: "[")), (.json, UInt8(ascii: "{")), (.json, UInt8(ascii: "\"")):
      return .json
    case (.json, UInt8(ascii: "t")), (.json, UInt8(ascii: "f")): return .boolean
    case (.json, _): return .number
    }
  }

  /// The mark of the key; nil if consumers guess its type correctly.
  package var mark: TypeMark? {
    let type: TypeMark = type
    if secret != nil || type == .null || form == .json && value.first == UInt8(ascii: "\"") {
      return type
    }
    if type == .string { return TypeMark.needed(for: value, isString: true) }
    // The guess misses no other JSON than numbers that resemble a hash, so most values need no parsing.
    guard type == .number, value.contains(UInt8(ascii: "e")) else { return nil }
    return TypeMark.needed(for: value, isString: false)
  }
}

/// The thing that a type mark describes.
package enum MarkSubject: Hashable, Sendable {
  case key(ConfigPath)
  case folder(ConfigPath)

  /// Reads the key of a mark; nil for any other key.
  package init?(markKey: [UInt8]) {
    guard markKey.starts(with: TypeMark.prefix.utf8),
      let text = String(validating: markKey.dropFirst(TypeMark.prefix.utf8.count), as: UTF8.self)
    else { return nil }
    let path: ConfigPath = ConfigPath(key: text)
    self = text.utf8.last == UInt8(ascii: "/") ? .folder(path.folder) : .key(path)
  }

  /// The key of the mark in the store.
  package var markKey: [UInt8] {
    switch self {
    case .key(let path): TypeMark.key(for: Array(path.text.utf8))
    case .folder(let path): TypeMark.key(for: Array(path.inside.utf8))
    }
  }

  /// Returns true if the mark belongs to a source with this prefix.
  package func belongs(to prefix: ConfigPath) -> Bool {
    switch self {
    case .key(let path): path.isInside(prefix)
    case .folder(let path): path == prefix || path.isInside(prefix)
    }
  }
}

extension KeySpace {
  /// Returns the mark of a key or folder; nil if it needs none.
  package func mark(of subject: MarkSubject) -> TypeMark? {
    switch subject {
    case .key(let path): self[path]?.mark
    case .folder(let path): isIndexedList(path) == false && hasOnlyIndexes(in: path) ? .map : nil
    }
  }

  /// Returns all marks of a source.
  ///
  /// - Complexity: O(*n*) in the bytes of the keys, and of values that may spell JSON.
  package func marks(under prefix: ConfigPath) -> [MarkSubject: TypeMark] {
    var marks: [MarkSubject: TypeMark] = [:]
    var folders: Set<ConfigPath> = []
    for (path, item) in items {
      if let mark = item.mark { marks[.key(path)] = mark }
      guard path.text.contains(byte: UInt8(ascii: "0")) else { continue }
      for inner in sequence(first: path, next: \.parent) where inner.endsInZero {
        if let folder = inner.parent { folders.insert(folder) }
      }
    }
    for folder in folders where KeySpace.canBeMarked(folder, under: prefix) {
      marks[.folder(folder)] = mark(of: .folder(folder))
    }
    return marks
  }

  /// Returns the keys and folders whose marks may differ from those in another key space of the same source.
  ///
  /// - Complexity: as `SortedMap.differences`.
  package func markSubjects(changedSince old: KeySpace, under prefix: ConfigPath) -> Set<
    MarkSubject
  > {
    var subjects: Set<MarkSubject> = []
    items.differences(from: old.items) { path, before, after in
      if !before.hasValue(of: after) { subjects.insert(.key(path)) }
      guard before?.listLevels != after?.listLevels else { return }
      var next: ConfigPath? = path.parent
      while let folder = next, KeySpace.canBeMarked(folder, under: prefix),
        subjects.insert(.folder(folder)).inserted
      {
        next = folder.parent
      }
    }
    return subjects
  }

  /// Returns true if consumers take a folder for a list unless it has the mark `map`.
  ///
  /// - Complexity: O(*m* log *n*) in the names of the folder up to the first one that is no number.
  package func hasOnlyIndexes(in folder: ConfigPath) -> Bool {
    var names: Set<String> = []
    var cursor: ConfigPath = folder.appending(escaped: "")
    while let key = items.first(from: cursor)?.key, key.isInside(folder) {
      let segments: [String] = key.segments(below: folder)
      guard Int(segments[0]) != nil else { return false }
      names.insert(segments[0])
      // This skips the keys inside a subfolder: `0` is the character after the slash.
      cursor = folder.appending(escaped: segments[0] + (segments.count == 1 ? "\0" : "0"))
    }
    return TypeMark.areIndexes(names)
  }

  /// Returns true if the name `0` in a folder is an item of a list; nil if there is no such name.
  private func isIndexedList(_ folder: ConfigPath) -> Bool? {
    let zero: ConfigPath = folder.appending(escaped: "0")
    if let item = self[zero] { return item.listLevels & 1 == 1 }
    guard let first = items.first(from: zero.appending(escaped: "")), first.key.isInside(zero)
    else {
      return nil
    }
    return (first.value.listLevels >> first.key.segments(below: zero).count) & 1 == 1
  }

  /// The top folders are always maps, and folders above the prefix have keys of other sources.
  private static func canBeMarked(_ folder: ConfigPath, under prefix: ConfigPath) -> Bool {
    folder != folder.top && MarkSubject.folder(folder).belongs(to: prefix)
  }
}

extension ConfigPath {
  /// True if the last segment is `0`.
  fileprivate var endsInZero: Bool {
    let end: Substring.UTF8View = text.utf8.suffix(2)
    return end.elementsEqual("/0".utf8) || end.elementsEqual("0".utf8)
  }
}
