import RecordModel
import Records
import Testing

/// The effect of a service's instances on the verdict on live commits. Each of three commits changes the service's key.
struct SourceVerdictTests {
  /// The end of an instance's life so far. The numbers are commits.
  enum Event: Sendable {
    case accepts(Int)
    case rejects(Int, after: Int?)
    case crashes(Int)
  }

  struct Situation: Sendable {
    /// The events of instances whose records have expired, in order.
    var stopped: [Event] = []
    var running: [Event] = []
    /// A letter for each commit: harmful, live, not yet or unknown.
    let verdicts: String
  }

  private static let key: ConfigPath = .init(key: "/app/pool")
  private let store: MemoryRecords = .init()

  @Test(arguments: [
    Situation(verdicts: "lll"),
    Situation(running: [.rejects(3, after: 2)], verdicts: "llh"),
    Situation(running: [.rejects(3, after: 2), .accepts(3)], verdicts: "llh"),
    Situation(running: [.rejects(3, after: 1)], verdicts: "lhh"),
    // An instance that was failing before says nothing against a commit that another one runs.
    Situation(running: [.rejects(3, after: 1), .accepts(3)], verdicts: "lhl"),
    Situation(stopped: [.rejects(2, after: 1)], verdicts: "lhl"),
    Situation(stopped: [.crashes(2)], verdicts: "lhl"),
    Situation(stopped: [.crashes(2), .crashes(3)], verdicts: "lhh"),
    Situation(stopped: [.rejects(2, after: 1), .rejects(3, after: nil)], verdicts: "lhh"),
    Situation(stopped: [.rejects(2, after: 1), .accepts(3)], verdicts: "lll"),
    Situation(stopped: [.crashes(3)], running: [.accepts(3)], verdicts: "lll"),
  ])
  func aFailureCountsUntilTheProgramAcceptsKeys(situation: Situation) async throws {
    let revisions = try applyCommits()
    var entries: [String: Roster.Item] = [:]
    for event in situation.stopped {
      let (record, farewell) = record(of: event, at: revisions)
      let revision = (record.rejected ?? record.accepted)?.revision ?? 0
      // Only the entries without a lease remain.
      for change in RosterChange.all(for: record, after: farewell, since: (0, nil), now: 0) {
        guard let entry = change.entry, case .none = entry.lease else {
          entries[change.key] = nil
          continue
        }
        entries[change.key] = (
          Array(change.key.utf8), try ReservedKeys.encode(entry),
          entries[change.key]?.createRevision ?? revision, revision
        )
      }
    }
    let running = situation.running.map { record(of: $0, at: revisions).record }
    let reports = InstanceReports(
      consumers: running, rosters: Roster.all(in: entries.values, consumers: running)
    ) { _ in true }
    #expect(try await letters(given: reports) == situation.verdicts)
  }

  @Test func aLaterChangeOfAnotherKeyHasNotRun() async throws {
    let revisions =
      try [0]
      + ["/app/pool", "/app/size", "/app/pool"].enumerated().map { index, key in
        try store.apply(index + 1, changing: ChangedKeys([.init(Array(key.utf8), .changed)]))
      }
    let running = [record(of: .rejects(3, after: 1), at: revisions).record]
    let reports = InstanceReports(consumers: running, rosters: []) { _ in true }
    #expect(try await letters(given: reports) == "lhn")
  }

  @Test func hiddenInstancesLeaveTheVerdictUnknown() async throws {
    _ = try applyCommits()
    #expect(
      try await letters(given: InstanceReports(consumers: [], rosters: []) { _ in false }) == "uuu")
  }

  @Test func aTimeoutOrARetryIsNoHarm() {
    var rejection = RejectionRecord(by: RejectionRecord.monitor, reason: "crashed", time: "")
    #expect(
      SourceVerdict(.refused, rejection: rejection) == .harmful("failed its rollout (crashed)"))
    rejection.signal = .inconclusive
    #expect(SourceVerdict(.refused, rejection: rejection) == .notYet("was refused"))
    rejection.signal = .crashed
    rejection.retriedFrom = id(1)
    #expect(SourceVerdict(.refused, rejection: rejection) == .notYet("was refused"))
  }

  /// Returns the revision of each commit, by its number.
  private func applyCommits() throws -> [Int64] {
    let keys = ChangedKeys([.init(Array(Self.key.text.utf8), .changed)])
    return try [0] + (1...3).map { try store.apply($0, changing: keys) }
  }

  private func record(of event: Event, at revisions: [Int64]) -> (
    record: ConsumerRecord, farewell: ReportTable.Farewell?
  ) {
    func position(_ commit: Int) -> ConsumerRecord.Position {
      .init(revision: revisions[commit], keys: 1, since: "")
    }
    var record = ConsumerRecord(instance: "\(event)", prefix: "/app/")
    switch event {
    case .accepts(let commit):
      record.accepted = position(commit)
      return (record, nil)
    case .rejects(let commit, let earlier):
      record.rejected = position(commit)
      record.accepted = earlier.map(position)
      return (record, .exit)
    case .crashes(let commit):
      record.accepted = position(commit)
      return (record, .crash)
    }
  }

  private func letters(given reports: InstanceReports) async throws -> String {
    let status = try #require(await store.reader.status(of: "app"))
    var letters = ""
    for number in 1...3 {
      let verdict = try await store.reader.verdict(
        on: id(number), about: [Self.key], in: status, isAncestor: true, given: reports, now: 0)
      letters += "\(verdict)".prefix(1)
    }
    return letters
  }
}
