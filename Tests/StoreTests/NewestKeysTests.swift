import Dispatch
import GRDB
import Synchronization
import TestSupport
import Testing

@testable import Store

/// The keys that a store has in memory, beside those in its database.
struct NewestKeysTests {
  private func query(
    _ random: inout SeededRandomNumbers, at revision: Revision, under prefix: String
  ) -> RangeQuery {
    let (one, other) = (
      Int.random(in: 0..<9, using: &random), Int.random(in: 0..<9, using: &random)
    )
    var query = RangeQuery(
      [
        .single(Key("\(prefix)\(one)")), .between(Key("\(prefix)\(one)"), Key("\(prefix)\(other)")),
        .from(Key(prefix)),
      ]
      .randomElement(using: &random) ?? .from(Key(prefix)))
    query.limit = [nil, nil, 1, 3, 9].randomElement(using: &random) ?? nil
    query.content = [.full, .full, .keysOnly, .countOnly].randomElement(using: &random) ?? .full
    if one == other {
      query.sort = RangeQuery.Sort(
        [.key, .version, .create, .mod, .value].randomElement(using: &random) ?? .key,
        Bool.random(using: &random) ? .ascending : .descending)
    }
    if one == 0 { query.modBounds.minimum = Revision(revision.rawValue - 3) }
    if one == 1 { query.createBounds.maximum = Revision(revision.rawValue - 3) }
    return query
  }

  /// Several connections read a large state, each in the order of revisions and past old versions.
  @Test func manyKeysAreLoadedWhole() throws {
    let store = try AppliedStore()
    let count = 45_000
    func put(_ numbers: some Sequence<Int>, _ value: UInt8) throws {
      let puts = numbers.map { number in
        Store.Operation.put(PutRequest(Key("k\(number * 7_919 % count)"), .set([value])))
      }
      try store.apply(.transaction(Transaction(success: puts)))
    }
    try put(0..<count, 1)
    for value in 2..<30 { try put(stride(from: 0, to: count, by: 997), UInt8(value)) }
    try put((0..<count).filter { $0 % 50 < 20 }, 30)
    try store.apply(.delete(DeleteRequest(.prefix("k11"))))
    try store.store.commit()
    let reopened = try KeyValueStore(directory: store.folder.path, cluster: 1)
    try reopened.checkKeys(.withValues)
    let all = RangeQuery(.from("k"))
    #expect(try reopened.range(all).result == store.store.range(all).result)
    #expect(try reopened.range(all).result.count == count - 1_111)
  }

  /// A read from memory must give the same result as a read from the database.
  @Test(
    .integration,
    arguments: [(0, "k"), (20_000, "k"), (Int.max, "k"), (Int.max, "/.configsync/sources/s/k")])
  func theKeysInMemoryAreThoseOfTheDatabase(longValueBytes: Int, prefix: String) throws {
    var random = SeededRandomNumbers(seed: 7)
    let store = try AppliedStore(longValueBytes: longValueBytes)
    try store.apply(.lease(.grant(id: 1, ttl: 60)))
    let keys = (0..<9).map { Key("\(prefix)\($0)") }
    for step in 0..<1_500 {
      let key = keys[Int.random(in: 0..<9, using: &random)]
      let other = keys[Int.random(in: 0..<9, using: &random)]
      let value = [UInt8](repeating: UInt8(step & 255), count: step % 4 == 0 ? 5_000 : 3)
      let put = PutRequest(
        key, Bool.random(using: &random) ? .set(value) : .keep,
        lease: step % 50 == 0 ? .set(1) : .set(0))
      switch Int.random(in: 0..<8, using: &random) {
      case 0: try store.apply(.delete(DeleteRequest(.between(key, Key(key.bytes + [0])))))
      case 1:
        try store.apply(
          .transaction(
            Transaction(
              compares: [Compare(.single(other), .version(1))],
              success: [.put(put), .delete(DeleteRequest(.single(other)))],
              failure: [
                .put(PutRequest(other, .set([1]))),
                // If the key does not exist, this put makes the store refuse the whole transaction.
                .put(PutRequest(key, .keep)),
              ])))
      case 2:
        try store.apply(.lease(.revoke(id: 1)))
        try store.apply(.lease(.grant(id: 1, ttl: 60)))
      case 3: if step % 7 == 0 { try store.store.commit() }
      case 4: try store.apply(.compact(store.store.current.revision))
      default: try store.apply(.put(put))
      }
      for _ in 0..<3 {
        let query = query(&random, at: store.store.current.revision, under: prefix)
        let (found, read) = (try store.store.range(query), try store.store.readRange(query))
        #expect(found.result == read.result, "step \(step): \(query)")
        #expect(found.state == read.state)
      }
    }
    try store.store.checkKeys(.withValues)
    let reopened = try KeyValueStore(
      directory: store.folder.path, cluster: 1, longValueBytes: longValueBytes)
    try reopened.checkKeys(.withValues)
    #expect(
      try reopened.range(RangeQuery(.from(Key(prefix)))).result
        == store.store.range(RangeQuery(.from(Key(prefix)))).result)
  }

  @Test func aRefusedTransactionLeavesTheKeysAsTheyWere() throws {
    let store = try AppliedStore()
    try store.put("a", "1")
    let refused = Transaction(success: [
      .put(PutRequest("b", .set([1]))), .delete(DeleteRequest(.from("a"))),
      .transaction(Transaction(success: [.put(PutRequest("a", .keep))])),
    ])
    let outcome = try store.apply(.transaction(refused))
    #expect(outcome.result == .failure(.keyNotFound))
    #expect(try store.keys(RangeQuery(.from("a"))) == ["a"])
    try store.store.checkKeys(.withValues)
  }

  /// Members have other long values in memory, for instance after a restart. They must agree all the same.
  @Test func membersAgreeWhateverTheyHaveInMemory() throws {
    let stores = try [0, 6_000, 12_000, .max].map { try AppliedStore(longValueBytes: $0) }
    var random = SeededRandomNumbers(seed: 11)
    func put() -> Store.Operation {
      let value = [UInt8](repeating: 7, count: Int.random(in: 0..<3, using: &random) * 5_000)
      return .put(
        PutRequest(Key("k\(Int.random(in: 0..<5, using: &random))"), .set(value)))
    }
    func delete() -> Store.Operation {
      .delete(DeleteRequest(.single(Key("k\(Int.random(in: 0..<5, using: &random))"))))
    }
    for _ in 0..<400 {
      // A nested transaction may delete what the one before it has put.
      let command = Transaction(success: [
        .transaction(Transaction(success: [put(), put()])),
        .transaction(Transaction(success: [delete()])),
        .transaction(Transaction(success: [delete(), put()])),
      ])
      let outcomes = try stores.map { try $0.apply(.transaction(command)) }
      #expect(outcomes.allSatisfy { $0.result == outcomes[0].result })
      #expect(Set(stores.map(\.store.current)).count == 1)
    }
    for store in stores { try store.store.checkKeys(.withValues) }
  }

  /// A reader must wait for changes that the writer has taken and not yet written.
  @Test func aReaderMissesNothingThatIsBeingWritten() throws {
    let store = try AppliedStore()
    for round in 0..<40 {
      let puts = (0..<1_500).map { Store.Operation.put(PutRequest(Key("k\($0)"), .set([1]))) }
      let revision = try store.apply(.transaction(Transaction(success: puts))).revision
      let written = store.store
      let found = Mutex([Int]())
      DispatchQueue.concurrentPerform(iterations: 2) { number in
        if number == 0 {
          _ = try? written.commit()
          return
        }
        // The writer has taken the changes once none is pending.
        while written.pendingBytes > 0 {}
        for _ in 0..<20 {
          let events = try? written.events(
            in: .single("k7"), from: revision, withPrevious: false, maximumBytes: 1 << 20)
          found.withLock { $0.append(events?.batches.count ?? 0) }
        }
      }
      #expect(found.withLock { $0 } == Array(repeating: 1, count: 20), "round \(round)")
    }
  }

  @Test func keysAreShownToNobodyWhoMayNotReadThem() throws {
    let store = try AppliedStore()
    try store.put("a", "1")
    for change in [
      AuthChange.addUser("root", passwordHash: "hash"), .addRole("root"),
      .giveRole("root", to: "root"), .addUser("u", passwordHash: "hash"), .enable,
    ] { try store.apply(.auth(change)) }
    let query = RangeQuery(.single("a"))
    #expect(throws: StoreError.auth(.callerUnknown)) {
      try store.store.smallAnswer(query, for: .nobody)
    }
    let proof = store.store.auth.version.revision
    #expect(throws: StoreError.auth(.permissionDenied)) {
      try store.store.smallAnswer(query, for: .user("u", provenAt: proof))
    }
    #expect(throws: StoreError.auth(.permissionDenied)) {
      try store.store.range(query, for: .user("u", provenAt: proof))
    }
    #expect(try store.store.smallAnswer(query, for: .user("root", provenAt: proof)) != nil)
  }

  /// Damage of the memory or of the database shows as a difference between them.
  @Test func aDifferenceToTheDatabaseIsFound() throws {
    let store = try AppliedStore()
    for key in ["a", "b", "c"] as [Key] { try store.put(key, "1") }
    let snapshot = try store.store.stateSnapshot()
    _ = try snapshot.hash()
    try store.store.newest.write { try $0.execute(sql: "DELETE FROM versions WHERE key = x'62'") }
    #expect(throws: StateDatabaseError.self) { try store.store.stateSnapshot().hash() }
    #expect(throws: StateDatabaseError.self) { try store.store.checkKeys(.withValues) }
  }

  /// A failed batch also undoes the uncommitted batches before it. After that, all calls must fail.
  @Test func afterAFailureTheDatabaseStaysAsItWasCommitted() throws {
    let folder = try TemporaryFolder()
    do {
      let store = try KeyValueStore(directory: folder.path, cluster: 1)
      let put = Command(
        request: RequestID(member: 1, number: 1), action: .put(PutRequest("a", .set([1]))))
      _ = try store.apply([LogCommand(index: 1, term: 1, payload: put.encoded())])
      #expect(throws: (any Error).self) {
        try store.apply([LogCommand(index: 2, term: 1, payload: [0xff])])
      }
      #expect(throws: (any Error).self) { try store.readRange(RangeQuery(.single("a"))) }
      #expect(throws: (any Error).self) { try store.commit() }
      #expect(throws: (any Error).self) { try store.defragment() }
      #expect(throws: (any Error).self) {
        try store.apply([LogCommand(index: 2, term: 1, payload: nil)])
      }
    }
    let again = try KeyValueStore(directory: folder.path, cluster: 1)
    #expect(again.current.appliedIndex == 0)
    #expect(try again.readRange(RangeQuery(.single("a"))).result.items.isEmpty)
  }

  /// A crash loses the entries that are not committed to the database. The log still has them.
  @Test func whatIsNotCommittedIsNotThereAfterACrash() throws {
    let folder = try TemporaryFolder()
    func put(_ index: UInt64, in store: KeyValueStore) throws {
      let command = Command(
        request: RequestID(member: 1, number: index),
        action: .put(PutRequest("a", .set([UInt8(index)]))))
      _ = try store.apply([LogCommand(index: index, term: 1, payload: command.encoded())])
    }
    do {
      let store = try KeyValueStore(directory: folder.path, cluster: 1)
      for index: UInt64 in 1...3 { try put(index, in: store) }
      try store.commit()
      try put(4, in: store)
      #expect(store.current.appliedIndex == 4)
    }
    let again = try KeyValueStore(directory: folder.path, cluster: 1)
    #expect(again.current.appliedIndex == 3 && again.current.revision == Revision(4))
    try put(4, in: again)
    #expect(try again.range(RangeQuery(.single("a"))).result.items.first?.version == 4)
  }
}
