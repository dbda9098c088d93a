import Dispatch
import GRDB
import Synchronization

extension KeyTree {
  /// The number of connections that read versions at the same time.
  private static let readers = 4
  /// The number of versions that are worth a further connection.
  private static let versionsEach = 20_000

  /// Replaces all keys by those of the database, whose index by key must be complete.
  ///
  /// The database has the versions in the order of their revisions. Reading them in that order is
  /// several times as fast as key by key, so they are read to a buffer and then packed into leaves.
  ///
  /// - Complexity: O(*n* log *n*) in the keys.
  func load(from database: StateDatabase) throws {
    // A key that was deleted has a newest version, too.
    let ids = try database.read { try VersionIndex(db: $0).newestRows() }
    let byRevision = ids.indices.sorted { ids[$0] < ids[$1] }
    let count = max(1, min(KeyTree.readers, ids.count / KeyTree.versionsEach))
    let parts = Mutex<[Result<LoadedPart, any Error>]>([])
    DispatchQueue.concurrentPerform(iterations: count) { number in
      let positions = byRevision[(ids.count * number / count)..<(ids.count * (number + 1) / count)]
      let part = Result { try database.read { try LoadedPart(positions, of: ids, $0) } }
      parts.withLock { $0.append(part) }
    }
    let loaded = parts.withLock { parts in
      defer { parts = [] }
      return parts
    }
    replace(by: LoadedItems(try loaded.map { try $0.get() }, count: ids.count))
  }
}

/// Some of the items that a tree is made from, in the order of their revisions.
struct LoadedPart: Sendable {
  /// The bytes of an item, and the number of its value in `longValues`.
  struct Place {
    var chunk: UInt32
    var start: UInt32
    /// 0 for a key that does not exist.
    var count: UInt32
    var longValue: UInt32?
  }

  private static let chunkBytes = 64 << 20

  fileprivate var chunks: [[UInt8]] = []
  fileprivate var places: [(position: Int, place: Place)] = []
  /// The values that are too long for a leaf.
  fileprivate var longValues: [OutsideValue] = []

  /// Reads versions.
  ///
  /// - Parameters:
  ///   - positions: the positions of the versions in the order of keys.
  ///   - ids: the rows of all versions in that order.
  init(_ positions: ArraySlice<Int>, of ids: [Int64], _ db: Database) throws {
    var reader = try VersionReader(db: db)
    defer { reader.close() }
    places.reserveCapacity(positions.count)
    for position in positions {
      try reader.read(row: ids[position]) { item in
        if item.version > 0 { add(item, at: position) }
      }
    }
  }

  /// - Parameter position: the item's position in the order of keys.
  mutating func add(_ item: ItemView, at position: Int) {
    let size = item.fieldBytes
    if chunks.isEmpty || chunks[chunks.count - 1].count + size > LoadedPart.chunkBytes {
      chunks.append([])
      chunks[chunks.count - 1].reserveCapacity(max(size, LoadedPart.chunkBytes))
    }
    let (chunk, start) = (chunks.count - 1, chunks[chunks.count - 1].count)
    chunks[chunk].append(contentsOf: repeatElement(0, count: size))
    chunks[chunk].withUnsafeMutableBytes { bytes in
      var writer = FieldWriter(UnsafeMutableRawBufferPointer(rebasing: bytes[start...]))
      item.writeField(to: &writer)
    }
    if let value = item.outsideValue(copy: [UInt8](item.value)) { longValues.append(value) }
    let place = Place(
      chunk: UInt32(chunk), start: UInt32(start), count: UInt32(size),
      longValue: item.hasLongValue ? UInt32(longValues.count - 1) : nil)
    places.append((position, place))
  }
}

/// The items that a tree is made from, in the order of their keys.
struct LoadedItems {
  private var chunks: [[UInt8]] = []
  private var places: [LoadedPart.Place]
  private var longValues: [OutsideValue] = []

  /// - Parameter count: the number of positions, of which some may have no item.
  init(_ parts: [LoadedPart], count: Int) {
    places = Array(repeating: .init(chunk: 0, start: 0, count: 0), count: count)
    for part in parts {
      for (position, place) in part.places {
        var place = place
        place.chunk += UInt32(chunks.count)
        place.longValue = place.longValue.map { $0 + UInt32(longValues.count) }
        places[position] = place
      }
      chunks += part.chunks
      longValues += part.longValues
    }
    places.removeAll { $0.count == 0 }
  }

  var count: Int { places.count }

  /// Returns the end of the items that fill a leaf but for some room, and their bytes.
  func leaf(from start: Int) -> (end: Int, bytes: Int) {
    var (end, bytes) = (start, 0)
    while end < count {
      let size = Int(places[end].count)
      if end > start, bytes + size > KeyLeaf.fullBytes / 8 * 7 { break }
      (end, bytes) = (end + 1, bytes + size)
    }
    return (end, bytes)
  }

  /// Calls `body` with the bytes of an item, and with its value if that is too long for a leaf.
  func withItem<Value>(
    _ position: Int, _ body: (UnsafeRawBufferPointer, OutsideValue?) -> Value
  ) -> Value {
    let place = places[position]
    return chunks[Int(place.chunk)].withUnsafeBytes { bytes in
      let range = Int(place.start)..<Int(place.start + place.count)
      return body(
        UnsafeRawBufferPointer(rebasing: bytes[range]), place.longValue.map { longValues[Int($0)] })
    }
  }
}
