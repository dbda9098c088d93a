// A member sends a caller's grants to a relay as lists of ranges.

extension Grants {
  /// - Parameter visible: the ranges that may be read at least with secrets masked; empty for none but `readable`.
  package init(readable: [KeyRange], visible: [KeyRange], writable: [KeyRange]) {
    self.init()
    self.readable.insert(readable)
    self.writable.insert(writable)
    guard !visible.isEmpty else { return }
    self.visible = KeyRangeSet()
    self.visible?.insert(visible)
  }

  package var readableRanges: [KeyRange] { readable.ranges }
  package var visibleRanges: [KeyRange] { visible?.ranges ?? [] }
  package var writableRanges: [KeyRange] { writable.ranges }
}

extension [KeyRange] {
  /// The same keys as ascending ranges of which no two overlap or touch.
  package var merged: [KeyRange] {
    var set: KeyRangeSet = KeyRangeSet()
    set.insert(self)
    return set.ranges
  }
}

extension AuthName {
  /// The role that lets a relay ask for the permissions of its callers.
  package static let relay: AuthName = "configsync-relay"
}
