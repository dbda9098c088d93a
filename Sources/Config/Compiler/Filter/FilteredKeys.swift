import ConfigModel

/// The keys of a key space that match a filter.
struct FilteredKeys: Sendable {
  let filter: KeyFilter
  let keys: KeySpace
  private let whole: KeySpace

  /// - Parameter earlier: another result. The new one shares its unchanged parts, so comparing the two is cheap.
  /// - Complexity: as `SortedMap.differences` if `earlier` has the same filter; otherwise O(*n*).
  init(of whole: KeySpace, matching filter: KeyFilter, after earlier: FilteredKeys?) {
    self.filter = filter
    self.whole = whole
    let start: FilteredKeys? = earlier?.filter == filter ? earlier : nil
    var changes: [(key: ConfigPath, value: KeySpace.Item?)] = []
    whole.items.differences(from: (start?.whole ?? .empty).items) { key, _, item in
      if filter.contains(key) { changes.append((key, item)) }
    }
    keys = KeySpace(items: (start?.keys ?? .empty).items.applying(changes))
  }
}
