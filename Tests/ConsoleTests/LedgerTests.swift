import BinaryCoding
import ConfigModel
import Records
import StoreModel
import Testing

@testable import Console

struct LedgerTests {
  /// A store that has only some records, sorted by key.
  private struct FixedReader: StoreReader {
    let records: [StoredItem]
    let user: String? = nil
    let readable: KeySet = .union([Ledger.span])
    let revision: Int64 = 2
    let hasKeyring: Bool = false

    func items(in span: KeySpan, at revision: Int64, limit: Int) -> [StoredItem] {
      Array(records.filter { span.contains($0.key) }.prefix(limit))
    }
    func count(in span: KeySpan, at revision: Int64) -> Int {
      records.count { span.contains($0.key) }
    }
    func encrypts(_ key: KeyBytes) -> Bool { false }
    func changes(in span: KeySpan, after first: Int64, through last: Int64) -> [KeyChange] { [] }
    func versions(of key: KeyBytes, at revision: Int64, limit: Int) -> [StoredItem] { [] }
    func author(of key: KeyBytes, at revision: Int64) -> String? { nil }
    func search(_ words: WordSearch, in span: KeySpan, limit: Int) -> [StoredItem]? { nil }
    func requestSync(of source: String, _ request: SyncRecord) -> Bool { false }
  }

  @Test func recordsBeyondTheFirstPageAreRead() async throws {
    let names: [String] = (0...ConsoleLimits.recordPage).map { String(1_000_000 + $0) }
    let commit: [UInt8] = Array(String(repeating: "a", count: 40).utf8)
    let heads: [StoredItem] = names.map { name in
      StoredItem(
        key: Array(ReservedKeys.head(of: name).utf8), value: commit, createRevision: 2,
        modRevision: 2)
    }
    var ledger: Ledger = Ledger()
    try await ledger.update(by: FixedReader(records: heads))
    #expect(ledger.sources.map(\.name) == names)
  }
}
