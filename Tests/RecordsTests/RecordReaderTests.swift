import RecordModel
import Synchronization
import Testing

@testable import Records

struct RecordReaderTests {
  private let store: MemoryRecords = MemoryRecords()

  @Test func sourcesWithSimilarNamesAndManyRecordsAreAllListed() async throws {
    let names: [String] = ["a", "a-b", "a.b", "a0", "b"]
    for name in names {
      for number in 1...20 { try store.apply(number, source: name) }
    }
    for number in 1...40 { store.write([ReservedKeys.sources + "a1-junk\(number)": []]) }
    #expect(try await store.reader.sources() == names)
  }

  @Test func theBytesReadDoNotGrowWithTheHistory() async throws {
    var costs: [Int] = []
    for numbers in [100...150, 151...600] {
      for number in numbers {
        if number % 3 == 1 { try store.refuse(number) } else { try store.apply(number) }
      }
      let reader: RecordReader = store.reader
      let status: SourceStatus = try #require(try await reader.statuses().first)
      let head: SourceStatus.Head = try #require(status.head)
      #expect(try await reader.events(atMost: 5).count == 5)
      #expect(try await reader.latestCommits(5, of: nil).commits.count == 5)
      #expect(try await reader.commits(at: [head.revision, 5]).count == 1)
      #expect(
        try await reader.outcome(of: head.commit.text, in: "app") == .live(revision: head.revision))
      #expect(try await reader.outcome(of: "fffffff", in: "app") == .unseen)
      #expect(try await reader.owner(of: Array("/app/x".utf8)) == "app")
      costs.append(store.takeBytes())
    }
    #expect(costs[1] < costs[0] * 11 / 10)
  }

  @Test func theLogMergesSourcesAndCountsAllCommits() async throws {
    for number in 1...9 { try store.apply(number, source: number % 3 == 0 ? "b" : "a") }
    let all: CommitLog = try await store.reader.latestCommits(4, of: nil)
    #expect(all.commits.map(\.record.facts.commit) == [9, 8, 7, 6].map(id) && all.total == 9)
    let none: CommitLog = try await store.reader.latestCommits(0, of: "b")
    #expect(none.commits.isEmpty && none.total == 3)
    let some: CommitLog = try await store.reader.latestCommits(1, of: "a")
    #expect(some.commits.map(\.revision) == [9] && some.total == 6)
  }

  @Test func eventsAreFoundBehindPagesOfOtherRecords() async throws {
    for number in 1...3 { try store.apply(number) }
    let leases: [String] = (1...40).map { ReservedKeys.lease(of: "s\($0)") }
    store.write(Dictionary(uniqueKeysWithValues: leases.map { ($0, []) }))
    try store.refuse(4)
    let events: [RecordedEvent] = try await store.reader.events(atMost: 3)
    #expect(events.map(\.event) == ["refused", "applied", "applied"])
    #expect(events.map(\.commit) == [4, 3, 2].map { id($0).text })
    #expect(try await store.reader.events(atMost: 100).count == 4)
  }

  @Test func aRevisionIsTracedToAReappliedOrRestoredCommit() async throws {
    let first: Int64 = try store.apply(1)
    let other: Int64 = try store.apply(2)
    let second: Int64 = try store.apply(1, earlier: [first])
    let manual: Int64 = store.write([:])
    let corrected: Int64 = try store.put(
      CorrectionRecord(commit: id(1), time: "corrected", keys: []),
      at: ReservedKeys.corrections(of: "app") + "1")
    try store.apply(1, earlier: [first, second])
    let expected: [Int64: CommitID] = [first: id(1), other: id(2), second: id(1), corrected: id(1)]
    for revision in [first, other, second, manual, corrected] {
      let found: [Int64: AppliedCommit] = try await store.reader.commits(at: [revision])
      #expect(found[revision]?.record.facts.commit == expected[revision])
    }
    let all: [Int64: AppliedCommit] = try await store.reader.commits(at: Set(first...corrected))
    #expect(all.mapValues(\.record.facts.commit) == expected)
    #expect(all[corrected]?.record.appliedAt == "corrected")
    #expect(all[first]?.record.appliedAt == "applied")
  }

  @Test func scatteredRevisionsAreCoveredByFewRanges() {
    #expect(RecordReader.ranges(covering: []).isEmpty)
    #expect(RecordReader.ranges(covering: [2, 3, 4, 9]) == [2...4, 9...9])
    let squares: Set<Int64> = Set((1...100).map { (number: Int64) in number * number })
    let ranges: [ClosedRange<Int64>] = RecordReader.ranges(covering: squares)
    #expect(ranges.count == RecordLimits.revisionRanges)
    #expect(squares.allSatisfy { square in ranges.contains { $0.contains(square) } })
  }

  @Test func aRangeLargerThanAPageIsReadCompletely() async throws {
    let prefix: String = ReservedKeys.corrections(of: "app")
    let keys: [String] = (0...RecordLimits.page).map { prefix + String($0) }
    store.write(Dictionary(uniqueKeysWithValues: keys.map { ($0, []) }))
    #expect(try await store.reader.all(matching: RecordQuery(prefix: prefix)).count == keys.count)
  }

  @Test func aCorruptRecordIsReportedAndHidesNoOther() async throws {
    try store.apply(1)
    let key: String = ReservedKeys.commits(of: "app") + id(2).text
    store.write([key: Array("{".utf8)])
    let reported: Mutex<[String]> = Mutex([])
    let reader: RecordReader = RecordReader(store) { key in reported.withLock { $0.append(key) } }
    #expect(try await reader.latestCommits(1, of: nil).commits.map(\.revision) == [2])
    #expect(reported.withLock { $0 } == [key])
  }
}
