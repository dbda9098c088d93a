import Foundation
import Testing

@testable import RecordModel

struct RosterTests {
  private var table = ReportTable()
  private var feed = RosterFeed()
  private var stored: [String: (entry: RecentInstance, created: Int64, modified: Int64)] = [:]
  private var revision: Int64 = 1

  private static func record(_ instance: String) -> ConsumerRecord {
    var record = ConsumerRecord(instance: instance, prefix: "/a/")
    record.program = ProgramTag(rawValue: 7)
    record.accepted = .init(revision: 1, keys: 1, since: "1970-01-01T00:00:00Z")
    return record
  }

  private mutating func report(_ record: ConsumerRecord, as id: Int64) {
    table.take(
      ConsumerReport(records: [record]), number: 1, from: .init(user: "", id: id),
      lifetime: .seconds(30), at: .zero)
  }

  private mutating func end(_ id: Int64, with farewell: ReportTable.Farewell) {
    table.remove(.init(user: "", id: id), after: farewell)
  }

  /// Writes the relay's summary, and reads the roster.
  private mutating func roster() throws -> Roster {
    let summary: ConsumerReport = table.summary(
      by: RelayRecord(name: "zone", prefixes: ["/"], labels: [:])
    ) { _ in .few }
    let changes: [String: RecentInstance?] = feed.changes(
      for: summary, now: (time: 0, revision: revision))
    revision += 1
    for (key, entry) in changes {
      stored[key] = entry.map { ($0, stored[key]?.created ?? revision, revision) }
    }
    let items: [Roster.Item] = try stored.map {
      (Array($0.utf8), try ReservedKeys.encode($1.entry), $1.created, $1.modified)
    }
    return try #require(
      Roster.all(
        in: items, consumers: summary.records.flatMap { $0.expanded(lease: 0).map(\.record) }
      ).first)
  }

  @Test func subcommandsTellProgramsApartAndOptionsDoNot() {
    func tag(_ command: String) -> ProgramTag {
      ProgramTag(command: command.split(separator: " ").map(String.init), instance: nil)
    }
    #expect(tag("python -m app web") != tag("python -m app worker"))
    #expect(tag("python -m app web --name a") == tag("python -m app web --name b"))
    #expect(tag("python -m app") != tag("python -m app").asJob)
  }

  @Test(arguments: ["web", "worker", "a"])
  func aDeclaredNameSplitsATagAndMergesNone(name: String) {
    let tags: [ProgramTag] = (0...255).map(ProgramTag.init(rawValue:))
    #expect(Set(tags.map { $0.declared(as: name) }).count == tags.count)
    #expect(tags[7].declared(as: name) != tags[7] && tags[7].declared(as: nil) == tags[7])
  }

  @Test mutating func aRelayNotesEachDayThatAProgramRunsEvenIfItIsNotSampled() throws {
    for id: Int64 in 1...40 {
      var record: ConsumerRecord = Self.record("host:\(id)")
      if id == 40 { record.program = nil }
      report(record, as: id)
    }
    let summary: ConsumerReport = table.summary(
      by: RelayRecord(name: "zone", prefixes: ["/"], labels: [:])
    ) { _ in .few }
    let runs: [Int] = [0, 86_399, 86_400].map { time in
      feed.changes(for: summary, now: (time: time, revision: 1)).values.count { $0?.state == .ran }
    }
    #expect(runs == [2, 0, 2])
  }

  @Test mutating func aRelayMissesEachOfAHostsProcesses() throws {
    for id: Int64 in 1...3 { report(Self.record("host:\(id)"), as: id) }
    #expect(try roster().silent.isEmpty)
    end(3, with: .exit)
    end(2, with: .silence)
    report(Self.record("host:4"), as: 4)
    #expect(try roster().silent.map(\.name) == ["host:2"])
  }

  @Test(arguments: [false, true])
  mutating func aKilledProcessIsMissedOnlyIfItOwesAnAcknowledgement(owes: Bool) throws {
    for id: Int64 in 1...2 {
      var record: ConsumerRecord = Self.record("host:\(id)")
      record.process = ProcessIdentity(id: id, isWorker: true)
      report(record, as: id)
    }
    _ = try roster()
    if owes { table.noteDelivery(to: .init(user: "", id: 2)) }
    end(2, with: .silence)
    #expect(try roster().silent.map(\.name) == (owes ? ["host:2"] : []))
    // With its last process, the instance itself falls silent.
    end(1, with: .silence)
    #expect(try roster().silent.contains { $0.name == "host:1" })
  }

  @Test mutating func aCrashOnACandidateCountsUntilAnInstanceStopsCleanly() throws {
    var canary: ConsumerRecord = Self.record("a")
    report(canary, as: 1)
    report(Self.record("b"), as: 2)
    _ = try roster()
    let commit = String(repeating: "a", count: 40)
    canary.candidate = try JSONDecoder().decode(
      CandidateReport.self,
      from: Data(
        #"{"source":"s","attempt":1,"commit":"\#(commit)","verdict":"accepted"}"#.utf8))
    report(canary, as: 1)
    end(1, with: .crash)
    #expect(try roster().failures.map(\.isOnCandidate) == [true])
    end(2, with: .exit)
    #expect(try roster().failures.isEmpty)
  }

  @Test mutating func aStoppingInstanceHasLeftEvenIfItIsKilled() throws {
    var record: ConsumerRecord = Self.record("web")
    report(record, as: 1)
    _ = try roster()
    record.noteStop()
    report(record, as: 1)
    _ = try roster()
    end(1, with: .silence)
    #expect(try roster().silent.isEmpty)
  }

  @Test mutating func aRelayReportsTheCrashesOfProcessesThatWereInNoSummary() throws {
    for id: Int64 in 1...2 {
      report(Self.record("web"), as: id)
      end(id, with: .crash)
      // A departure is in many summaries, and counts once.
      for _ in 1...2 { #expect(try roster().failures.map(\.isRepeated) == [id == 2]) }
    }
  }

  @Test mutating func aJobThatFinishesOnItsSavedCopyHasFailedOnTheLiveKeys() throws {
    var record: ConsumerRecord = Self.record("cron")
    record.isJob = true
    record.rejected = .init(revision: 9, keys: 1, since: "")
    report(record, as: 1)
    end(1, with: .completion)
    #expect(try roster().failures.map(\.record.accepted?.revision) == [9])
  }

  @Test func entriesOf0120AreRead() throws {
    let fields: String =
      #""prefix":"/a/","program":7,"since":1,"seen":2,"leaseSeconds":30,"isAdditional":true"#
    let items: [Roster.Item] = [
      ("12", #""name":"host","isHostName":true,"processes":2,"state":"running""#),
      ("13", #""name":"web","state":"failed""#),
      ("completed", #""name":"cron","state":"completed""#),
      ("../b/@recent/1", #""name":"intruder","state":"running""#),
    ].map {
      (
        Array("\(ReservedKeys.consumers(of: "/a/"))@recent/\($0)".utf8),
        Array("{\(fields),\($1)}".utf8), 5, 5
      )
    }
    let alone: Roster = try #require(Roster.all(in: items, consumers: []).first)
    #expect(alone.silent.map(\.name) == ["host"] && alone.hasCompleted(ProgramTag(rawValue: 7)))
    #expect(alone.key(of: alone.silent[0])?.hasSuffix("@recent/12") == true)
  }
}
