import Compiler
import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// Tests of the records that a reconciler writes for readers, and of how few it reads itself.
struct RecordCostTests {
  /// A target that filters as a store does, and notes the records that it returns.
  private final class NotingTarget: ConfigTarget {
    let model: ModelTarget = ModelTarget()
    /// The size past which a transaction is refused.
    let requestBytes: Mutex<Int> = Mutex(.max)
    private let read: Mutex<[RecordKey]> = Mutex([])

    func takeRead() -> [RecordKey] {
      read.withLock { read in
        defer { read = [] }
        return read
      }
    }

    private func note(_ keys: [[UInt8]]) { read.withLock { $0 += keys.compactMap(RecordKey.init) } }

    func items(under prefix: [UInt8]) throws -> [StoredItem] {
      let items: [StoredItem] = try model.items(under: prefix)
      note(items.map(\.key))
      return items
    }
    func item(_ key: [UInt8]) throws -> StoredItem? {
      note([key])
      return try model.item(key)
    }
    func records(matching query: RecordQuery) async throws -> RecordPage {
      let page: RecordPage = try await model.records(matching: query)
      note(page.records.map(\.key))
      return page
    }
    func unreservedItems(under prefix: [UInt8]) async throws -> [StoredItem] {
      try await model.unreservedItems(under: prefix)
    }
    func commit(_ transaction: StoreTransaction) throws -> CommitOutcome {
      let bytes: Int = transaction.puts.reduce(0) { $0 + $1.value.count }
      guard bytes <= requestBytes.withLock({ $0 }) else {
        throw StoreFailure.refused("request is too large", cause: .tooLarge)
      }
      return try model.commit(transaction)
    }
    func access(unlessAt revision: UInt64?) throws -> StoredAccess? {
      try model.access(unlessAt: revision)
    }
    func watch(
      under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void
    ) async throws {
      try await model.watch(under: prefix, changed)
    }
  }

  private let target: NotingTarget = NotingTarget()
  private var records: RecordReader { RecordReader(target) }

  private func start(_ source: ScriptedSource) -> SourceReconciler {
    SourceReconciler(source: source, target: target, clock: fixedClock())
  }

  private func apply(_ source: ScriptedSource, as name: String = "default") async throws {
    var options: ReconcileOptions = ReconcileOptions(name: name)
    options.history = .full
    options.acceptsRewrite = true
    _ = try await start(source).run(options)
  }

  private func settings(prefix: String) -> String {
    "apiVersion: configsync/v1\nprefix: \(prefix)\n"
  }

  private func changes(at revision: Int64) async throws -> ChangedKeys {
    try #require(try await records.entries(at: [revision])[revision]).changedKeys
  }

  private func names(_ keys: ChangedKeys) -> [String] {
    keys.listed.map { String($0.kind.rawValue) + String(decoding: $0.key, as: UTF8.self) }
  }

  @Test func aStartAndAPlanReadFewRecordsThoughEveryKeyHasAnotherRevision() async throws {
    var source: ScriptedSource = ScriptedSource()
    var lines: String = ""
    for number in 1...120 {
      if number % 3 == 0 { lines += "k\(number): 1\n" }
      _ = source.commit(["a.yaml": lines + "n: \(number)\n"])
    }
    try await apply(source)
    target.model.put("/a/manual", "1")
    _ = source.commit(["a.yaml": "n: 0\n"])
    _ = target.takeRead()
    #expect(try await start(source).plan(ReconcileOptions()).count(of: .removed) == 40)
    #expect(target.takeRead().count { $0.kind == .commits } < 30)
    try await apply(source)
    #expect(target.takeRead().count { $0.kind == .commits } < 30)
    #expect(target.model.content == ["/a/n": "0", "/a/manual": "1"])
  }

  @Test func aStartReadsOtherSourcesOnlyIfItFindsForeignWrites() async throws {
    var one: ScriptedSource = ScriptedSource()
    _ = one.commit(["configsync.yaml": settings(prefix: "/one"), "a.yaml": "x: 1\n"])
    var two: ScriptedSource = ScriptedSource(salt: "5")
    let commit: CommitID = two.commit([
      "configsync.yaml": settings(prefix: "/two"), "a.yaml": "x: 1\n",
    ])
    try await apply(one, as: "one")
    try await apply(two, as: "two")
    _ = target.takeRead()
    try await apply(one, as: "one")
    #expect(Set(target.takeRead().map(\.source)) == ["one"])
    // The other source passed the check of its prefix at the same time as this one.
    var record: CommitRecord = try #require(try await records.commit(commit, of: "two")).record
    record.prefix = "/one/inner"
    target.model.put(
      ReservedKeys.commits(of: "two") + commit.text,
      String(decoding: try ReservedKeys.encode(record), as: UTF8.self))
    target.model.put("/one/inner/a/x", "1")
    await #expect(
      throws: ReconcileError.overlaps(prefix: "/one/", other: "two", otherPrefix: "/one/inner/")
    ) {
      try await apply(one, as: "one")
    }
  }

  @Test func aRecordListsMoreKeysThanItsPlacesAndDeletedOnes() async throws {
    var source: ScriptedSource = ScriptedSource()
    let many: String = (1_000..<3_000).map { "\(String(repeating: "k", count: 40))\($0): 1\n" }
      .joined()
    _ = source.commit(["a.yaml": many + "x: 1\ny: 1\n"])
    _ = source.commit(["a.yaml": many + "x: 2\nz: 1\n"])
    try await apply(source)
    let first: ChangedKeys = try await changes(at: 2)
    #expect(first.isComplete && first.listed.count == 2_002)
    #expect(try await names(changes(at: 3)) == ["~/a/x", "-/a/y", "+/a/z"])
  }

  @Test func aCommitThatFitsOnlyWithoutItsListIsApplied() async throws {
    var source: ScriptedSource = ScriptedSource()
    _ = source.commit(["a.yaml": (0..<500).map { "k\($0): 1\n" }.joined() + "x: 1\n"])
    try await apply(source)
    target.requestBytes.withLock { $0 = 2_000 }
    _ = source.commit(["a.yaml": "x: 1\n"])
    try await apply(source)
    #expect(target.model.content == ["/a/x": "1"])
    #expect(try await !changes(at: 3).isComplete)
  }

  @Test func aReappliedCommitKeepsTheKeysOfItsFirstApplication() async throws {
    var source: ScriptedSource = ScriptedSource()
    let first: CommitID = source.commit(["a.yaml": "x: 1\n"])
    _ = source.commit(["a.yaml": "x: 1\ny: 1\n"])
    try await apply(source)
    source.head = first
    try await apply(source)
    #expect(try await names(changes(at: 2)) == ["+/a/x"])
    #expect(try await names(changes(at: 4)) == ["~/a/x", "-/a/y"])
  }

  @Test func theFateOfAnOldCommitCostsFewRecordsAlsoAfterARewrite() async throws {
    var source: ScriptedSource = ScriptedSource()
    let old: [CommitID] = (1...60).map { source.commit(["a.yaml": "x: \($0)\n"]) }
    try await apply(source)
    source.head = old[49]
    for number in 61...120 {
      _ = source.commit(["a.yaml": "x: \(number)\n"])
      if number == 61 || number == 120 { try await apply(source) }
    }
    _ = target.takeRead()
    #expect(try await records.outcome(of: old[0].text, in: "default") == .live(revision: 2))
    #expect(try await records.outcome(of: old[50].text, in: "default") == .removed(revision: 52))
    #expect(target.takeRead().count { $0.kind == .commits } < 60)
  }

  @Test func aFormerPrefixIsRememberedAcrossRecordsWithoutASummary() async throws {
    var source: ScriptedSource = ScriptedSource()
    _ = source.commit(["configsync.yaml": settings(prefix: "/old"), "a.yaml": "x: 1\n"])
    let moved: CommitID = source.commit([
      "configsync.yaml": settings(prefix: "/new"), "a.yaml": "x: 1\n",
    ])
    try await apply(source)
    // The previous release wrote the head's record.
    let key: [UInt8] = Array((ReservedKeys.commits(of: "default") + moved.text).utf8)
    var record: CommitRecord = try #require(try await records.commit(moved, of: "default")).record
    record.lineage = nil
    let value: [UInt8] = try ReservedKeys.encode(record)
    target.model.state.withLock { $0.items[key]?.value = value }
    _ = source.commit(["configsync.yaml": settings(prefix: "/new"), "a.yaml": "x: 2\n"])
    try await apply(source)
    #expect(try await records.sources(publishing: KeySpan(prefix: "/old/a".utf8)) == ["default"])
    #expect(try await records.sources(publishing: KeySpan(prefix: "/other/".utf8)).isEmpty)
  }
}
