import BinaryCoding

/// A bounded list of keys. If there are too many, `*` replaces the segments in which they differ most.
///
/// It may match more keys than it was made from, but never fewer. A segment may also be a checksum, `#` and eight digits, which
/// matches a name without showing it.
package struct KeyPatterns: Hashable, Sendable {
  private typealias Segment = ArraySlice<UInt8>

  /// The number of entries above which segments are replaced.
  package static let limit: Int = 32
  private static let checksumMark: UInt8 = .init(ascii: "#")
  private static let slash: UInt8 = .init(ascii: "/")
  private static let star: Segment = [UInt8(ascii: "*")]

  /// Sorted.
  package let entries: [String]

  package init(_ keys: some Sequence<String>) { self.init(keys, keeping: []) }

  /// - Parameter kept: the positions of the segments that are replaced last.
  private init(_ keys: some Sequence<String>, keeping kept: Set<Int>) {
    var rows = Set(keys.map(Self.columns))
    while rows.count > Self.limit,
      let column: Int = Self.mostVariedColumn(of: rows, except: kept)
        ?? Self.mostVariedColumn(of: rows, except: [])
    {
      rows = Set(
        rows.map { row in row.indices.map { $0 == column ? Self.star : row[$0] } })
    }
    entries = rows.map(Self.text).sorted()
  }

  /// Creates the list for a source's record, which must not name the keys of other sources.
  package init(_ keys: [String], hidingOutside filter: KeyFilter) {
    // The filters of other environments most likely name the same positions as this one.
    let named: [Int] = filter.entries.flatMap { entry in
      Self.columns(of: entry).enumerated().filter { !$1.isEmpty && $1 != Self.star }.map(\.offset)
    }
    let shown: [String] = keys.map { key in
      guard !filter.contains(key: key.utf8) else { return key }
      return Self.text(
        of: Self.columns(of: key).map { $0.isEmpty || $0 == Self.star ? $0 : Self.checksum(of: $0) }
      )
    }
    self.init(shown, keeping: Set(named))
  }

  package var isEmpty: Bool { entries.isEmpty }

  /// Returns true if a key, a prefix or a pattern may have a key in common with an entry.
  package func overlaps(_ other: String) -> Bool {
    entries.contains { Self.overlap($0, other) }
  }

  package func overlaps(_ filter: KeyFilter) -> Bool {
    filter.isAll ? !isEmpty : filter.entries.contains(where: overlaps)
  }

  /// Returns the part of the list that none of some filters is certain to match.
  package func outside(_ filters: [KeyFilter]) -> KeyPatterns {
    guard !filters.contains(where: \.isAll) else { return KeyPatterns([]) }
    let prefixes: [[Segment]] = filters.flatMap(\.entries).map(Self.segments)
    return KeyPatterns(
      entries.filter { entry in
        let key: [Segment] = Self.segments(of: entry)
        return !prefixes.contains { prefix in
          prefix.count < key.count
            && zip(prefix, key).allSatisfy { $0 == Self.star || Self.isSame($0, $1) }
        }
      })
  }

  /// Returns true if two keys, prefixes or patterns may have a key in common.
  package static func overlap(_ first: String, _ second: String) -> Bool {
    zip(segments(of: first), segments(of: second))
      .allSatisfy { $0 == star || $1 == star || isSame($0, $1) }
  }

  private static func columns(of key: String) -> [Segment] {
    Array(key.utf8).split(separator: slash, omittingEmptySubsequences: false)
  }

  private static func text(of row: [Segment]) -> String {
    String(decoding: Array(row.joined(separator: [slash])), as: UTF8.self)
  }

  private static func segments(of key: String) -> [Segment] {
    Array(key.utf8).split(separator: slash)
  }

  private static func isSame(_ first: Segment, _ second: Segment) -> Bool {
    first == second || first.first == checksumMark && first == checksum(of: second)
      || second.first == checksumMark && second == checksum(of: first)
  }

  private static func checksum(of segment: Segment) -> Segment {
    [checksumMark] + String(UInt64(crc32c(segment)) | 1 << 32, radix: 16).utf8.dropFirst()
  }

  /// Returns the last of the most varied columns, since filters name leading segments.
  private static func mostVariedColumn(of rows: Set<[Segment]>, except kept: Set<Int>) -> Int? {
    var columns: [Set<Segment>] = Array(repeating: [], count: rows.map(\.count).max() ?? 0)
    for row in rows {
      for (index, segment) in row.enumerated() { columns[index].insert(segment) }
    }
    return columns.indices.reversed().filter { columns[$0].count > 1 && !kept.contains($0) }
      .max { columns[$0].count < columns[$1].count }
  }
}

extension KeyPatterns: Codable {
  package init(from decoder: any Decoder) throws { entries = try [String](from: decoder) }

  package func encode(to encoder: any Encoder) throws { try entries.encode(to: encoder) }
}
