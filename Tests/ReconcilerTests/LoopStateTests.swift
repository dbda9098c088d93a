import RecordModel
import Testing

@testable import Reconciler

/// The loop's decisions, without a source, a store or a clock.
struct LoopStateTests {
  private static let interval = Duration.seconds(60)
  private static let leasePause = Duration.seconds(1)
  private static let commit = CommitID(String(repeating: "a", count: 40))!

  private struct Nobody: Error {}

  /// A state with the time of its last event.
  private struct Driven {
    var state: LoopState
    var now = Duration.zero
    var outcomes: [ReconcileLoop.Outcome] = []

    init(isElected: Bool = false) {
      state = LoopState(interval: interval, pause: isElected ? leasePause : nil)
    }

    mutating func step(_ event: LoopState.Event) -> LoopState.Action {
      let step = state.step(event, at: .init(now: now))
      outcomes = step.outcomes
      return step.action
    }

    /// Ends a wait by its time, and returns the next action.
    mutating func passTime(_ action: LoopState.Action) throws -> LoopState.Action {
      guard case .wait(let end) = action else { throw Nobody() }
      now = end
      return step(.woke([], keysHaveChanged: false))
    }

    /// Starts the loop and lets this reconciler win the election.
    mutating func win() {
      _ = step(.started)
      _ = step(.fetched(.zero, failure: nil))
      _ = step(.elected(.works(canResign: true, nil), tip: commit))
    }
  }

  private static func report() -> ReconcileReport {
    var report = ReconcileReport(source: "acme", tip: commit, prefix: .root)
    report.lookedForDrift = true
    return report
  }

  @Test func aTurnFetchesRunsAndWaitsForTheInterval() throws {
    var loop = Driven()
    guard case .fetch(after: .zero) = loop.step(.started) else { throw Nobody() }
    guard case .run(let first) = loop.step(.fetched(.seconds(1), failure: nil)) else {
      throw Nobody()
    }
    #expect(first.looksForDrift, "a loop that starts knows nothing of the keys")
    let rest = loop.step(.ran(LoopStateTests.report()))
    guard case .finished(let report) = loop.outcomes[0] else { throw Nobody() }
    #expect(report.timings.fetch == .seconds(1))
    guard case .wait(until: LoopStateTests.interval) = rest else { throw Nobody() }
    guard case .fetch = try loop.passTime(rest) else { throw Nobody() }
    guard case .run(let second) = loop.step(.fetched(.zero, failure: Nobody())) else {
      throw Nobody()
    }
    #expect(second.staleness != nil && !second.looksForDrift)
  }

  @Test func pausesGrowWithEachFailure() throws {
    var loop = Driven()
    _ = loop.step(.started)
    var pauses: [Duration] = []
    for _ in 0..<8 {
      _ = loop.step(.fetched(.zero, failure: nil))
      let rest = loop.step(.failed(Nobody(), tip: nil))
      guard case .failed(_, let pause) = loop.outcomes[0] else { throw Nobody() }
      pauses.append(pause)
      _ = try loop.passTime(rest)
    }
    #expect(pauses == [1, 2, 4, 8, 16, 32, 60, 60].map { .seconds($0) })
  }

  /// A branch that lacks the store's commit may only be fetched too early.
  @Test func aMissingCommitIsLookedForOnceMore() throws {
    let error = ReconcileError.rewritten(head: LoopStateTests.commit, tip: LoopStateTests.commit)
    var loop = Driven()
    _ = loop.step(.started)
    _ = loop.step(.fetched(.zero, failure: nil))
    guard case .fetch = loop.step(.failed(error, tip: nil)) else { throw Nobody() }
    #expect(loop.outcomes.isEmpty)
    guard case .run(let run) = loop.step(.fetched(.zero, failure: nil)) else { throw Nobody() }
    #expect(run.confirmedHead == LoopStateTests.commit)
    guard case .wait = loop.step(.failed(error, tip: nil)) else { throw Nobody() }
    guard case .stalled = loop.outcomes[0] else { throw Nobody() }
  }

  /// Advice to accept a rewrite would discard a commit that was pushed after the last fetch.
  @Test(arguments: [
    ReconcileError.rewritten(head: commit, tip: commit), .ahead(head: commit, tip: commit),
    .lostHead(commit),
  ])
  func aMissingCommitIsNotExplainedWithoutAFetch(error: ReconcileError) throws {
    var loop = Driven()
    _ = loop.step(.started)
    for _ in 0..<2 {
      _ = loop.step(.fetched(.zero, failure: Nobody()))
      _ = loop.step(.failed(error, tip: nil))
    }
    guard case .failed(let reported, _) = loop.outcomes[0] else { throw Nobody() }
    #expect("\(reported)".hasSuffix("waits for a fetch: \(Nobody())"))
    #expect(!"\(reported)".contains("--accept"))
  }

  @Test func changedKeysAreComparedAfterAPause() throws {
    var loop = Driven()
    _ = loop.step(.started)
    _ = loop.step(.fetched(.zero, failure: nil))
    _ = loop.step(.ran(LoopStateTests.report()))
    guard
      case .wait(until: LoopStateTests.interval) = loop.step(.woke([.keys], keysHaveChanged: false))
    else { throw Nobody() }
    let pause = loop.step(.woke([.keys], keysHaveChanged: true))
    guard case .wait(until: .milliseconds(400)) = pause else { throw Nobody() }
    guard case .wait(until: .milliseconds(400)) = loop.step(.woke([.keys], keysHaveChanged: true))
    else { throw Nobody() }
    guard case .run = try loop.passTime(pause) else { throw Nobody() }
  }

  @Test func aTakeoverFetchesWhatTheOtherMayHaveApplied() throws {
    var loop = Driven(isElected: true)
    _ = loop.step(.started)
    guard case .elect(isFresh: true) = loop.step(.fetched(.zero, failure: nil)) else {
      throw Nobody()
    }
    let rest = loop.step(.elected(.rests("other"), tip: nil))
    guard case .elect(isFresh: false) = try loop.passTime(rest) else { throw Nobody() }
    guard case .fetch = loop.step(.elected(.works(canResign: true, nil), tip: nil)) else {
      throw Nobody()
    }
    guard case .alone = loop.outcomes[0] else { throw Nobody() }
    guard case .run = loop.step(.fetched(.zero, failure: nil)) else { throw Nobody() }
  }

  @Test func aRestingReconcilerPassesOneRingASecondOn() throws {
    var loop = Driven(isElected: true)
    _ = loop.step(.started)
    _ = loop.step(.fetched(.zero, failure: nil))
    _ = loop.step(.elected(.rests("other"), tip: nil))
    var passed = 0
    for _ in 0..<30 {
      // A push every 100 ms.
      loop.now += .milliseconds(100)
      _ = loop.step(.woke([.source], keysHaveChanged: false))
      _ = loop.step(.fetched(.zero, failure: nil))
      guard case .passOn = loop.step(.elected(.rests("other"), tip: nil)) else { continue }
      passed += 1
      _ = loop.step(.passedOn)
    }
    #expect(passed == 3)
  }

  /// A reconciler whose turns fail lets another one try, and does not take the lease back at once.
  @Test func failuresEndInAResignation() throws {
    var loop = Driven(isElected: true)
    loop.win()
    var action = loop.step(.failed(Nobody(), tip: nil))
    while true {
      if case .resign = action { break }
      #expect(loop.now < LoopStateTests.leasePause * 4)
      _ = try loop.passTime(action)
      _ = loop.step(.fetched(.zero, failure: nil))
      _ = loop.step(.elected(.works(canResign: true, nil), tip: nil))
      action = loop.step(.failed(Nobody(), tip: nil))
    }
    #expect(loop.now == LoopStateTests.leasePause * 3)
    let rest = loop.step(.resigned)
    guard case .resting(nil) = loop.outcomes[0] else { throw Nobody() }
    // The first question after the release comes too early.
    guard case .wait = try loop.passTime(rest) else { throw Nobody() }
  }

  @Test func aSilentStoreEndsTheTrustInAnotherReconciler() throws {
    var loop = Driven(isElected: true)
    _ = loop.step(.started)
    var isAlone = false
    while !isAlone, loop.now < LoopStateTests.interval {
      _ = loop.step(.fetched(.zero, failure: nil))
      let rest = loop.step(.failed(Nobody(), tip: nil))
      if case .alone = loop.outcomes[0] { isAlone = true }
      _ = try loop.passTime(rest)
    }
    #expect(isAlone)
  }
}
