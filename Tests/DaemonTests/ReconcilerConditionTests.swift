import Foundation
import HostSystem
import Identity
import Logging
import RecordModel
import Synchronization
import Testing

@testable import Daemon
@testable import Reconciler

struct ReconcilerConditionTests {
  private static let failure: ReconcileLoop.Outcome = .failed(
    StoreFailure.unavailable("no store"), retryAfter: .zero)
  private static let success: ReconcileLoop.Outcome = .finished(
    ReconcileReport(
      source: "acme", head: nil, tip: CommitID(String(repeating: "a", count: 40))!,
      prefix: ConfigPath(escaped: "/")))

  private func metrics(_ figures: SourceFigures) throws -> [String] {
    ReconcilerMetrics([figures], try Feedback([], logger: Logger(label: "t"))).wholeText
      .split(separator: "\n").filter { $0.contains(/(state|cause)=".*"} 1$/) }
      .map { String($0.split(separator: "\"")[3]) }
  }

  @Test func aReconcilerWritesNothingUnderANameThatOnlyACommitGave() {
    var condition: ReconcilerCondition = ReconcilerCondition(source: nil)
    condition.source = "acme"
    condition.note(.alone, now: 0)
    condition.note(.stalled(ReconcileError.unnamed("acme", others: ["shop"]), tip: nil), now: 0)
    #expect(condition.entitledSource == nil && !condition.isActive)
    let first: Bool = condition.activate(source: "acme", branch: "main")
    let second: Bool = condition.activate(source: "acme", branch: "main")
    #expect(first && !second && condition.entitledSource == "acme")
  }

  @Test func pollsAndRepeatedFailuresLeaveTheRecordUnchanged() {
    var condition: ReconcilerCondition = ReconcilerCondition(source: "acme")
    let healthy: PresenceRecord = condition.record(instance: "a")
    condition.note(.fetched(.zero), now: 60)
    condition.note(ReconcilerConditionTests.failure, now: 61)
    #expect(condition.record(instance: "a") == healthy, "one failed run may be a lost race")
    condition.note(.stale(StoreFailure.unavailable("first")), now: 70)
    let failing: PresenceRecord = condition.record(instance: "a")
    #expect(failing.failure?.lastPoll == "1970-01-01T00:01:00Z")
    condition.note(.stale(StoreFailure.unavailable("second")), now: 80)
    #expect(condition.record(instance: "a") == failing)
    condition.note(.fetched(.zero), now: 90)
    #expect(condition.record(instance: "a") == healthy)
  }

  @Test func theStateIsFailingForAsLongAsAttemptsFail() throws {
    let figures: SourceFigures = SourceFigures("acme") { 0 }
    figures.note(.resting("other"))
    for _ in 0..<PresenceLimits.failedRuns { figures.note(ReconcilerConditionTests.failure) }
    figures.note(.resting(nil))
    #expect(try metrics(figures) == ["reconciler_failing", "failing"])
    figures.note(ReconcilerConditionTests.success)
    #expect(try metrics(figures).isEmpty)
  }

  @Test func aStallShowsLongBeforeTheWatchdogActs() async throws {
    let uptime: Mutex<Duration> = Mutex(.zero)
    let watchdog: Watchdog = Watchdog { uptime.withLock { $0 } }
    let figures: SourceFigures = SourceFigures(
      "acme", configuredName: "acme", now: { 0 }, watchdog: watchdog)
    let shown: [[String]?] = await watchdog.monitoring {
      uptime.withLock { $0 = PresenceLimits.stall + .seconds(1) }
      let stalled: [String]? = try? metrics(figures)
      #expect(!watchdog.isStalled)
      Watchdog.noteProgress()
      return [stalled, try? metrics(figures)]
    }
    #expect(shown == [["reconciler_stalled", "failing"], []])
  }

  @Test(arguments: [
    ("https://git.example.com/a.git", true), ("git@example.com:a.git", true), ("/srv/a.git", true),
    ("https://ada:secret@example.com/a.git", false), ("https://token@example.com/a.git", false),
    ("file://ada:secret@host/a.git", false),
  ])
  func onlyALocationWithoutCredentialsIsPublished(url: String, isShown: Bool) {
    #expect(DaemonFile.Source(name: "a", url: url).location == (isShown ? url : nil))
  }

  @Test func membersAndClientsWarnOfACertificateAtTheSameTime() {
    #expect(ExpiryWarning.period == TimeInterval(CertificateExpiry.warningDays * 86_400))
  }
}
