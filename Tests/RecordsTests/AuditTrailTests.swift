import RecordModel
import StoreModel
import TestSupport
import Testing

@testable import Records

struct AuditTrailTests {
  private let store: MemoryRecords = MemoryRecords()

  private func keys(_ changes: KeyValuePairs<String, ChangedKeys.Kind>) -> ChangedKeys {
    ChangedKeys(changes.map { ChangedKeys.Change(Array($0.key.utf8), $0.value) })
  }

  /// Returns a record as the previous release wrote it: with the places of some written keys, and no list.
  private func record(placing placed: [String], added: Int, puts: Int, deletes: Int) -> CommitRecord
  {
    var record: CommitRecord = store.record(1)
    record.counts = CommitRecord.Counts(keys: puts, puts: puts, deletes: deletes)
    record.changes = ChangesRecord(added: added, folder: "/app/")
    record.changes?.places = ["a.yaml": Dictionary(uniqueKeysWithValues: placed.map { ($0, 1) })]
    return record
  }

  @Test func aListOfKeysSurvivesJSON() throws {
    // Two keys share the first byte of a character, and two are equivalent in Unicode.
    let list: ChangedKeys = keys([
      "/a/é": .added, "/a/è": .removed, "/a/e\u{301}": .changed, "/a/1:2\n": .added, "/a": .changed,
    ])
    let decoded: [String] = try ReservedKeys.decode(from: ReservedKeys.encode(list.encoded))
    #expect(ChangedKeys(decoding: decoded) == list)
    #expect(
      keys(["/api/host": .added, "/api/port": .changed]).encoded == ["+0:/api/host", "~5:port"])
  }

  @Test(arguments: ["", "+", "+:a", "?0:a", "+1:a", "+-1:a", "+0"])
  func aCorruptListIsNotDecoded(line: String) {
    #expect(ChangedKeys(decoding: [line]) == nil)
  }

  @Test func keysAreListedOnlyIfThePlacesDoNotImplyThem() {
    var implied: CommitRecord = record(placing: ["/app/x"], added: 0, puts: 1, deletes: 0)
    implied.list(keys(["/app/x": .changed]))
    #expect(implied.changes?.keys == nil && ChangedKeys(implied) == keys(["/app/x": .changed]))
    var deleting: CommitRecord = record(placing: ["/app/x"], added: 0, puts: 1, deletes: 1)
    deleting.list(keys(["/app/x": .changed, "/app/y": .removed]))
    #expect(ChangedKeys(deleting) == keys(["/app/x": .changed, "/app/y": .removed]))
  }

  @Test func anIncompleteRecordDeniesOnlyChangesOutsideOfItsPrefix() {
    let changes: ChangedKeys = ChangedKeys(
      record(placing: ["/app/a/x"], added: 0, puts: 1, deletes: 1))
    let matches: [ChangedKeys.Match] = ["/", "/app/a/", "/app/b/", "/other/"].map {
      changes.match(KeySpan(prefix: $0.utf8))
    }
    #expect(!changes.isComplete && matches == [.yes, .yes, .unknown, .no])
  }

  @Test(.integration, arguments: 1...2 as ClosedRange<UInt64>)
  func aCursorReturnsEveryEntryOnceFromAnyRevision(seed: UInt64) async throws {
    var random: SeededRandomNumbers = SeededRandomNumbers(seed: seed)
    var applications: [String: [Int64]] = [:]
    for _ in 0..<30 {
      let source: String = Bool.random(using: &random) ? "a" : "b"
      let number: Int = Int.random(in: 1...10, using: &random)
      let earlier: [Int64]? = applications["\(source)\(number)"]
      applications["\(source)\(number)", default: []].append(
        try store.apply(number, source: source, earlier: earlier))
      if Bool.random(using: &random) { store.write([ReservedKeys.lease(of: source): []]) }
    }
    let all: [Int64] = applications.values.flatMap(\.self).sorted()
    for start in stride(from: Int64(1), to: 60, by: 7) {
      for sources in [nil, ["a", "b"]] {
        var older: AuditCursor = store.reader.entries(.older, than: start, of: sources, pageSize: 1)
        var newer: AuditCursor = store.reader.entries(.newer, than: start, of: sources, pageSize: 1)
        #expect(try await older.take(.max).map(\.revision) == all.filter { $0 < start }.reversed())
        #expect(try await newer.take(.max).map(\.revision) == all.filter { $0 > start })
      }
    }
  }

  @Test func aTrailHasCommitsDeletionsAndRevertedManualWrites() async throws {
    let added: Int64 = try store.apply(1, changing: keys(["/app/x": .added]))
    let manual: Int64 = store.write([:])
    let corrected: Int64 = try store.put(
      CorrectionRecord(
        commit: id(1), time: "", keys: [CorrectionRecord.Key(key: "/app/x", revision: manual)]),
      at: ReservedKeys.corrections(of: "app") + "1")
    let unlisted: Int64 = try store.apply(2)
    try store.apply(3, changing: keys(["/app/y": .added]))
    let removed: Int64 = try store.apply(4, changing: keys(["/app/x": .removed]))
    let key: [UInt8] = Array("/app/x".utf8)
    let trail: KeyTrail = try await store.reader.trail(of: key, before: .max, in: ["app"], limit: 9)
    #expect(trail.versions.map(\.revision) == [removed, corrected, manual, added])
    #expect(trail.versions.map(\.commit) == [id(4), id(1), nil, id(1)])
    #expect(trail.versions.map(\.isDeletion) == [true, false, false, false])
    #expect(trail.undecided == [unlisted] && trail.end == nil)
    let cut: KeyTrail = try await store.reader.trail(
      of: key, before: .max, in: ["app"], limit: 9, scanLimit: 2)
    #expect(cut.versions.map(\.revision) == [removed] && cut.end == unlisted + 1)
  }

  @Test func tooManyFormerSecretsAreSummarizedByTheirPrefix() {
    var lineage: SourceLineage = SourceLineage()
    var former: CommitRecord = record(placing: [], added: 0, puts: 0, deletes: 0)
    former.changes?.clearSecrets = (0..<5_000).map { "/app/secrets/key-\($0)" }
    lineage.add(former)
    #expect(lineage.summary(for: former, after: 0) == LineageRecord(after: 0))
    #expect(lineage.summary(for: store.record(2), after: 0).clearSecrets == ["/app/secrets/"])
  }
}
