import Foundation
import RecordModel
import StoreModel

extension Viewer {
  /// A page of the comparison of two prefixes. Its counts cover only this page.
  struct PrefixComparison: Encodable {
    /// The two prefixes, each with a trailing slash.
    var left: String
    var right: String
    var revision: Int64
    /// The keys that differ, relative to the prefixes. `old` is the left value and `new` the right one.
    var rows: [ChangeRow] = []
    /// The number of keys with equal values.
    var same: Int = 0
    /// The number of rows that have a secret, and whose values were therefore not compared.
    var secrets: Int = 0
    /// The number of keys that were skipped because the user may read them on only one side.
    var unreadable: Int = 0
    /// The value of `after` for the next page; nil on the last one.
    var next: Data?
  }

  /// Answers `prefixes?left&right&at&after`, by reading both prefixes in key order.
  func prefixes(_ query: Query) async throws -> PrefixComparison {
    let at: Int64 = try revision(query["at"])
    let start: KeyBytes = query["after"].flatMap { Data(base64Encoded: $0) }.map(Array.init) ?? []
    var left: PrefixCursor = try PrefixCursor(query.required("left"), from: start, at: at)
    var right: PrefixCursor = try PrefixCursor(query.required("right"), from: start, at: at)
    var page: PrefixComparison = PrefixComparison(
      left: left.prefix.text, right: right.prefix.text, revision: at)
    var bytes: Int = 0
    var scanned: Int = 0
    while let name = try await [left.nextName(in: self), right.nextName(in: self)].compactMap(
      \.self
    )
    .min(by: { $0.lexicographicallyPrecedes($1) }) {
      guard page.rows.count < ConsoleLimits.rows, bytes < ConsoleLimits.pageBytes,
        scanned < ConsoleLimits.scannedKeys
      else {
        page.next = Data(name)
        break
      }
      scanned += 1
      let old: StoredItem.Content = left.take(name)
      let new: StoredItem.Content = right.take(name)
      if !visible.contains(left.prefix + name) || !visible.contains(right.prefix + name) {
        page.unreadable += 1
      } else if old == new, old != .sealed {
        page.same += 1
      } else {
        let kind: KeyChange.Kind = KeyChange(name, existed: old != .absent, exists: new != .absent)
          .kind
        let row = ChangeRow(
          key: name.text, from: redacted(old, of: left.prefix + name),
          to: redacted(new, of: right.prefix + name), .full, kind: kind)
        if kind == .changed, old == .sealed || new == .sealed { page.secrets += 1 }
        bytes += try ReservedKeys.encode(row).count
        page.rows.append(row)
      }
    }
    return page
  }
}

/// Reads the keys below a prefix in order, a page at a time.
private struct PrefixCursor {
  let prefix: KeyBytes
  private let revision: Int64
  private var page: ArraySlice<StoredItem> = []
  /// The keys after `page`; nil if there are none.
  private var rest: KeySpan?

  /// - Parameter name: the first key to read, relative to the prefix.
  init(_ text: String, from name: KeyBytes, at revision: Int64) {
    let slash: UInt8 = UInt8(ascii: "/")
    prefix = Array(text.utf8) + (text.utf8.last == slash ? [] : [slash])
    self.revision = revision
    rest = KeySpan(prefix: prefix).within(KeySpan(from: prefix + name, to: nil))
  }

  /// Returns the next key, relative to the prefix; nil at the end.
  mutating func nextName(in viewer: Viewer) async throws -> KeyBytes? {
    if page.isEmpty, let span = rest {
      try Task.checkCancellation()
      page = try await viewer.items(in: span, at: revision, limit: ConsoleLimits.rows)[...]
      rest = page.last.flatMap { span.within(KeySpan(from: $0.key + [0], to: nil)) }
    }
    return page.first.map { Array($0.key.dropFirst(prefix.count)) }
  }

  /// Returns the value of a key and moves past it, or `.absent` if it is not the next one.
  mutating func take(_ name: KeyBytes) -> StoredItem.Content {
    page.first?.key == prefix + name ? page.removeFirst().content : .absent
  }
}
