public import ConfigModel

/// The differences between two key spaces.
public struct KeySpaceDiff: Sendable {
  public struct Change: Sendable {
    public enum Kind: String, Sendable { case added, changed, removed }

    public var key: ConfigPath
    public var kind: Kind
    /// The former item; nil if the key was added.
    public var old: KeySpace.Item?
    /// The new item; nil if the key was removed.
    public var new: KeySpace.Item?
  }

  /// The changes, sorted by the bytes of their keys.
  public var changes: [Change] = []

  /// - Complexity: O(*n*) in keys. If both key spaces were compiled with the same cache, only the
  ///   parts that differ are compared.
  public init(from old: KeySpace, to new: KeySpace) {
    new.items.differences(from: old.items) { key, before, after in
      guard !before.hasValue(of: after) else { return }
      let kind: Change.Kind =
        if before == nil { .added } else if after == nil { .removed } else { .changed }
      changes.append(Change(key: key, kind: kind, old: before, new: after))
    }
  }

  /// Compares the keys under two prefixes by their relative names. The changes have the keys of the second.
  package init(from first: ConfigPath, to second: ConfigPath, in keys: KeySpace, settings: Settings)
  {
    let spellings: [ConfigPath: [ConfigPath]] = Dictionary(
      grouping: keys.items.map(\.key).filter { $0.isInside(second) }, by: settings.identity)
    func part(under prefix: ConfigPath) -> KeySpace {
      KeySpace(
        keys.items.filter { $0.key == prefix || $0.key.isInside(prefix) }.map { key, item in
          (
            key == prefix
              ? second
              : second.appending(escaped: key.segments(below: prefix).joined(separator: "/")), item
          )
        })
    }
    let old: KeySpace = part(under: first)
    var taken = Set(old.items.map(\.key))
    let respelled: [(ConfigPath, KeySpace.Item)] = old.items.map { key, item in
      let other: ConfigPath? =
        keys[key] == nil
        ? spellings[settings.identity(of: key)]?.first { taken.insert($0).inserted } : nil
      return (other ?? key, item)
    }
    self.init(from: KeySpace(respelled), to: part(under: second))
  }

  public func count(of kind: Change.Kind) -> Int { changes.count { $0.kind == kind } }
}
