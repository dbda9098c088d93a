import RecordModel
import Records
import Testing

@testable import Reconciler

struct SyncResponderTests {
  private struct Unreachable: Error, CustomStringConvertible {
    let description: String = "no route to the host"
  }

  private let key: String = ReservedKeys.ring(of: "default")
  private let target: ModelTarget = ModelTarget()
  private let reconciler: SourceReconciler
  private let responder: SyncResponder

  init() {
    var source: ScriptedSource = ScriptedSource()
    _ = source.commit(["a.yaml": "x: 1\n"])
    reconciler = SourceReconciler(source: source, target: target, clock: fixedClock())
    responder = SyncResponder(reconciler)
  }

  /// Writes a request as an older standby reconciler does, and lets the responder read it.
  private func request() async throws {
    target.put(key, "2026-01-01T00:00:00Z")
    #expect(try await responder.readRequest(of: "default"))
  }

  private func beginFetch() async {
    await responder.observe(LoopState.Step(action: .fetch(after: .zero)))
  }

  private func endTurn(after outcomes: [ReconcileLoop.Outcome] = []) async throws {
    let report: ReconcileReport = try await reconciler.run(ReconcileOptions())
    await responder.observe(
      LoopState.Step(outcomes: outcomes + [.finished(report)], action: .wait(until: .zero)))
  }

  private func result() throws -> SyncRecord.Result? {
    SyncRecord(stored: try #require(try target.item(Array(key.utf8))).value).result
  }

  @Test func aResultIsNotTakenForAnotherRequest() async throws {
    try await request()
    await beginFetch()
    try await endTurn()
    #expect(try result()?.outcome == .synced && result()?.applied == 1)
    #expect(try await !responder.readRequest(of: "default"))
  }

  @Test func aFetchThatBeganEarlierDoesNotServeARequest() async throws {
    await beginFetch()
    try await request()
    try await endTurn()
    #expect(try result() == nil)
  }

  @Test func aRequestThatArrivesDuringASyncStaysPending() async throws {
    try await request()
    await beginFetch()
    try await request()
    try await endTurn()
    #expect(try result() == nil)
    await beginFetch()
    try await endTurn()
    #expect(try result()?.outcome == .synced)
  }

  @Test func aFailedFetchIsNeverReportedAsInSync() async throws {
    try await request()
    await beginFetch()
    try await endTurn(after: [.stale(Unreachable())])
    #expect(try result()?.summary == "Sync failed: no route to the host")
  }

  @Test func aStandbyLeavesTheRequestToTheActiveReconciler() async throws {
    try await request()
    await beginFetch()
    try await endTurn(after: [.resting("another")])
    #expect(try result() == nil)
  }
}
