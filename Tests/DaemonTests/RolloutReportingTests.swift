import GitSource
import Logging
import RecordModel
import Records
import Synchronization
import Testing

@testable import Daemon
@testable import Reconciler

/// Tests of the events, commit statuses and metrics of rollouts.
struct RolloutReportingTests {
  private final class Sink: Sendable {
    let events: Mutex<[SourceEvent]> = Mutex([])
  }

  private let sink: Sink = Sink()
  private let figures: SourceFigures = SourceFigures("acme") { 0 }
  private let journal: EventJournal

  init() {
    journal = EventJournal { [sink, figures] event in
      sink.events.withLock { $0.append(event) }
      figures.note(event)
    }
  }

  private func id(_ digit: Int) -> CommitID { CommitID(String(repeating: "\(digit)", count: 40))! }

  private func record(
    _ phase: RolloutRecord.Phase, step: Int = 1, selected: Int = 0, queue: [Int] = []
  ) -> RolloutRecord {
    func entry(_ digit: Int) -> RolloutRecord.Commit {
      RolloutRecord.Commit(commit: id(digit), subject: "Change", author: "Ada", folders: ["/api/"])
    }
    let stage: RolloutSettings.Step = RolloutSettings.Step(percent: 1, bakeSeconds: 60)
    var record: RolloutRecord = RolloutRecord(
      attempt: 1, base: id(1), prefix: "/", commits: [entry(2)],
      settings: RolloutSettings(folders: ["/api/"], steps: [stage, stage]), startedAt: "")
    record.phase = phase
    record.step = step
    record.queue = queue.map(entry)
    record.prefixes = [RolloutRecord.Prefix(prefix: "/api/", commit: id(2))]
    record.prefixes[0].instances = selected == 0 ? 0 : 10
    record.prefixes[0].selected = selected
    if phase == .stalled || phase == .failed { record.reason = "why" }
    if phase == .failed { record.failure = .init(commit: id(2), signal: .crashed) }
    return record
  }

  /// Passes on a version of the record, as the watcher does.
  private func watch(_ record: RolloutRecord?) throws {
    var rollouts: SourceRollouts = SourceRollouts(of: "acme")
    rollouts.update(key: Array(rollouts.keyPrefix.utf8), value: try record.map(ReservedKeys.encode))
    figures.note(rollouts)
    journal.note(rollout: rollouts.current)
  }

  private func run(head: Int = 1, with rollout: RolloutRecord? = nil) {
    var report: ReconcileReport = ReconcileReport(
      source: "acme", head: id(head), tip: id(rollout == nil ? head : 2),
      prefix: ConfigPath(escaped: "/"))
    report.rollout = rollout
    figures.note(.finished(report))
    journal.note(.finished(report))
  }

  private func take() -> [SourceEvent] {
    sink.events.withLock { events in
      defer { events = [] }
      return events
    }
  }

  /// Returns each new event as its name, or `-` if webhooks don't get it, and its commit status.
  private func news() -> [String] {
    take().map { event in
      let status: String? = event.status(context: "c").map {
        "\($0.commit.text.prefix(1)) \($0.status.state): \($0.status.description)"
      }
      return "\(event.isStatusOnly ? "-" : event.kind.rawValue) \(status ?? "none")"
    }
  }

  private func metrics() throws -> [Substring] {
    ReconcilerMetrics([figures], try Feedback([], logger: Logger(label: "t"))).wholeText
      .split(separator: "\n")
  }

  @Test func eachTransitionIsReportedOnceAndNoneAsASuccess() throws {
    run()
    _ = take()
    for version in [
      record(.baking), record(.baking, selected: 1), record(.baking, selected: 2, queue: [3]),
      record(.stalled, selected: 2, queue: [3]), record(.baking, step: 2, selected: 5, queue: [3]),
      record(.approval, step: 2, selected: 5, queue: [3]), record(.failed, step: 2),
    ] {
      try watch(version)
      try watch(version)
    }
    #expect(
      news() == [
        "staged 2 pending: step 1 of 2", "- 2 pending: step 1 of 2: 1 of 10 instances",
        "- 3 pending: queued behind the rollout of an earlier commit",
        "stalled 2 pending: stalled at step 1 of 2: 2 of 10 instances: why",
        "advanced 2 pending: step 2 of 2: 5 of 10 instances",
        "approval 2 pending: awaiting approval at step 2 of 2: 5 of 10 instances",
        "aborted 2 failure: rollout failed at step 2 of 2: why",
      ])
  }

  @Test func aLateVersionDoesNotUndoACommitsResult() throws {
    run()
    try watch(record(.baking))
    let person: CommitFacts.Person = CommitFacts.Person(
      name: "Ada", email: "", secondsSince1970: 0, offsetMinutes: 0)
    journal.note(
      CommitFacts(
        commit: id(2), parents: [], tree: "", author: person, committer: person, subject: ""),
      .refused([]))
    _ = take()
    try watch(record(.baking, step: 2))
    try watch(nil)
    #expect(news() == [])
  }

  @Test func theSourceIsInSyncOnlyAfterTheRollout() throws {
    run(with: record(.baking))
    #expect(take().map { $0.rollout != nil } == [true])
    try watch(record(.baking))
    run(with: record(.baking))
    #expect(take().map(\.kind) == [.staged], "a staged commit is not superseded")
    try watch(record(.passed))
    run(head: 2)
    run(head: 2)
    #expect(take().map { $0.kind == .running && $0.rollout == nil } == [true])
  }

  @Test func aStandbyReportsNothingUntilItTakesOver() throws {
    run()
    journal.note(.resting("other"))
    figures.note(.resting("other"))
    _ = take()
    try watch(record(.stalled))
    #expect(news() == [])
    #expect(try metrics().contains(#"configsync_rollout_phase{source="acme",phase="stalled"} 0"#))
    run(with: record(.stalled))
    #expect(take().map(\.kind) == [.stalled, .running])
  }

  @Test func aBakeIsNoProblemInTheMetricsButAFailureIs() throws {
    run()
    try watch(record(.baking, step: 2, selected: 5))
    let baking: [Substring] = try metrics()
    #expect(baking.contains(#"configsync_rollout_step{source="acme"} 2"#))
    #expect(baking.contains(#"configsync_source_state{source="acme",state="running"} 1"#))
    #expect(!baking.contains { $0.hasPrefix("configsync_health_problems") && !$0.hasSuffix(" 0") })
    try watch(record(.failed))
    try watch(record(.failed))
    let failed: [Substring] = try metrics()
    #expect(failed.contains(#"configsync_health_problems{source="acme",cause="rollout_failed"} 1"#))
    #expect(failed.contains(#"configsync_rollouts_total{source="acme",result="failed"} 1"#))
  }
}
