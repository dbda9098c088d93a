/// A change of a key's type that its bytes don't show, such as from `1` to `"1"`.
package struct TypeChange: Hashable, Sendable, Codable {
  /// The previous type; nil if a null was added.
  package var old: TypeMark?
  /// The new type; nil if a null was removed.
  package var new: TypeMark?

  package init(old: TypeMark, new: TypeMark) {
    self.old = old
    self.new = new
  }

  /// Returns nil if the type stays the same, or if the values show both types.
  package init?(from old: KeySpace.Item?, to new: KeySpace.Item?) {
    self.old = old?.type
    self.new = new?.type
    let isHidden: Bool =
      old == nil || new == nil
      ? self.old == .null || self.new == .null
      : self.old != self.new && (old?.mark != nil || new?.mark != nil)
    guard isHidden else { return nil }
  }

  /// The change for people, such as `number → string`; nil if the key was added or removed.
  package var text: String? {
    guard let old, let new else { return nil }
    return "\(old.rawValue) → \(new.rawValue)"
  }
}

/// The record that a source's reconciler lacks the permission for its type marks. It exists only while that is so.
package struct MarkDenialRecord: Hashable, Sendable, Codable {
  /// The prefix on which the reconciler needs `readwrite`.
  package var prefix: String
  /// The time of the first denial in the format of RFC 3339.
  package var since: String

  package init(prefix: String, since: String) {
    self.prefix = prefix
    self.since = since
  }

  /// Returns the key of a source's record. It is no `RecordKey`.
  package static func key(of source: String) -> String { ReservedKeys.source(source) + "marks" }
}
