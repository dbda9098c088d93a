import GRDB

/// Reads of keys: the newest versions from memory, older ones from the database.
extension KeyValueStore {
  /// Bytes of an answer that `smallAnswer` returns at most.
  private static let smallAnswerBytes = 64 << 10

  /// Returns the answer to a range request if it is small and takes no database, so that an event
  /// loop can give it at once; otherwise nil.
  ///
  /// - Throws: `StoreError`, as `range` does.
  package func smallAnswer(
    _ query: RangeQuery, for caller: Caller
  ) throws(StoreError) -> RangeAnswer? {
    try selection(query, for: caller, maximumBytes: KeyValueStore.smallAnswerBytes)
  }

  /// Returns the answer to a range request.
  package func answer(_ query: RangeQuery, for caller: Caller) throws -> RangeAnswer {
    if let answer = try selection(query, for: caller, maximumBytes: .max) { return answer }
    let (result, state) = try range(query, for: caller)
    return RangeAnswer(result, at: state)
  }

  private func selection(
    _ query: RangeQuery, for caller: Caller, maximumBytes: Int
  ) throws(StoreError) -> RangeAnswer? {
    let newest = newestState
    try newest.check(query, for: caller)
    guard !query.isHistoric(at: newest.position) else { return nil }
    return KeySelection(query, in: newest.keys, maximumBytes: maximumBytes)
      .map { RangeAnswer($0, at: newest.position) }
  }

  /// Returns the keys that a query asks for, and the position at which they were read.
  ///
  /// - Throws: `StoreError.compacted`, `.futureRevision`, `.emptyKey`, `.auth`, or SQLite's error.
  package func range(
    _ query: RangeQuery, for caller: Caller = .cluster
  ) throws -> (result: RangeResult, state: StorePosition) {
    let newest = newestState
    try newest.check(query, for: caller)
    if !query.isHistoric(at: newest.position), let result = newest.keys.range(query) {
      return (result, newest.position)
    }
    let isPage: Bool = query.isPlain && query.limit != nil
    guard query.isFiltered || isPage else { return try readRange(query, for: caller) }
    // The keys are selected in memory, so that the database reads only their values.
    return try readHistory { reading, newest in
      try newest.check(query, for: caller)
      var selection: RangeQuery = query
      selection.content = .keysOnly
      guard !query.isHistoric(at: newest.position), var result = newest.keys.range(selection) else {
        return (try reading.range(query, current: newest.position), newest.position)
      }
      result.items = try result.items.flatMap { item in
        let single: RangeQuery = RangeQuery(.single(item.key), content: query.content)
        return try reading.range(single, current: newest.position).items
      }
      return (result, newest.position)
    }
  }

  /// Returns the same as `range`, but always reads the database.
  func readRange(
    _ query: RangeQuery, for caller: Caller = .cluster
  ) throws -> (result: RangeResult, state: StorePosition) {
    try readHistory { reading, newest in
      try newest.check(query, for: caller)
      return (try reading.range(query, current: newest.position), newest.position)
    }
  }

  /// Runs a read-only transaction; returns nil if `transaction` may write.
  package func evaluate(
    _ transaction: Transaction, for caller: Caller = .cluster
  ) throws -> (result: TransactionResult, state: StorePosition)? {
    guard transaction.isReadOnly else { return nil }
    try transaction.validate()
    let newest = newestState
    do {
      return try newest.evaluate(transaction, for: caller, reading: nil)
    } catch is NeedsDatabase {
      return try readHistory { reading, newest in
        try newest.evaluate(transaction, for: caller, reading: reading)
      }
    }
  }

  package func events(
    in range: KeyRange, from start: Revision, withPrevious: Bool, maximumBytes: Int
  ) throws -> EventHistory {
    try readHistory { reading, newest in
      let state = newest.position
      if start < state.compactRevision {
        throw StoreError.compacted(oldest: state.compactRevision)
      }
      if start > state.revision { return EventHistory(batches: [], next: start) }
      return try reading.events(
        in: range, from: start, withPrevious: withPrevious, maximumBytes: maximumBytes,
        current: state)
    }
  }

  /// Runs `body` with the history of the database. The database has all versions up to the given
  /// state, and may have later ones.
  func readHistory<Value>(_ body: (Reading, PublishedState) throws -> Value) throws -> Value {
    while true {
      let state = newestState
      let value = try newest.readIndexed { db -> Value? in
        // After a later compaction the database may lack versions of the state.
        guard try StorePosition.read(db).compactRevision == state.position.compactRevision else {
          return nil
        }
        return try body(Reading(db: db), state)
      }
      if let value { return value }
    }
  }
}
