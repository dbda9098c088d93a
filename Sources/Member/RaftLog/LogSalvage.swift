import Glibc
import Raft

/// Search of a damaged log for the newest term, vote and entries that the member may have
/// acknowledged.
///
/// If the disk writes data in a wrong place, it loses that data and also what it overwrites. If a
/// tail marker overwrites a record, no record behind it can be reached, and the batch that the
/// marker covers is lost too. The marker before it does not know of that batch. So the search looks
/// for markers at every place, and for the batches that follow the newest marker.
///
/// The same bytes hold values of clients, which could imitate markers and records. A marker counts
/// only with the log's salt, and a record only if its chain follows from the marker's. Clients know
/// neither.
struct LogSalvage {
  /// Limit on the bytes whose checksums one search computes; there the search ends. Only a file
  /// that was forged to slow it down reaches the limit.
  static let checkedBytes = 512 << 20

  /// Hard state in the newest batch that holds one.
  private(set) var hardState: HardState?
  /// End of the log after the newest batch that changes it.
  private(set) var last: SnapshotMark?
  private(set) var batch: UInt64
  private var chain: UInt64
  private var budget = LogSalvage.checkedBytes

  init(since marker: TailMarker) {
    batch = marker.batch
    chain = marker.chain
  }

  /// Returns the parts of a segment outside its records, where a misplaced write may stand intact.
  ///
  /// The part behind the records comes first, since a batch there may be in its proper place.
  static func outside(recordsThrough end: Int, of bytes: [UInt8]) -> [Range<Int>] {
    let begin = min(LogFormat.firstRecord, bytes.count)
    return [min(max(end, begin), bytes.count)..<bytes.count, 0..<begin]
  }

  /// Returns the multiples of 8 in `range` where `byte` stands. Most bytes are zeros, which
  /// `memchr` skips.
  private static func places(of byte: UInt8, in bytes: [UInt8], _ range: Range<Int>) -> [Int] {
    bytes.withUnsafeBytes { buffer in
      var found: [Int] = []
      var at = range.lowerBound
      while at < range.upperBound, let base = buffer.baseAddress,
        let place = memchr(base + at, Int32(byte), range.upperBound - at)
      {
        at = base.distance(to: UnsafeRawPointer(place))
        if at % 8 == 0 { found.append(at) }
        at += 1
      }
      return found
    }
  }

  /// Returns the place of a complete batch with this number whose chain follows from `chain`.
  ///
  /// - Complexity: O(*n*) in the bytes, plus the size of each record that looks like the batch's
  ///   first.
  static func batch(
    _ number: UInt64, after chain: UInt64, in bytes: [UInt8], outsideRecordsThrough end: Int
  ) -> Range<Int>? {
    var budget = checkedBytes
    for range in outside(recordsThrough: end, of: bytes) {
      let first = UInt8(truncatingIfNeeded: LogFormat.recordMagic)
      for start in places(of: first, in: bytes, range)
      where StoredRecord.mayBegin(in: bytes, at: start, batch: number) {
        var (next, offset) = (chain, start)
        while budget > 0, let stored = StoredRecord(in: bytes, at: offset), stored.batch == number,
          stored.follows(next, in: bytes, at: offset)
        {
          budget -= stored.bytes
          next = stored.chain
          offset += stored.bytes
          if stored.endsBatch { return start..<min(offset, bytes.count) }
        }
        budget -= StoredRecord.claimedBytes(in: bytes, at: start)
        guard budget > 0 else { return nil }
      }
    }
    return nil
  }

  /// Returns the newest marker with the log's salt that stands at a multiple of 8 in `range`.
  ///
  /// - Complexity: O(*n*) in the bytes.
  static func marker(in bytes: [UInt8], within range: Range<Int>, salt: UInt64) -> TailMarker? {
    var newest: TailMarker?
    for offset in places(of: TailMarker.magic[0], in: bytes, range) {
      guard let found = TailMarker(in: bytes, at: offset, salt: salt),
        found.generation > newest?.generation ?? 0
      else { continue }
      newest = found
    }
    return newest
  }

  /// Records the batches of a segment that follow the newest marker, in order.
  mutating func search(_ bytes: [UInt8]) {
    // The search includes the bytes before the records, since a misplaced batch may have
    // overwritten the markers.
    var offset = 0
    while offset < bytes.count, budget > 0 {
      guard StoredRecord.mayBegin(in: bytes, at: offset, batch: batch + 1) else {
        offset += 8
        continue
      }
      let stored = StoredRecord(in: bytes, at: offset)
      budget -= stored?.bytes ?? StoredRecord.claimedBytes(in: bytes, at: offset)
      if let stored, stored.follows(chain, in: bytes, at: offset) {
        take(stored, in: bytes, at: &offset)
      } else {
        offset += 8
      }
    }
  }

  /// Records the batch that begins with `first`, or nothing if the batch is incomplete.
  private mutating func take(_ first: StoredRecord, in bytes: [UInt8], at offset: inout Int) {
    var records = [first]
    var next = offset + first.bytes
    while let last = records.last, !last.endsBatch {
      guard let stored = StoredRecord(in: bytes, at: next),
        stored.follows(last.chain, in: bytes, at: next)
      else {
        offset += first.bytes
        return
      }
      records.append(stored)
      next += stored.bytes
    }
    offset = next
    batch += 1
    chain = records[records.count - 1].chain
    for stored in records { note(stored.record) }
  }

  private mutating func note(_ record: LogRecord) {
    switch record {
    case .hardState(let state): hardState = state
    case .entry(let entry): last = SnapshotMark(index: entry.index, term: entry.term)
    case .reset(let mark): last = mark
    case .lost, .compacted, .whole: break
    }
  }
}

extension StoredRecord {
  /// Returns true if a record of `batch` may begin at `offset`. Its checksum is not verified.
  fileprivate static func mayBegin(in file: [UInt8], at offset: Int, batch: UInt64) -> Bool {
    // The first byte rules out most of the offsets that a search tries.
    guard offset + LogFormat.recordHeaderBytes <= file.count,
      file[offset] == UInt8(truncatingIfNeeded: LogFormat.recordMagic),
      integer(in: file, at: offset, bytes: 4) == UInt64(LogFormat.recordMagic)
    else { return false }
    return integer(in: file, at: offset + 16, bytes: 8) == batch
  }

  fileprivate static func claimedBytes(in file: [UInt8], at offset: Int) -> Int {
    let length = Int(integer(in: file, at: offset + 8, bytes: 4))
    return min(length, file.count - offset) + LogFormat.recordHeaderBytes
  }

  private static func integer(in file: [UInt8], at offset: Int, bytes: Int) -> UInt64 {
    (0..<bytes).reversed().reduce(0) { $0 << 8 | UInt64(file[offset + $1]) }
  }
}
