import GRDB

/// The events of consecutive revisions. A revision is either complete or missing.
package struct EventHistory: Hashable, Sendable {
  /// The events by revision, ascending. A revision without an event in the range has no batch.
  package var batches: [EventBatch] {
    // Decrypted values must never reach another caller through the shared bytes.
    didSet { encoding = nil }
  }
  /// The first revision that was not read yet. All events before it are in `batches` or were read
  /// earlier.
  package var next: Revision
  /// The encoding that all unchanged copies share; nil if the events are for one watch.
  package private(set) var encoding: SharedEncoding?

  init(batches: [EventBatch], next: Revision) {
    self.batches = batches
    self.next = next
  }

  /// Creates the history of one revision for many watches.
  init(sharing batch: EventBatch) {
    self.init(batches: [batch], next: batch.revision.next)
    encoding = SharedEncoding(byteCount: batch.byteCount, hasEncryptedValues: hasEncryptedValues)
  }

  /// The last revision that was read.
  package var through: Revision { Revision(next.rawValue - 1) }

  /// The approximate size of the events.
  package var byteCount: Int { encoding?.byteCount ?? batches.reduce(0) { $0 + $1.byteCount } }

  package var hasEncryptedValues: Bool {
    encoding?.hasEncryptedValues ?? containsItem(where: \.isEncrypted)
  }

  /// Returns true if a new or a previous version in any event satisfies the predicate.
  package func containsItem(where predicate: (KeyValue) -> Bool) -> Bool {
    batches.contains { batch in
      batch.events.contains { event in
        if case .put(let item) = event.change, predicate(item) { return true }
        return event.previous.map(predicate) ?? false
      }
    }
  }

  package static func == (one: EventHistory, other: EventHistory) -> Bool {
    one.next == other.next && one.batches == other.batches
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(batches)
    hasher.combine(next)
  }
}

/// The events of one revision.
package struct EventBatch: Hashable, Sendable {
  package var revision: Revision
  /// The events, in the order of the operations.
  package var events: [KeyEvent]

  var byteCount: Int { events.reduce(0) { $0 + $1.byteCount } }
}

extension Reading {
  /// Returns the events in `range` from revision `start` on. Once they exceed `maximumBytes`, the
  /// result ends after the current revision.
  ///
  /// - Complexity: O(changes since `start`) for a range, O(changes of the key) for a single key.
  func events(
    in range: KeyRange, from start: Revision, withPrevious: Bool, maximumBytes: Int,
    current: StorePosition
  ) throws -> EventHistory {
    // A search for one key begins at the index by key.
    var source = "history h WHERE h.id >= ? AND h.id < ?"
    var arguments: StatementArguments = [Schema.rowID(start), Schema.rowID(current.revision.next)]
    if case .single(let key) = range {
      source = """
        versions v CROSS JOIN history h ON h.id = v.id WHERE v.id >= ? AND v.id < ? AND v.key = ?
        """
      arguments += [key.data]
    }
    let statement = try db.cachedStatement(
      sql: """
        SELECT h.id, h.createRevision, h.version, h.lease, h.key, h.value FROM \(source) ORDER BY h.id
        """)
    let rows = try Row.fetchCursor(statement, arguments: arguments)
    var batches: [EventBatch] = []
    var bytes = 0
    while let row = try rows.next() {
      let revision = Schema.revision(ofRow: row[0])
      if bytes > maximumBytes, batches.last?.revision != revision {
        return EventHistory(batches: batches, next: revision)
      }
      let item = try Reading.item(row)
      guard range.contains(item.key) else { continue }
      // Versions before the compact revision are removed or will be soon, so they are never
      // returned.
      let hasPrevious = withPrevious && revision > current.compactRevision
      let previous =
        hasPrevious ? try self.item(item.key, beforeRow: Schema.rowID(revision)) : nil
      let change: KeyEvent.Change =
        item.version == 0 ? .delete(item.key, at: revision) : .put(item)
      let event = KeyEvent(change, previous: previous)
      bytes += event.byteCount
      if batches.last?.revision == revision {
        batches[batches.count - 1].events.append(event)
      } else {
        batches.append(EventBatch(revision: revision, events: [event]))
      }
    }
    return EventHistory(batches: batches, next: current.revision.next)
  }
}
