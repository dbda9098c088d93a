import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// Tests of which corrections a reconciler reads.
struct CorrectionReadingTests {
  /// A target that filters as a store does, and counts the corrections that it returns.
  private final class CountingTarget: ConfigTarget {
    let model: ModelTarget = ModelTarget()
    let corrections: Mutex<Int> = Mutex(0)

    func items(under prefix: [UInt8]) throws -> [StoredItem] {
      let items: [StoredItem] = try model.items(under: prefix)
      corrections.withLock { $0 += items.count { RecordKey($0.key)?.kind == .corrections } }
      return items
    }
    func unreservedItems(under prefix: [UInt8]) async throws -> [StoredItem] {
      try await model.unreservedItems(under: prefix)
    }
    func records(matching query: RecordQuery) async throws -> RecordPage {
      let page: RecordPage = try await model.records(matching: query)
      corrections.withLock { $0 += page.records.count { $0.name?.kind == .corrections } }
      return page
    }
    func item(_ key: [UInt8]) throws -> StoredItem? { try model.item(key) }
    func commit(_ transaction: StoreTransaction) throws -> CommitOutcome {
      try model.commit(transaction)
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

  private let target: CountingTarget = CountingTarget()
  private var reader: StateReader { StateReader(target: target, source: "default") }

  private func start() async throws -> SourceReconciler {
    var source: ScriptedSource = ScriptedSource()
    _ = source.commit(["a.yaml": "x: 1\n"])
    let running: SourceReconciler = SourceReconciler(
      source: source, target: target, clock: fixedClock())
    _ = try await running.run(ReconcileOptions())
    return running
  }

  @discardableResult
  private func correct(_ number: Int) throws -> Int64 {
    let head: CommitID = try #require(target.model.head().flatMap { CommitID($0) })
    let record: CorrectionRecord = CorrectionRecord(commit: head, time: "\(number)", keys: [])
    target.model.put(
      ReservedKeys.corrections(of: "default") + "\(number)",
      String(decoding: try ReservedKeys.encode(record), as: UTF8.self))
    return target.model.revision
  }

  private func isOwned(_ key: String, knowing known: ActualState) async throws -> Bool {
    var actual: ActualState = try await reader.read(knowing: known)
    actual.forgetItems()
    try await reader.readItems(.root, into: &actual)
    return actual.isOwned(try #require(actual.items[ConfigPath(key: key)]))
  }

  /// Writes a key in the same revision as a correction.
  private func correct(_ number: Int, writing key: String) throws {
    try correct(number)
    target.model.state.withLock { $0.revision -= 1 }
    target.model.put(key, "1")
  }

  @Test func aRunReadsOnlyTheLatestCorrection() async throws {
    let running: SourceReconciler = try await start()
    for number in 1...50 { try correct(number) }
    _ = try await running.run(ReconcileOptions())
    let latest: Int64 = try correct(51)
    target.corrections.withLock { $0 = 0 }
    _ = try await running.run(ReconcileOptions())
    #expect(target.corrections.withLock { $0 } == 1)
    #expect(running.memory.take(\.actual)?.correctionRevision == latest)
  }

  @Test func correctionsThatARestoreHasUndoneAreForgotten() async throws {
    _ = try await start()
    try correct(1, writing: "/kept")
    let backup: ModelTarget.State = target.model.state.withLock { $0 }
    try correct(2, writing: "/undone")
    try correct(3)
    var known: ActualState = try await reader.read()
    try await reader.readItems(.root, into: &known)
    target.model.state.withLock { $0 = backup }
    target.model.put("/manual", "1")
    try correct(4, writing: "/added")
    #expect(try await !isOwned("/manual", knowing: known))
    #expect(try await isOwned("/kept", knowing: known))
    #expect(try await isOwned("/added", knowing: known))
  }

  @Test func aCorrectionThatPrecedesAKnownOneIsFound() async throws {
    _ = try await start()
    var known: ActualState = try await reader.read()
    try correct(1, writing: "/missed")
    known.correctionRevision = try correct(2)
    #expect(try await isOwned("/missed", knowing: known))
  }
}
