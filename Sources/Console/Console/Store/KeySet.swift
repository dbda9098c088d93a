package import StoreModel

package typealias KeyBytes = [UInt8]

/// A set of keys, as ascending spans with gaps between them.
package struct KeySet: Hashable, Sendable {
  private(set) var spans = [KeySpan.all]

  package static let all = KeySet()

  package func without(_ gaps: [KeySpan]) -> KeySet {
    gaps.filter { $0.endsAfter($0.start) }.reduce(self) { set, gap in
      let after = gap.end.map { set.within(KeySpan(from: $0, to: nil)).spans } ?? []
      return KeySet(spans: set.within(KeySpan(from: [], to: gap.start)).spans + after)
    }
  }

  static func union(_ spans: [KeySpan]) -> KeySet { all.without(all.without(spans).spans) }

  func within(_ span: KeySpan) -> KeySet { KeySet(spans: spans.compactMap(span.within)) }

  func contains(_ key: KeyBytes) -> Bool { spans.contains { $0.contains(key) } }

  func covers(_ span: KeySpan) -> Bool { within(span) == KeySet.all.within(span) }
}

extension [UInt8] {
  var text: String { String(decoding: self, as: UTF8.self) }

  /// Returns the key up to and with its next slash after a folder, or else the whole key.
  func step(below folder: KeyBytes) -> KeyBytes {
    self[folder.count...].firstIndex(of: UInt8(ascii: "/")).map { Array(self[...$0]) } ?? self
  }
}
