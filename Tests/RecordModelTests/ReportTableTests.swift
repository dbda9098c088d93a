import RecordModel
import Testing

struct ReportTableTests {
  private static let relay: RelayRecord = RelayRecord(name: "zone", prefixes: ["/a/"], labels: [:])
  private var table: ReportTable = ReportTable()

  private mutating func report(
    _ id: Int, revision: Int64, number: UInt64 = 1, user: String = "api",
    _ adjust: (inout ConsumerRecord) -> Void = { _ in }
  ) {
    var record: ConsumerRecord = ConsumerRecord(instance: "i\(id)", prefix: "/a/")
    record.accepted = ConsumerRecord.Position(revision: revision, keys: 1, since: "\(id)")
    record.canary = CanaryProfile(
      name: "host", draw: Draw(UInt64(id)), labels: ["pod": "\(id)"], leaseSeconds: 30)
    adjust(&record)
    table.take(
      ConsumerReport(records: [record]), number: number, from: .init(user: user, id: Int64(id)),
      lifetime: .seconds(30), at: .zero)
  }

  private var summary: ConsumerReport { table.summary(by: Self.relay) { _ in nil } }

  /// The records as a reader gets them from the store.
  private func stored(_ naming: ConsumerRecord.Naming? = nil) throws -> [ConsumerRecord] {
    let key: [UInt8] = Array(ReservedKeys.consumer(of: "/a/", lease: 7).utf8)
    let records: [ConsumerRecord] = table.summary(by: Self.relay) { _ in naming }.records
    return ConsumerRecord.all(in: try records.map { (key, try ReservedKeys.encode($0), 7) })
  }

  @Test mutating func aSummaryStaysSmallAndNamesTheOneThatRejects() throws {
    for id in 1...3_000 { report(id, revision: Int64(id)) }
    report(1_234, revision: 5, number: 2) { record in
      record.rejected = ConsumerRecord.Position(revision: 3_000, keys: 1, since: "")
      record.reason = "too large"
    }
    #expect(try ReservedKeys.encode(summary.records).count < 8_000)
    #expect(ConsumerRecord.countInstances(of: try stored()) == 3_000)
    #expect(
      try stored().filter { $0.rejected != nil }.map { [$0.instance, $0.reason] } == [
        ["i1234", "too large"]
      ])
    #expect(summary.records.first?.accepted?.revision == 1)
  }

  @Test mutating func aRolloutGetsEveryNameDrawAndLabel() throws {
    for id in 1...100 { report(id, revision: 1) }
    let profiles: Set<CanaryProfile?> = Set(try stored(.all).map(\.canary))
    #expect(profiles.count == 100)
    #expect(
      profiles.contains(
        CanaryProfile(name: "host", draw: Draw(77), labels: ["pod": "77"], leaseSeconds: 30)))
  }

  @Test mutating func aBrokenStreamCountsAsBehindUntilTheNextReport() throws {
    report(1, revision: 5)
    table.interrupt(.init(user: "api", id: 1), after: 1)
    #expect(try stored().map(\.accepted?.revision) == [0])
    report(1, revision: 5, number: 2)
    // The end of the former stream may be noticed late.
    table.interrupt(.init(user: "api", id: 1), after: 1)
    #expect(try stored().map(\.accepted?.revision) == [5])
  }

  @Test mutating func aLateReportChangesNothingAndNoUserSpeaksForAnother() throws {
    report(1, revision: 6, number: 2)
    report(1, revision: 5, number: 1)
    table.remove(.init(user: "web", id: 1), after: .exit)
    #expect(try stored().map(\.accepted?.revision) == [6])
    table.remove(.init(user: "api", id: 1), after: .exit)
    report(1, revision: 7, number: 3)
    #expect(try stored() == [])
    table.expire(at: .seconds(31))
    #expect(table.count == 0)
  }

  @Test mutating func onlyTheLastInstanceOfACommitIsUrgent() {
    for id in 1...100 { report(id, revision: 1) { $0.canary = nil } }
    let before: ConsumerReport = summary
    for id in 1...99 { report(id, revision: 2, number: 2) { $0.canary = nil } }
    #expect(!summary.isUrgent(after: before))
    report(100, revision: 2, number: 2) { $0.canary = nil }
    #expect(summary.isUrgent(after: before))
  }

  @Test(arguments: [
    #"["ffffffffffffffff","a"]"#, #"["0000000000000001","a","00000000000000f0"]"#,
    #"["0000000000000001","a","0000000000000000","b"]"#,
  ])
  func aNamedInstanceKeepsItsReleasedEncoding(json: String) throws {
    let member: ConsumerGroup.Member = try ReservedKeys.decode(from: Array(json.utf8))
    #expect(try ReservedKeys.encode(member) == Array(json.utf8))
  }

  @Test func aForgedCountCannotOverflow() {
    let state: String = #"{"instance":"","prefix":"/other/"}"#
    let group: String = #"{"state":\#(state),"count":\#(Int.max),"members":[]}"#
    let value: String = #"{"instance":"r","prefix":"/a/","groups":[\#(group),\#(group)]}"#
    let records: [ConsumerRecord] = ConsumerRecord.all(
      in: [(Array(ReservedKeys.consumer(of: "/a/", lease: 7).utf8), Array(value.utf8), 7)])
    #expect(records.map(\.prefix) == ["/a/", "/a/"])
    #expect(ConsumerRecord.countInstances(of: records) == 200_000_000)
  }
}
