import ConfigModel

/// A rule that selects keys by their names.
protocol KeyMatcher: Equatable, Sendable {
  func contains(_ key: ConfigPath) -> Bool
}

extension KeyFilter: KeyMatcher {}

/// The keys of a key space that match a filter.
struct FilteredKeys<Filter: KeyMatcher>: Sendable {
  private typealias Change = (key: ConfigPath, value: KeySpace.Item?)

  let filter: Filter
  let keys: KeySpace
  private let whole: KeySpace

  /// - Parameter earlier: another result. The new one shares its unchanged parts, so comparing the two is cheap.
  /// - Complexity: as `SortedMap.differences` if `earlier` has the same filter; otherwise O(*n*).
  init(of whole: KeySpace, matching filter: Filter, after earlier: FilteredKeys?) {
    self.filter = filter
    self.whole = whole
    guard let earlier, earlier.filter == filter else {
      let matches: [[Change]] = whole.items.runs.inParallel { run in
        run.keys.indices.filter { filter.contains(run.keys[$0]) }.map {
          (run.keys[$0], run.values[$0])
        }
      }
      keys = KeySpace(items: KeySpace.empty.items.applying(Array(matches.joined())))
      return
    }
    var changes: [Change] = []
    whole.items.differences(from: earlier.whole.items) { key, _, item in
      if filter.contains(key) { changes.append((key, item)) }
    }
    keys = KeySpace(items: earlier.keys.items.applying(changes))
  }
}
