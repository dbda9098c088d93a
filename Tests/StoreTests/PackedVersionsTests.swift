import BinaryCoding
import GRDB
import Testing

@testable import Store

struct PackedVersionsTests {
  /// Returns puts and deletions in turn. The first value is empty.
  private func events(_ count: Int, at revision: Int64) -> [KeyEvent] {
    (0..<count).map { number in
      let key = Key([0xff, 0, UInt8(number)])
      let item = KeyValue(
        key: key, value: [UInt8](repeating: 7, count: number), createRevision: Revision(2),
        modRevision: Revision(revision), version: 3, lease: -Int64(number))
      return KeyEvent(
        number % 3 == 1 ? .delete(key, at: item.modRevision) : .put(item), previous: nil)
    }
  }

  @Test func theDigestCoversTheBytesOfTheFirstRelease() {
    let key: [UInt8] = [3, 0, 0, 0, 0xff, 0]
    func numbers(_ all: UInt8...) -> [UInt8] { all.flatMap { [$0, 0, 0, 0, 0, 0, 0, 0] } }
    let put: [[UInt8]] = [key, [0], numbers(5, 2, 3, 0), [0, 0, 0, 0]]
    let deletion: [[UInt8]] = [key, [1], numbers(5)]
    let expected = [put, deletion].reduce(9) { chainHash(ArraySlice($1.joined()), after: $0) }
    #expect(PackedVersions(events(2, at: 5)).digest(after: 9) == expected)
    #expect(PackedVersions([]).digest(after: 9) == 9)
  }

  /// A statement takes the rows of several commands, and the last rows do not fill one.
  @Test(arguments: [1, 11, VersionWriter.rowsAtOnce, 100])
  func theDatabaseGetsWhatItGetsEventByEvent(count: Int) throws {
    func rows(_ fill: (ChangeWriter) throws -> Void) throws -> [Row] {
      try DatabaseQueue().write { db in
        try Schema.create(db)
        try Schema.complete(db)
        try fill(ChangeWriter(db: db))
        try VersionIndex(db: db).complete()
        return try Row.fetchAll(
          db, sql: "SELECT * FROM history NATURAL JOIN authors NATURAL JOIN versions ORDER BY id")
      }
    }
    let revisions: ClosedRange<Int64> = 5...7
    let commands = revisions.map {
      StoredCommand(versions: PackedVersions(events(count, at: $0)), leases: [], author: .root)
    }
    let expected = try rows { writer in
      for revision in revisions {
        for (position, event) in events(count, at: revision).enumerated() {
          try writer.write(event, at: Revision(revision), position, by: .root)
        }
      }
    }
    #expect(expected.count == 3 * count)
    #expect(try rows { try $0.write(commands) } == expected)
  }
}
