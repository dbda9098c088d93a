import Synchronization
import Testing

@testable import Store

@Suite(.timeLimit(.minutes(5))) struct WatchShortcutTests {
  /// A sending thread whose turns the test runs by hand.
  private final class Sender: Sendable {
    let work: Mutex<[WatchShortcut.Work]> = Mutex([])
    let sent: Mutex<[Int64]> = Mutex([])
    let isRunning: Atomic<Bool> = Atomic(true)
    let accepts: Atomic<Bool> = Atomic(true)

    func shortcut(whileSending action: @escaping @Sendable () -> Void) -> WatchShortcut {
      WatchShortcut { [self] job in
        guard isRunning.load(ordering: .relaxed) else { return false }
        work.withLock { $0.append(job) }
        return true
      } send: { [self] _, history, _ in
        guard accepts.load(ordering: .relaxed) else { return false }
        sent.withLock { $0.append(history.through.rawValue) }
        action()
        return true
      }
    }

    func runTurn() {
      for job in work.withLock({ exchange(&$0, with: []) }) { job() }
    }
  }

  private let sender: Sender = Sender()
  private let store: AppliedStore
  private let stream: WatchStream

  init() throws {
    store = try AppliedStore()
    stream = store.hub.openStream()
    _ = stream.add(WatchRequest(.single("k")), id: nil)
    _ = try stream.poll()
  }

  /// Returns a task that is suspended in `next`. Its result has the revisions that `next` returned.
  private func suspend(whileSending action: @escaping @Sendable () -> Void = {}) -> Task<
    [Int64]?, any Error
  > {
    Task.immediate { [stream, shortcut = sender.shortcut(whileSending: action)] in
      try await stream.next(shortcut: shortcut)?.compactMap { delivery in
        guard case .events(_, let history, _) = delivery else { return nil }
        return history.through.rawValue
      }
    }
  }

  @Test func loneChangesAreSentOnceWhileTheTaskStaysSuspended() async throws {
    let task: Task<[Int64]?, any Error> = suspend()
    for _ in 0..<3 {
      try store.put("k", "v")
      sender.runTurn()
    }
    #expect(sender.sent.withLock { $0 } == [2, 3, 4])
    #expect(stream.waiting == 0 && stream.waitingBytes == 0)
    task.cancel()
    #expect(try await task.value == nil)
  }

  @Test func changesThatPileUpGoToTheTaskInOrder() async throws {
    let task: Task<[Int64]?, any Error> = suspend()
    try store.put("k", "v")
    try store.put("k", "v")
    #expect(sender.work.withLock { $0.count } == 1)
    sender.runTurn()
    #expect(try await task.value == [2, 3])
    #expect(sender.sent.withLock { $0.isEmpty })
  }

  @Test func aChangeThatTheShortcutDeclinesGoesToTheTask() async throws {
    sender.accepts.store(false, ordering: .relaxed)
    let task: Task<[Int64]?, any Error> = suspend()
    try store.put("k", "v")
    sender.runTurn()
    #expect(try await task.value == [2])
  }

  @Test func aChangeGoesToTheTaskOnceTheSendingThreadHasStopped() async throws {
    sender.isRunning.store(false, ordering: .relaxed)
    let task: Task<[Int64]?, any Error> = suspend()
    try store.put("k", "v")
    #expect(try await task.value == [2])
  }

  @Test func aChangeDuringTheSendIsNeitherLostNorRepeated() async throws {
    let event: KeyEvent = KeyEvent(
      .put(
        KeyValue(
          key: "k", value: [], createRevision: Revision(2), modRevision: Revision(3), version: 2,
          lease: 0)), previous: nil)
    let task: Task<[Int64]?, any Error> = suspend { [hub = store.hub] in
      hub.publish(batches: [EventBatch(revision: Revision(3), events: [event])])
    }
    try store.put("k", "v")
    sender.runTurn()
    #expect(sender.sent.withLock { $0 } == [2])
    #expect(try await task.value == [3])
  }

  @Test func aFailedWriteMayCloseTheStream() async throws {
    let task: Task<[Int64]?, any Error> = suspend { [stream] in stream.close() }
    try store.put("k", "v")
    sender.runTurn()
    #expect(try await task.value == nil)
  }

  @Test func aStreamThatClosedMeanwhileSendsNothing() async throws {
    let task: Task<[Int64]?, any Error> = suspend()
    try store.put("k", "v")
    stream.close()
    sender.runTurn()
    #expect(try await task.value == nil)
    #expect(sender.sent.withLock { $0.isEmpty })
  }
}
