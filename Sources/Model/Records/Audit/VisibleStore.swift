package import StoreModel

/// The part of a store's own history that one user may see. An encrypted value appears as `PastValue.redacted`.
package protocol VisibleStore {
  /// Returns false for a key that the user may not see.
  func isVisible(_ key: [UInt8]) -> Bool

  /// Returns the visible keys that a compacted revision has written, and whose versions the store still has.
  ///
  /// - Parameter keys: ascending, and inside `span`. The result may have others. Nil asks for all in the span.
  func survivors(of revision: Int64, in span: KeySpan, among keys: [[UInt8]]?) async throws
    -> [PastChange]

  /// Returns the versions of a visible key that a read as of a revision proves; none if that revision is compacted.
  func versions(of key: [UInt8], asOf revision: Int64) async throws -> [HistoryReader.Version]
}

/// The change of one key in one revision, before redaction.
package struct PastChange: Hashable, Sendable {
  package let key: [UInt8]
  package var old: PastValue
  package var new: PastValue
  /// True if it is unknown whether the key existed before.
  package var mayBeNew: Bool = false

  package init(key: [UInt8], old: PastValue, new: PastValue) {
    self.key = key
    self.old = old
    self.new = new
  }

  /// Creates a change of which only the record is known.
  init(_ recorded: ChangedKeys.Change) {
    self.init(
      key: recorded.key, old: recorded.kind == .added ? .absent : .compacted,
      new: recorded.kind == .removed ? .absent : .compacted)
    mayBeNew = recorded.kind == .written
  }
}
