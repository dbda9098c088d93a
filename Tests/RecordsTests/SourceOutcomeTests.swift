import RecordModel
import Records
import Testing

/// Outcomes from handwritten records, including those of earlier releases. `OutcomeTests` has the reconciler's own.
struct SourceOutcomeTests {
  private let store = MemoryRecords()

  private func outcome(_ number: Int) async throws -> SourceOutcome {
    try await store.reader.outcome(of: id(number).short.uppercased(), in: "app")
  }

  @discardableResult
  private func apply(_ number: Int, edit: (inout CommitRecord) -> Void) throws -> Int64 {
    var record: CommitRecord = store.record(number)
    edit(&record)
    return store.write([
      ReservedKeys.head(of: "app"): Array(id(number).text.utf8),
      ReservedKeys.commits(of: "app") + id(number).text: try ReservedKeys.encode(record),
    ])
  }

  @Test func aCommitStaysLiveUntilItsSourceStops() async throws {
    #expect(try await outcome(1) == .unseen)
    let revision: Int64 = try store.apply(1)
    #expect(try await outcome(1) == .live(revision: revision))
    try store.refuse(2, parent: 1)
    try store.apply(3, parent: 2)
    #expect(try await outcome(1) == .live(revision: revision))
    try store.put(StateRecord(.stopped, "rewritten", since: ""), at: ReservedKeys.state(of: "app"))
    #expect(try await outcome(1) == .stopped(revision: revision, reason: "rewritten"))
  }

  @Test func allReadsOfAnOutcomeAreAtOneRevision() async throws {
    /// A store whose revision rises with each request.
    actor BusyStore: RecordStore {
      let store: MemoryRecords
      private(set) var revisions: [Int64?] = []

      init(_ store: MemoryRecords) { self.store = store }

      func author(of key: [UInt8], at revision: Int64) -> String? { nil }

      func records(matching query: RecordQuery) -> RecordPage {
        revisions.append(query.revision)
        let page = store.records(matching: query)
        return RecordPage(
          records: page.records, count: page.count, revision: Int64(100 + revisions.count))
      }
    }
    let revision = try store.apply(1)
    let busy = BusyStore(store)
    #expect(
      try await RecordReader(busy).outcome(of: id(1).text, in: "app") == .live(revision: revision))
    #expect(await Set(busy.revisions.dropFirst()) == [101])
  }

  @Test func aRefusalOrRejectionCountsUnlessTheCommitWasApplied() async throws {
    try store.refuse(1)
    try store.reject(2)
    #expect(try await outcome(1) == .refused)
    #expect(try await outcome(2) == .refused)
    let revision: Int64 = try store.apply(1)
    #expect(try await outcome(1) == .live(revision: revision))
  }

  @Test func aForcePushRemovesOnlyTheCommitsThatItDiscards() async throws {
    let base: Int64 = try store.apply(1)
    let removed: Int64 = try store.apply(2, parent: 1)
    try apply(3) { $0.discardsAfter = base }
    try store.apply(9, parent: 8)
    #expect(try await outcome(2) == .removed(revision: removed))
    #expect(try await outcome(1) == .live(revision: base))
  }

  @Test func anEarlierReleasesSharedRevisionConfirmsNothing() async throws {
    let revision: Int64 = try apply(3) {
      $0.includes = [
        IncludedCommit(store.record(1).facts, fate: nil, keys: []),
        IncludedCommit(store.record(2).facts, fate: .kept, keys: nil),
      ]
    }
    #expect(try await outcome(1) == .unknown(revision: revision))
    #expect(try await outcome(2) == .live(revision: revision))
  }

  @Test func theProgressRecordYieldsToTheCommitsOwn() async throws {
    try store.apply(1)
    var progress = SourceProgress()
    progress.base = id(1)
    progress.waiting = [2, 3].map { .init(store.record($0).facts) }
    try store.put(progress, at: SourceProgress.key(of: "app"))
    #expect(try await outcome(2) == .waiting)
    let revision: Int64 = try store.apply(2, parent: 1)
    #expect(try await outcome(2) == .live(revision: revision))
    #expect(try await store.reader.status(of: "app")?.waitingCommits.map(\.facts.commit) == [id(3)])
  }

  @Test func theProgressRecordKeepsTheLatestCommitsThatFit() throws {
    var progress = SourceProgress()
    progress.waiting = (1...SourceProgress.commitLimit).map { number in
      var entry = SourceProgress.WaitingCommit(store.record(number).facts)
      entry.reach = CommitReach(
        keys: KeyPatterns([String(repeating: "k", count: 2_000)]), directories: nil)
      return entry
    }
    let kept: SourceProgress = try progress.fitting()
    let size: Int = try ReservedKeys.encode(kept).count
    #expect((SourceProgress.byteLimit - 3_000...SourceProgress.byteLimit).contains(size))
    #expect(kept.waiting.last == progress.waiting.last)
  }

  @Test func manyEnvironmentsKeepTheirNames() throws {
    let prefixes: [String] = (1...11).map { "/r\($0)/" }
    let filters: [KeyFilter] = try prefixes.map { try KeyFilter([$0]) }
    let keys = KeyPatterns(
      prefixes.flatMap { [$0 + "db/a", $0 + "db/b", $0 + "db/c"] }, hidingOutside: filters[0])
    #expect(keys.outside(filters).isEmpty && !keys.outside(Array(filters[1...])).isEmpty)
  }

  @Test(arguments: [
    ("/production/N/pool", "/production/*/pool", "/production/"),
    ("/N/production/pool", "/*/production/pool", "/*/production/"),
  ])
  func manyKeysStillShowTheirEnvironment(shape: String, pattern: String, filter: String) throws {
    let names: [String] = (0...KeyPatterns.limit).map { shape.replacing("N", with: "s\($0)") }
    let own = try KeyFilter([filter])
    let other = try KeyFilter([filter.replacing("production", with: "staging")])
    let (shown, hidden) = (
      KeyPatterns(names, hidingOutside: own), KeyPatterns(names, hidingOutside: other)
    )
    #expect(shown.entries == [pattern])
    #expect(hidden.entries.count == 1 && !hidden.entries[0].contains("production"))
    for keys in [shown, hidden] {
      #expect(keys.overlaps(own) && keys.outside([own]).isEmpty)
      #expect(!keys.overlaps(other) && keys.outside([other]) == keys)
    }
  }
}
