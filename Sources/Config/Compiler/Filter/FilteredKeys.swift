import ConfigModel

/// A rule that selects keys by their names.
protocol KeyMatcher: Equatable, Sendable {
  func contains(_ key: ConfigPath) -> Bool
}

extension KeyFilter: KeyMatcher {}

/// The keys of a key space that match a filter.
struct FilteredKeys<Filter: KeyMatcher>: Sendable {
  let filter: Filter
  let keys: KeySpace
  private let whole: KeySpace

  /// - Parameter earlier: another result. The new one shares its unchanged parts, so comparing the two is cheap.
  /// - Complexity: as `SortedMap.differences` if `earlier` has the same filter; otherwise O(*n*).
  init(of whole: KeySpace, matching filter: Filter, after earlier: FilteredKeys?) {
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
