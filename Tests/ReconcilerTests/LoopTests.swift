import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// A clock that stands still.
private struct StoppedClock: Clock {
  typealias Instant = ContinuousClock.Instant
  private let start = ContinuousClock.now
  var now: Instant { start }
  var minimumResolution: Duration { .zero }

  /// Ends a sleep of less than half a second at once. A longer one lasts until it is cancelled.
  func sleep(until deadline: Instant, tolerance: Duration?) async throws {
    guard deadline - start >= .milliseconds(500) else { return }
    try await forever()
  }
}

extension ReconcileLoop.Outcome {
  /// The report, if the outcome is that of a finished run.
  fileprivate var report: ReconcileReport? {
    if case .finished(let report) = self { report } else { nil }
  }
}

struct LoopTests {
  private final class Feed: Sendable {
    let outcomes: AsyncStream<ReconcileLoop.Outcome>
    let tell: @Sendable (ReconcileLoop.Outcome) -> Void
    init() {
      let (stream, continuation) = AsyncStream.makeStream(of: ReconcileLoop.Outcome.self)
      outcomes = stream
      tell = { continuation.yield($0) }
    }
  }

  /// The clock stands still, so only rings and changes of keys wake the loop.
  @Test func aRingAndAChangeOfKeysWakeTheLoop() async throws {
    let source = SharedSource()
    let target = ModelTarget()
    let (feed, doorbell) = (Feed(), Doorbell())
    source.change { _ = $0.commit(["a.yaml": "x: 1\n"]) }
    let loop = ReconcileLoop(
      SourceReconciler(source: source, target: target, clock: fixedClock()),
      options: ReconcileOptions(), interval: .seconds(3600), doorbell: doorbell)
    await withTaskGroup(of: Void.self) { group in
      group.addTask {
        await loop.run(on: StoppedClock(), finished: { _, _ in }, ended: feed.tell)
      }
      var outcomes = feed.outcomes.makeAsyncIterator()
      // The loop reports a fetch before it runs.
      while let outcome = await outcomes.next(), outcome.report == nil {}
      #expect(target.content == ["/a/x": "1"])
      source.change { _ = $0.commit(["a.yaml": "x: 2\n"]) }
      doorbell.ring(.source)
      repeat { _ = await outcomes.next() } while target.content != ["/a/x": "2"]
      // Without a watch, the change would have no effect until the next comparison of all keys.
      while !target.state.withLock({ $0.watchers.contains { $0.prefix == Array("/".utf8) } }) {
        await Task.yield()
      }
      target.put("/a/x", "9")
      repeat { _ = await outcomes.next() } while target.content != ["/a/x": "2"]
      // The loop reports that the source can't be read, and still restores keys of the fetched
      // commits.
      source.isAway.withLock { $0 = true }
      doorbell.ring(.source)
      var isStale = false
      while let outcome = await outcomes.next(), outcome.report?.staleness == nil {
        if case .stale = outcome { isStale = true }
      }
      #expect(isStale)
      target.put("/a/x", "8")
      repeat { _ = await outcomes.next() } while target.content != ["/a/x": "2"]
      group.cancelAll()
    }
    let key = Array(ReservedKeys.state(of: "default").utf8)
    let record: StateRecord = try ReservedKeys.decode(
      from: try #require(try target.item(key)).value)
    #expect(record.kind == .stale && record.message.contains("nobody answers"))
  }

  private final class ScriptedLease: SourceLease {
    let other = Mutex<String?>("another")
    let asked = Mutex<[String]>([])
    let pause = Duration.seconds(1)
    let isOfAllSources = false
    func release(_ source: String) {}
    func otherHolder(of source: String) -> String? { holder(of: source) }
    func holder(of source: String) -> String? {
      asked.withLock { $0.append(source) }
      return other.withLock { $0 }
    }
  }

  private func loop(
    _ source: SharedSource, _ target: ModelTarget, _ doorbell: Doorbell, _ lease: ScriptedLease
  ) -> ReconcileLoop {
    ReconcileLoop(
      SourceReconciler(source: source, target: target, clock: fixedClock()),
      options: ReconcileOptions(name: "acme"), interval: .seconds(3600), doorbell: doorbell,
      lease: lease)
  }

  @Test func oneThatRestsTakesOver() async throws {
    let source = SharedSource()
    let target = ModelTarget()
    let (feed, doorbell, lease) = (Feed(), Doorbell(), ScriptedLease())
    source.change { _ = $0.commit(["a.yaml": "x: 1\n"]) }
    let loop = loop(source, target, doorbell, lease)
    await withTaskGroup(of: Void.self) { group in
      group.addTask {
        await loop.run(on: StoppedClock(), finished: { _, _ in }, ended: feed.tell)
      }
      var outcomes = feed.outcomes.makeAsyncIterator()
      for _ in 0..<2 {
        var isResting = false
        while !isResting {
          if case .resting("another") = await outcomes.next() { isResting = true }
        }
        #expect(target.content.isEmpty)
        doorbell.ring(.source)
      }
      // When the loop takes over, it applies the commits that came while it rested.
      source.change { _ = $0.commit(["a.yaml": "x: 2\n"]) }
      lease.other.withLock { $0 = nil }
      doorbell.ring(.source)
      repeat { _ = await outcomes.next() } while target.content != ["/a/x": "2"]
      group.cancelAll()
    }
    #expect(lease.asked.withLock { Set($0) } == ["acme"])
  }

  /// A reconciler that takes over reports why it can't go on, although another one was active
  /// before.
  @Test func aTakeoverThatCanNotGoOnIsTold() async throws {
    let (source, other) = (SharedSource(), SharedSource())
    let target = ModelTarget()
    source.change { _ = $0.commit(["a.yaml": "x: 1\n"]) }
    other.change {
      $0.salt = "1"
      _ = $0.commit(["a.yaml": "x: 2\n"])
    }
    _ = try await SourceReconciler(source: other, target: target, clock: fixedClock())
      .run(ReconcileOptions(name: "acme"))
    let (feed, doorbell, lease) = (Feed(), Doorbell(), ScriptedLease())
    let told = Mutex<[SourceEvent.Kind]>([])
    let journal = EventJournal { event in told.withLock { $0.append(event.kind) } }
    let loop = loop(source, target, doorbell, lease)
    await withTaskGroup(of: Void.self) { group in
      group.addTask {
        await loop.run(on: StoppedClock(), finished: { _, _ in }) { outcome in
          journal.note(outcome)
          feed.tell(outcome)
        }
      }
      var outcomes = feed.outcomes.makeAsyncIterator()
      var isStalled = false
      while !isStalled {
        switch await outcomes.next() {
        case .resting:
          lease.other.withLock { $0 = nil }
          doorbell.ring(.source)
        case .stalled: isStalled = true
        default: break
        }
      }
      group.cancelAll()
    }
    #expect(told.withLock { $0 } == [.stopped])
  }

  /// If the source lacks the commit that the store holds, the loop fetches it again before it
  /// reports a rewritten branch.
  @Test func newsComeBeforeTheVerdict() async throws {
    let (source, ahead) = (SharedSource(), SharedSource())
    let target = ModelTarget()
    for one in [source, ahead] { one.change { _ = $0.commit(["a.yaml": "x: 1\n"]) } }
    ahead.change { _ = $0.commit(["a.yaml": "x: 2\n"]) }
    _ = try await SourceReconciler(source: ahead, target: target, clock: fixedClock())
      .run(ReconcileOptions())
    // The second fetch brings the commit that the store already holds.
    let looks = Mutex(0)
    source.onRefresh.withLock {
      $0 = {
        let isSecond = looks.withLock { looks in
          looks += 1
          return looks == 2
        }
        if isSecond { source.change { _ = $0.commit(["a.yaml": "x: 2\n"]) } }
      }
    }
    let feed = Feed()
    let loop = ReconcileLoop(
      SourceReconciler(source: source, target: target, clock: fixedClock()),
      options: ReconcileOptions(), interval: .seconds(3600))
    await withTaskGroup(of: Void.self) { group in
      group.addTask {
        await loop.run(on: StoppedClock(), finished: { _, _ in }, ended: feed.tell)
      }
      var outcomes = feed.outcomes.makeAsyncIterator()
      var isFinished = false
      while !isFinished {
        switch await outcomes.next() {
        case .finished(let report):
          isFinished = true
          #expect(report.head == report.tip)
        case .fetched: break
        case let other: Issue.record("\(String(describing: other))")
        }
      }
      group.cancelAll()
    }
    #expect(looks.withLock { $0 } == 2)
    let state = Array(ReservedKeys.state(of: "default").utf8)
    #expect(try target.item(state) == nil, "nothing was recorded as stopped")
  }

  @Test func manyRingsAreOne() async {
    let doorbell = Doorbell()
    for _ in 0..<100 { doorbell.ring(.source) }
    doorbell.ring(.keys)
    #expect(await doorbell.wait(atMost: .seconds(3600), on: StoppedClock()) == [.source, .keys])
    let waiting = Task { await doorbell.wait(atMost: .seconds(3600), on: StoppedClock()) }
    waiting.cancel()
    #expect(await waiting.value.isEmpty)
  }

  @Test func ownChangesAreNoDrift() {
    let changes = ForeignChanges(limit: 3)
    changes.add(5)
    changes.forget(own: [5, 6])
    changes.add(6)
    #expect(changes.seen.isEmpty)
    changes.add(7)
    #expect(changes.seen == [7])
    changes.add(8)
    changes.forget([7])
    #expect(changes.seen == [8], "what came while it was looked stays")
    changes.startOver()
    changes.add(6)
    #expect(changes.seen.contains(6), "a cluster that was restored counts anew")
    for revision in Int64(20)..<30 { changes.add(revision) }
    changes.forget(own: Array(20..<29))
    #expect(!changes.seen.isEmpty, "one of so many may be somebody else's")
    #expect(changes.seen.count <= 3)
  }
}
