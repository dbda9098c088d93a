import RecordModel
import Records
import Testing

@testable import Reconciler

/// Tests of removing a source from the store.
struct RemovalTests {
  @Test func onlyTheSourcesOwnKeysGo() async throws {
    var (source, other) = (ScriptedSource(), ScriptedSource())
    other.salt = "1"
    let target = ModelTarget()
    let settings = "apiVersion: configsync/v1\nname: old\nprefix: /old\n"
    _ = source.commit(["configsync.yaml": settings, "a.yaml": "x: 1\ny: 2\n"])
    _ = try await reconciler(source, target).run(ReconcileOptions(name: "old"))
    _ = other.commit([
      "configsync.yaml": "apiVersion: configsync/v1\nname: new\nprefix: /new\n", "b.yaml": "z: 1\n",
    ])
    _ = try await reconciler(other, target).run(ReconcileOptions(name: "new"))
    target.put("/old/by-hand", "3")
    let deleted = try await SourceOperator(target, clock: fixedClock())
      .remove("old", keepingKeys: false, by: "ada", reason: "moved")
    #expect(deleted == 2)
    #expect(target.content == ["/new/b/z": "1", "/old/by-hand": "3"])
    let records = RecordReader(target) { Issue.record("\($0) is damaged") }
    #expect(try await records.sources() == ["new"])
    let removals = try target.items(under: Array(ReservedKeys.removals.utf8))
    let record: RemovalRecord = try ReservedKeys.decode(from: #require(removals.first).value)
    #expect(record.source == "old" && record.by == "ada" && record.keys == 2)
    // The name and the prefix can be used again.
    let again = try await reconciler(source, target).run(ReconcileOptions(name: "old"))
    #expect(again.applied == 1)
  }

  @Test func aSourceWithoutAppliedCommitsIsRemovedToo() async throws {
    var source = ScriptedSource()
    let target = ModelTarget()
    _ = source.commit(["a.yaml": "x: [\n"])
    _ = try await reconciler(source, target).run(ReconcileOptions(name: "big"))
    let sourceOperator = SourceOperator(target, clock: fixedClock())
    target.put(ReservedKeys.lease(of: "big"), "host:1")
    await #expect(throws: ReconcileError.reconciled(source: "big", by: "host:1")) {
      try await sourceOperator.remove("big", keepingKeys: false, by: "ada", reason: "typo")
    }
    _ = try target.commit(
      StoreTransaction(
        fences: [], puts: [], deletes: [Array(ReservedKeys.lease(of: "big").utf8)]))
    #expect(
      try await sourceOperator.remove("big", keepingKeys: false, by: "ada", reason: "typo") == 0)
    let records = RecordReader(target)
    #expect(try await records.sources().isEmpty)
  }
}
