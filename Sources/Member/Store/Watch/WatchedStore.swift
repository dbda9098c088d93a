/// The source of a hub's events: a member's store, or a relay's replica.
package protocol WatchedStore: Sendable {
  /// The revision of the newest applied change, which the hub may not have published yet.
  var revision: Revision { get }
  /// The permissions, by which the hub closes the streams of locked users.
  var auth: AuthState { get }

  /// Returns the events in a range from a revision on. Once they exceed `maximumBytes`, the result ends after
  /// the current revision.
  ///
  /// - Throws: `StoreError.compacted`; SQLite's error.
  func events(
    in range: KeyRange, from start: Revision, withPrevious: Bool, maximumBytes: Int
  ) throws -> EventHistory
}

extension KeyValueStore: WatchedStore {
  package var revision: Revision { current.revision }
}
