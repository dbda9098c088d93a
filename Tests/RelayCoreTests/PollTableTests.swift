import RecordModel
import RelayCore
import Testing

struct PollTableTests {
  private struct Content: PollContent {
    struct Version: Identifiable { let id: String = "v1" }
    struct Problem: Error, CustomStringConvertible { let description: String = "" }

    let position = ConsumerRecord.Position(revision: 1, keys: 1, since: "")
    let live: Result<Version, Problem> = .success(Version())
    let staged: CanaryState.Prefix? = nil
    let candidate: Result<Version, Problem>? = nil
    let siblings: [CanaryState.Prefix] = []
    let hasSecrets: Bool = false

    func redacting(_ reason: String) -> String { reason }
  }

  private func request(
    _ number: UInt64, seen: String? = "v1", from instance: String = "job", user: String = "",
    parent: String? = nil, outcome: ConsumerRecord.Outcome? = nil
  ) -> PollTable.Request {
    var request = PollTable.Request(
      from: .init(user: user, subject: "/a/", instance: instance), number: number,
      profile: CanaryProfile(name: "job", draw: Draw(1), labels: [:], leaseSeconds: 30),
      verdict: .init(seen: seen, using: seen), process: nil, unusedProcess: Int64(number))
    request.traits.parent = parent
    request.traits.outcome = outcome
    return request
  }

  private func farewells(in reports: ReportTable) -> [ReportTable.Farewell] {
    reports.summary(by: RelayRecord(name: "zone", prefixes: ["/"], labels: [:])) { _ in .few }
      .departures?.map(\.farewell) ?? []
  }

  @Test(arguments: [nil, .unknown, .error] as [ConsumerRecord.Outcome?])
  func onlyAnErrorThatTheLibrarySawCountsAgainstTheLiveKeys(outcome: ConsumerRecord.Outcome?) {
    var table = PollTable(lifetime: .seconds(30), capacity: 10)
    var reports = ReportTable()
    table.leave(
      after: request(1, outcome: outcome), from: Content(), as: .crash, reports: &reports, at: .zero
    )
    #expect(farewells(in: reports) == [outcome == .error ? .crash : .exit])
  }

  @Test(arguments: ["a:1", "a:2"]) func aServersCleanExitClearsNoFailure(instance: String) {
    var table = PollTable(lifetime: .seconds(30), capacity: 10)
    var reports = ReportTable()
    table.leave(
      after: request(1, from: instance, parent: "a:1", outcome: .clean), from: Content(), as: .exit,
      reports: &reports, at: .zero)
    var feed = RosterFeed()
    let changes: RosterFeed.Changes = feed.changes(
      for: reports.summary(by: RelayRecord(name: "zone", prefixes: ["/"], labels: [:])) { _ in .few
      },
      now: (time: 0, revision: 1))
    #expect(changes.values.contains { $0?.state == .left })
    #expect(!changes.keys.contains { $0.contains("failed") })
  }

  @Test func processesWithOneNameNeverMerge() throws {
    var table = PollTable(lifetime: .seconds(30), capacity: 10)
    var reports = ReportTable()
    for number: UInt64 in [1, 2] {
      var poll: PollTable.Request = request(number, seen: nil, from: "pod:1")
      poll.traits.process = ProcessIdentity(id: Int64(number), isWorker: false)
      _ = try table.choose(from: Content(), for: poll, reports: &reports, confirmed: 0, at: .zero)
    }
    #expect(reports.ownRecords.map(\.process?.id).count == 2 && farewells(in: reports).isEmpty)
  }

  @Test func aParentSignsOffOnlyItsOwnChildren() throws {
    var table = PollTable(lifetime: .seconds(30), capacity: 10)
    var reports = ReportTable()
    let polls: [PollTable.Request] = [
      request(1, from: "a:2", parent: "a:1"), request(2, from: "a:3", parent: "a:1"),
      request(3, from: "a:4", parent: "a:4"), request(4, from: "b:2", parent: "b:1"),
      request(5, from: "a:5", user: "other", parent: "a:1"), request(6, from: "a:6"),
    ]
    for poll in polls {
      _ = try table.choose(from: Content(), for: poll, reports: &reports, confirmed: 0, at: .zero)
    }
    for (number, name, outcome) in [(7, "a:3", .error), (8, "a:1", .clean)]
      as [(UInt64, String, ConsumerRecord.Outcome)]
    {
      table.leave(
        after: request(number, from: name, parent: "a:1", outcome: outcome), from: Content(),
        as: outcome == .error ? .crash : .exit, reports: &reports, at: .zero)
    }
    #expect(reports.ownRecords.map(\.instance) == ["a:4", "a:5", "a:6", "b:2"])
    #expect(farewells(in: reports) == [.exit, .crash, .exit])
    // The child has survived, and its request is still open.
    _ = try table.choose(from: Content(), for: polls[0], reports: &reports, confirmed: 0, at: .zero)
    #expect(reports.ownRecords.map(\.instance).contains("a:2"))
  }

  @Test(arguments: ["v1", nil])
  func afterASignOffOnlyARestartRegistersTheInstanceAgain(seen: String?) {
    var table = PollTable(lifetime: .seconds(30), capacity: 10)
    var reports = ReportTable()
    table.leave(
      after: request(1, seen: "v1"), from: Content(), as: .exit, reports: &reports, at: .zero)
    let choice = try? table.choose(
      from: Content(), for: request(2, seen: seen), reports: &reports, confirmed: 0,
      at: .milliseconds(10))
    #expect((choice != nil) == (seen == nil))
  }
}
