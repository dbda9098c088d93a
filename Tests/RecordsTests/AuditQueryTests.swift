import RecordModel
import Records
import Synchronization
import Testing

/// A source that applied a commit at every third revision, one each minute. Its records are made on demand.
private final class LongHistory: RecordStore {
  let bytes = Mutex(0)
  private let commits: Int64

  init(commits: Int64) { self.commits = commits }

  func author(of key: [UInt8], at revision: Int64) -> String? { nil }

  func records(matching query: RecordQuery) throws -> RecordPage {
    let first: Int64 = max(1, ((query.minModRevision ?? 0) + 2) / 3)
    let last: Int64 = min(
      commits, min(query.maxModRevision ?? .max, query.maxCreateRevision ?? .max) / 3)
    let numbers =
      query.order == .newestFirst
      ? stride(from: last, through: first, by: -1) : stride(from: first, through: last, by: 1)
    let page: RecordPage = query.page(
      of: try numbers.prefix(query.limit ?? .max).map { number in
        var record: CommitRecord = MemoryRecords().record(Int(number))
        record.appliedAt = timestamp(secondsSince1970: 60 * number)
        return StoredRecord(
          key: Array((ReservedKeys.commits(of: "app") + record.facts.commit.text).utf8),
          value: try ReservedKeys.encode(record), createRevision: 3 * number,
          modRevision: 3 * number)
      })
    bytes.withLock { $0 += page.records.map { $0.key.count + $0.value.count }.reduce(0, +) }
    return page
  }
}

struct AuditQueryTests {
  @Test func everyTimeFindsItsNeighbors() async throws {
    let reader = RecordReader(LongHistory(commits: 9))
    for seconds in stride(from: Int64(0), through: 600, by: 30) {
      let moment = try await reader.moment(at: seconds, of: ["app"])
      #expect(moment.last == (seconds < 60 ? nil : 3 * min(9, seconds / 60)))
      #expect(moment.next == (seconds >= 540 ? nil : 3 * (seconds / 60 + 1)))
    }
  }

  @Test(arguments: [1, 37, 50, 99]) func aHundredTimesTheCommitsCostLessThanTwiceTheBytes(
    percent: Int64
  ) async throws {
    var costs: [Int] = []
    for commits: Int64 in [1_000, 100_000] {
      let history = LongHistory(commits: commits)
      let wanted: Int64 = commits * percent / 100
      #expect(
        try await RecordReader(history).moment(at: 60 * wanted, of: ["app"]).last == 3 * wanted)
      costs.append(history.bytes.withLock { $0 })
    }
    #expect(costs[1] <= 2 * costs[0])
  }

  @Test(arguments: [
    ("1970-02-01T10:00:00Z", "02-01T10:00:00"), ("1970-02-01 10:00", "02-01T09:00:00"),
    ("1970-02-01 10:00:30 -0230", "02-01T12:30:30"),
    ("1970-02-01T10:00:00.250+02:00", "02-01T08:00:00"),
    ("1970-02-01", "01-31T23:00:00"), ("yesterday\u{a0}14:00", "01-10T13:00:00"),
    ("7d", "01-04T00:00:00"),
    ("2 hours ago", "01-10T22:00:00"), ("1h30m", "01-10T22:30:00"),
  ])
  func timesAreRead(text: String, expected: String) throws {
    let time = try #require(TimeInput(text, now: 864_000) { _ in 3600 })
    #expect(timestamp(secondsSince1970: time.seconds.lowerBound) == "1970-\(expected)Z")
  }

  @Test(arguments: [
    "1970-02-30", "1970-02-01 25:00", "123456d", "12d34d5d", "42", "HEAD", "ago", "",
  ])
  func otherNamesAreNoTimes(text: String) { #expect(TimeInput(text, now: 0) { _ in 0 } == nil) }

  @Test(arguments: [
    ("Merge pull request #12 from a/b", "", "#12"), ("Fix (#3) again (#12)", "", "#12"),
    ("Merge pull request 'Fix (#3)' (#12) from b into main", "", "#12"),
    ("Merge branch 'b' into 'main'", "Fix\n\nSee merge request a/b!12", "!12"),
    ("Revert \"Merge pull request #12 from a/b\"", "", ""), ("Fix issue #12", "", ""),
  ])
  func pullRequestsAreRecognized(subject: String, body: String, expected: String) {
    var facts: CommitFacts = MemoryRecords().record(1).facts
    facts.subject = subject
    facts.body = body
    #expect(MergeRecord(of: facts).pullRequest ?? "" == expected)
  }

  @Test func aMergeOfAnEarlierReleaseSaysWhatItLacks() {
    var record: CommitRecord = MemoryRecords().record(3)
    record.facts.parents = [id(1), id(2)]
    let origin = ChangeOrigin(of: AuditEntry(source: "app", revision: 2, event: .applied(record)))
    #expect(origin.gap == "an earlier release recorded only the merger")
  }
}
