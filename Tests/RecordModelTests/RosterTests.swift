import Testing

@testable import RecordModel

struct RosterTests {
  private static func entry(_ name: String, since: Int64, stoppedAt end: Int64? = nil)
    -> RecentInstance
  {
    var entry = RecentInstance(
      of: ConsumerRecord(instance: name, prefix: "/a/"), since: since, now: end ?? since)
    if end != nil { entry.state = .left }
    return entry
  }

  /// Each second is a revision.
  private func roster(of entries: [RecentInstance], running: [String]) throws -> Roster {
    let items: [Roster.Item] = try entries.map {
      (Array($0.key.utf8), try ReservedKeys.encode($0), $0.since, $0.seen)
    }
    return try #require(
      Roster.all(in: items, consumers: running.map { ConsumerRecord(instance: $0, prefix: "/a/") })
        .first)
  }

  @Test func aRedeployedPeerHidesNoLostInstance() throws {
    let entries: [RecentInstance] = [Self.entry("a", since: 1), Self.entry("c", since: 500)]
    #expect(try roster(of: entries, running: ["c"]).vanished.isEmpty)
    #expect(
      try roster(of: entries + [Self.entry("b", since: 1, stoppedAt: 499)], running: ["c"]).vanished
        .map(\.name) == ["a"])
  }

  @Test func anInstanceThatRanBesideAnotherDoesNotReplaceIt() throws {
    var entries: [RecentInstance] = [Self.entry("a", since: 1), Self.entry("b", since: 500)]
    #expect(try roster(of: entries, running: ["a", "b"]).additional == ["b"])
    entries[1].isAdditional = true
    #expect(try roster(of: entries, running: ["b"]).vanished.map(\.name) == ["a"])
  }

  @Test func aFinishedJobReplacesOnlyItsOwnRuns() throws {
    var job: RecentInstance = Self.entry("report-2", since: 500)
    job.state = .completed
    let entries: [RecentInstance] = [
      Self.entry("api-1", since: 1), Self.entry("report-1", since: 1), job,
    ]
    #expect(try roster(of: entries, running: []).vanished.map(\.name) == ["api-1"])
  }

  @Test func aHealthyInstanceHidesNoFailedOne() throws {
    var failed: RecentInstance = Self.entry("b", since: 9)
    failed.state = .failed
    #expect(try roster(of: [Self.entry("a", since: 1), failed], running: ["a"]).brokenAt == 9)
  }

  @Test func eachProcessOfAHostIsMissedByItself() throws {
    var entries: [RecentInstance] = [
      Self.entry("host:1", since: 1), Self.entry("host:2", since: 1),
    ]
    entries[1].name = "host:2"
    #expect(try roster(of: entries, running: ["host:1", "host:2"]).vanished.isEmpty)
    #expect(try roster(of: entries, running: ["host:1"]).vanished.map(\.name) == ["host:2"])
    #expect(try roster(of: entries, running: ["host:2"]).vanished.map(\.name) == ["host"])
  }

  @Test func aCanaryThatWasStoppedIsNotIdleForTheNextCandidate() throws {
    var stopped: RecentInstance = Self.entry("a", since: 1, stoppedAt: 10)
    stopped.attempt = 5
    let roster: Roster = try roster(of: [stopped], running: [])
    #expect(roster.hasDeparture(during: 6, now: 60) && !roster.hasDeparture(during: 6, now: 10_000))
  }

  private static func record(_ instance: String, running command: String) -> ConsumerRecord {
    var record = ConsumerRecord(instance: instance, prefix: "/a/")
    record.program = ProgramTag(
      command: command.split(separator: " ").map(String.init), instance: instance)
    return record
  }

  private func vanished(among entries: some Sequence<RecentInstance>, running: [ConsumerRecord])
    throws -> [String]
  {
    let items: [Roster.Item] = try entries.map {
      (Array($0.key.utf8), try ReservedKeys.encode($0), $0.since, $0.seen)
    }
    return Roster.all(in: items, consumers: running).flatMap(\.vanished).map(\.name)
  }

  @Test(arguments: [
    ("cron", "app report", true), ("web:9", "app clean", true), ("other", "app serve 81", false),
    ("web-2", "app start", false),
  ])
  func aRunningJobHidesNoLostServer(instance: String, command: String, isMissed: Bool) throws {
    let server = RecentInstance(of: Self.record("web:1", running: "app serve 80"), since: 1, now: 1)
    var job = RecentInstance(of: Self.record("web:2", running: "app clean"), since: 100, now: 110)
    job.state = .completed
    let later: ConsumerRecord = Self.record(instance, running: command)
    let entry = RecentInstance(of: later, since: 500, now: 500)
    #expect(entry.key != server.key)
    #expect(
      try vanished(among: [server, job, entry], running: [later]) == (isMissed ? ["web"] : []))
  }

  @Test func aRelayMissesOneOfAHostsProcesses() throws {
    var feed = RosterFeed()
    var stored: [String: RecentInstance] = [:]
    func report(_ ids: [Int64], at now: Int64, exits: [Int64] = []) throws -> [String] {
      let groups: [ConsumerGroup] = ids.flatMap {
        Self.record("host:\($0)", running: "app").asGroups(id: $0)
      }
      let summary = ConsumerRecord(summarizing: groups, of: "/a/", by: "relay", naming: .few)
      var report = ConsumerReport(records: [summary], markers: [])
      report.departures = exits.map { .init(id: $0, farewell: .exit) }
      for (key, entry) in feed.changes(for: report, now: now) { stored[key] = entry }
      return try vanished(among: stored.values, running: summary.expanded(lease: 0).map(\.record))
    }
    #expect(try report([1, 2, 3], at: 1).isEmpty)
    #expect(try report([1, 2, 3], at: 100).isEmpty)
    #expect(try report([1, 2], at: 200, exits: [3]).isEmpty)
    #expect(try report([1], at: 300) == ["host"])
    #expect(try report([1], at: 400) == ["host"])
    #expect(try report([1, 4], at: 500).isEmpty)
  }
}
