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
    let hasSecrets: Bool = false

    func redacting(_ reason: String) -> String { reason }
  }

  private func request(_ number: UInt64, seen: String?) -> PollTable.Request {
    PollTable.Request(
      from: .init(user: "", subject: "/a/", instance: "job"), number: number,
      profile: CanaryProfile(name: "job", draw: Draw(1), labels: [:], leaseSeconds: 30),
      verdict: .init(seen: seen, using: seen), process: nil, unusedProcess: Int64(number))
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
