import BinaryCoding
import RecordModel
import Records
import StoreModel
import Synchronization
import Testing

@testable import Console

struct LedgerTests {
  /// A store that has only records, and counts those that it returns.
  private final class RecordsOnly: StoreReader {
    private struct State {
      var records: [String: StoredRecord] = [:]
      var revision: Int64 = 1
      var returned: Int = 0
    }

    private let state: Mutex<State> = Mutex(State())
    let user: String? = nil
    let readable: KeySet = .all
    var revision: Int64 { state.withLock { $0.revision } }

    /// Writes or deletes keys in one revision.
    func write(_ values: [String: [UInt8]?]) {
      state.withLock { state in
        state.revision += 1
        for (key, value) in values {
          let created: Int64 = state.records[key]?.createRevision ?? state.revision
          state.records[key] = value.map { [revision = state.revision] in
            StoredRecord(
              key: Array(key.utf8), value: $0, createRevision: created, modRevision: revision)
          }
        }
      }
    }

    func apply(
      _ number: Int, secrets: [String]? = nil, lineage: LineageRecord? = LineageRecord(after: 0)
    ) throws {
      let commit: CommitID = try #require(
        CommitID(String(1_000_000 + number) + String(repeating: "a", count: 33)))
      let person: CommitFacts.Person = CommitFacts.Person(
        name: "Ada", email: "ada@example.com", secondsSince1970: 0, offsetMinutes: 0)
      var record: CommitRecord = CommitRecord(
        facts: CommitFacts(
          commit: commit, parents: [], tree: "", author: person, committer: person,
          subject: "\(number)"),
        prefix: "/", counts: CommitRecord.Counts(keys: 0, puts: 0, deletes: 0))
      record.changes = ChangesRecord(added: 0, folder: "")
      record.changes?.clearSecrets = secrets
      record.lineage = lineage
      write([
        ReservedKeys.head(of: "app"): Array(commit.text.utf8),
        ReservedKeys.commits(of: "app") + commit.text: try ReservedKeys.encode(record),
      ])
    }

    /// Returns the number of records that were read since the last call.
    func takeReturned() -> Int {
      state.withLock { state in
        defer { state.returned = 0 }
        return state.returned
      }
    }

    func records(matching query: RecordQuery) -> RecordPage {
      state.withLock { state in
        let page: RecordPage = query.page(of: Array(state.records.values))
        state.returned += page.records.count
        return page
      }
    }
    func count(in span: KeySpan, at revision: Int64) -> Int {
      state.withLock { $0.records.values.count { span.contains($0.key) } }
    }
    func items(in span: KeySpan, at revision: Int64, limit: Int) -> [StoredItem] { [] }
    func encrypts(_ key: KeyBytes) -> Bool { false }
    func changes(in span: KeySpan, after first: Int64, through last: Int64) -> [KeyChange] { [] }
    func versions(of key: KeyBytes, at revision: Int64, limit: Int) -> [StoredItem] { [] }
    func author(of key: KeyBytes, at revision: Int64) -> String? { nil }
    func search(_ words: WordSearch, in span: KeySpan, limit: Int) -> [StoredItem]? { nil }
    func write(_ value: [UInt8]?, at name: String, over revision: Int64?) -> CommitOutcome? { nil }
  }

  private let store: RecordsOnly = RecordsOnly()

  private func viewer() async throws -> Viewer {
    var ledger: Ledger = Ledger()
    try await ledger.update(by: store)
    return Viewer(store, ledger, RecordReader(store), [:])
  }

  @Test func recordsBeyondTheFirstPageAreRead() async throws {
    var ledger: Ledger = Ledger()
    try await ledger.update(by: store)
    let names: [String] = (0...ConsoleLimits.changedRecords).map { String(1_000_000 + $0) }
    let commit: [UInt8] = Array(String(repeating: "a", count: 40).utf8)
    store.write(Dictionary(uniqueKeysWithValues: names.map { (ReservedKeys.head(of: $0), commit) }))
    try await ledger.update(by: store)
    #expect(ledger.sources.map(\.name) == names)
  }

  @Test func aDeletedRecordIsNoticedBesideACreatedOne() async throws {
    try store.apply(1)
    store.write([ReservedKeys.lease(of: "app"): Array("host".utf8)])
    var ledger: Ledger = try await viewer().ledger
    #expect(ledger.sources.map(\.daemon) == ["host"])
    store.write([ReservedKeys.lease(of: "app"): nil, ReservedKeys.ring(of: "other"): []])
    try await ledger.update(by: store)
    #expect(ledger.sources.map(\.daemon) == [nil])
  }

  @Test func formerSecretsStaySealedWithAndWithoutASummary() async throws {
    var summary: LineageRecord = LineageRecord(after: 0)
    summary.clearSecrets = ["/summarized"]
    try store.apply(1, lineage: summary)
    try store.apply(2, secrets: ["/listed"], lineage: nil)
    for number in 3...9 { try store.apply(number, lineage: nil) }
    let ledger: Ledger = try await viewer().ledger
    #expect(
      ["/summarized", "/listed", "/plain"].map { ledger.hasSecret(at: Array($0.utf8)) } == [
        true, true, false,
      ])
  }

  @Test func pagesReadAsManyRecordsAfterManyCommitsAsAfterFew() async throws {
    var costs: [Int] = []
    for numbers in [1...120, 121...240] {
      for number in numbers { try store.apply(number) }
      let viewer: Viewer = try await viewer()
      let list: Viewer.CommitList = try await viewer.commits(Query(""))
      #expect(list.totals == ["applied": numbers.upperBound])
      #expect(list.commits.first?.subject == "\(numbers.upperBound)")
      let page: Viewer.CommitPage = try await viewer.commit("1000005a")
      #expect([page.older?.subject, page.commit.subject, page.newer?.subject] == ["4", "5", "6"])
      costs.append(store.takeReturned())
    }
    #expect(costs[0] == costs[1])
  }

  @Test func thePagesOfTheListHaveEveryCommitOnce() async throws {
    for number in 1...30 { try store.apply(number) }
    let viewer: Viewer = try await viewer()
    var subjects: [String] = []
    var after: Int64? = viewer.now + 1
    while let next = after {
      let list: Viewer.CommitList = try await viewer.commits(Query("after=\(next)&limit=7"))
      subjects += list.commits.map(\.subject)
      after = list.next
    }
    #expect(subjects == (1...30).reversed().map(String.init))
  }
}
