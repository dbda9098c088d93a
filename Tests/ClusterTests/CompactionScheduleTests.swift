import Logging
import RaftLog
import Store
import TestSupport
import Testing

@testable import Cluster

struct CompactionScheduleTests {
  private static func compacted(
    _ mode: AutoCompaction, after revisions: [Int64]
  ) -> [Int64?] {
    var schedule = CompactionSchedule(mode)
    return revisions.enumerated().map { turn, revision in
      schedule.next(Revision(revision), at: schedule.interval * turn)?.rawValue
    }
  }

  @Test func whatIsOldEnoughGoes() {
    // There are ten turns an hour, so the newest revision of an hour ago is the oldest to keep.
    let mode = AutoCompaction.periodic(.seconds(3600))
    #expect(CompactionSchedule(mode).interval == .seconds(360))
    let turns = (1...12).map { Int64($0 * 10) }
    let found = CompactionScheduleTests.compacted(mode, after: turns)
    #expect(found == Array(repeating: nil, count: 10) + [10, 20])
  }

  @Test func longPeriodsHaveTurnsOfSixMinutes() {
    let mode = AutoCompaction.periodic(.seconds(7200))
    #expect(CompactionSchedule(mode).interval == .seconds(360))
    let found = CompactionScheduleTests.compacted(mode, after: (1...21).map { Int64($0) })
    #expect(found == Array(repeating: nil, count: 20) + [1])
    #expect(CompactionSchedule(.periodic(.seconds(60))).interval == .seconds(6))
  }

  @Test func retentionContinuesAfterARestart() throws {
    let folder: TemporaryFolder = try TemporaryFolder()
    let file: RetentionFile = RetentionFile(
      directory: folder.path, disk: FileDisk(), logger: Logger(label: "test"))
    var found: [Int64?] = []
    // The member runs for one turn in every 25 minutes.
    for start in 0..<6 {
      var schedule = CompactionSchedule(.periodic(.seconds(3600)), samples: file.read())
      found.append(schedule.next(Revision(Int64(start + 1)), at: .seconds(1500 * start))?.rawValue)
      file.write(schedule.samples)
    }
    #expect(found == [nil, nil, nil, 1, 2, 3])

    let text: String = try #require(try FileDisk().text(of: "retention", in: folder.path))
    try FileDisk().replace("retention", in: folder.path, with: text.replacing("7500 ", with: "1 "))
    #expect(file.read().isEmpty, "a corrupt time must not expire history")
  }

  @Test func samplesAreBounded() {
    var schedule = CompactionSchedule(.periodic(.seconds(720 * 3600)))
    for turn in 1...20_000 {
      let oldest: Revision? = schedule.next(Revision(Int64(turn)), at: schedule.interval * turn)
      // The period has 7,200 turns, and every eighth turn is sampled.
      if turn > 7_200 { #expect((7_200..<7_208).contains(turn - Int(oldest?.rawValue ?? 0))) }
    }
    #expect(schedule.samples.count <= CompactionSchedule.samplesPerPeriod + 1)
  }

  @Test func soManyRevisionsStay() {
    let found = CompactionScheduleTests.compacted(.revisions(100), after: [50, 101, 102, 250, 250])
    #expect(found == [nil, nil, 2, 150, 150])
  }
}
