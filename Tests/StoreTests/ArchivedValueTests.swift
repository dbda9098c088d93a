import TestSupport
import Testing

@testable import Store

/// Tests of the reconciler's records, whose values are kept only in the database.
struct ArchivedValueTests {
  private static let prefix: String = "/.configsync/sources/s/commits/"

  private func key(_ number: Int) -> Key { Key(Self.prefix + "\(number)") }
  private func text(_ number: Int) -> String { String(repeating: "\(number)", count: 500) }

  private func isInMemory(_ key: Key, of store: KeyValueStore) -> Bool {
    if case .item = store.newestState.keys.item(key) { true } else { false }
  }

  @Test func recordsAreReadFromTheDatabaseBeforeAndAfterARestart() throws {
    let applied = try AppliedStore()
    for number in 0..<5 { try applied.put(key(number), text(number)) }
    try applied.put("/production/large", text(9))
    _ = try applied.store.makeDurable()
    for store in [applied.store, try KeyValueStore(directory: applied.folder.path, cluster: 1)] {
      #expect(!isInMemory(key(0), of: store))
      #expect(isInMemory("/production/large", of: store))
      #expect(store.isOpen, "small puts keep their fast path")
      for limit in [2, nil] as [Int?] {
        let query = RangeQuery(.prefix(Key(Self.prefix)), limit: limit)
        let found: RangeResult = try store.range(query).result
        #expect(found.items.map(\.value) == (0..<(limit ?? 5)).map { Array(text($0).utf8) })
        #expect(found.count == 5)
        #expect(found.hasMore == (limit != nil))
        #expect(try store.smallAnswer(query, for: .cluster) == nil)
      }
      try store.checkKeys(.withValues)
    }
  }

  @Test func aPutOfARecordDoesNotRunOnTheEventLoop() {
    let put = PutRequest(key(1), .set([1]))
    let command = Command(request: RequestID(member: 1, number: 1), action: .put(put))
    #expect(!Command.isSmallPut(command.encoded()))
  }

  @Test func aRecordThatChangesMovesIntoMemory() throws {
    let applied = try AppliedStore()
    try applied.put(key(1), text(1))
    try applied.put(key(2), text(2))
    try applied.put(key(1), text(3))
    #expect(isInMemory(key(1), of: applied.store))
    #expect(try applied.value(key(1)) == text(3))
    #expect(try applied.value(key(2)) == text(2))
    try applied.apply(.delete(DeleteRequest(.single(key(2)))))
    #expect(try applied.value(key(2)) == nil)
    try applied.store.checkKeys(.withValues)
  }
}
