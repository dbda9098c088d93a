extension KeySnapshot {
  /// A key that passes the bounds of a query.
  private struct Candidate {
    let leaf: KeyLeaf
    let item: Int
    /// Candidates with a lower rank come first. Equal ones stay in the order of their keys.
    let rank: Int64
  }

  /// Returns the result of a query with bounds or an order; nil if a selected value is only in the
  /// database.
  ///
  /// - Precondition: the query is not sorted by value.
  /// - Complexity: O(*n*) in the keys of the range, of which only the selected ones are copied.
  func filteredRange(_ query: RangeQuery, count: Int) -> RangeResult? {
    let limit: Int = min(query.limit ?? count, count)
    var candidates: [Candidate] = []
    var worstRank: Int64?
    var position: Int64 = 0
    var matches: Int = 0
    func trim() {
      candidates.sort { $0.rank < $1.rank }
      candidates.removeLast(max(0, candidates.count - limit))
      if candidates.count == limit { worstRank = candidates.last?.rank }
    }
    forEachLeaf(in: query.range) { leaf, items in
      for item in items {
        position += 1
        guard let rank = leaf.withField(of: item, { field, _ in query.rank(field, at: position) })
        else { continue }
        matches += 1
        if let worstRank, rank >= worstRank { continue }
        candidates.append(Candidate(leaf: leaf, item: item, rank: rank))
        if candidates.count > 2 * limit { trim() }
      }
      return true
    }
    trim()
    var items: [KeyValue] = []
    for candidate in candidates {
      guard let item = candidate.leaf.item(candidate.item, withValue: query.content == .full) else {
        return nil
      }
      items.append(item)
    }
    return RangeResult(items: items, count: count, hasMore: matches > items.count)
  }
}

extension RangeQuery {
  /// True if the query has bounds or an order that need no values.
  var isFiltered: Bool { !isPlain && sort?.target != .value }

  /// Returns the place of an item in the query's order; nil if the bounds exclude it.
  ///
  /// - Parameter position: the place of the item in the order of the keys.
  fileprivate func rank(_ field: ItemField, at position: Int64) -> Int64? {
    guard modBounds.contains(Revision(field.modRevision)),
      createBounds.contains(Revision(field.createRevision))
    else { return nil }
    let rank: Int64 =
      switch sort?.target {
      case .version: field.version
      case .create: field.createRevision
      case .mod: field.modRevision
      case .key, .value, nil: position
      }
    return sort?.order == .descending ? -rank : rank
  }
}
