import ConfigModel
import Foundation
import TestSupport
import Testing

@testable import GitSource

/// Tests of where the status of a pull request is posted. The merge requests are in forge.py.
@Suite(.onSeparateThreads) struct PullRequestStatusTests {
  struct Situation: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var kind: ForgeKind = .gitlab
    var numbers: [Int]
    /// For each status, the digit that its commit repeats, and its pipeline.
    var posted: [String] = []
    var isDelivered: Bool = false
  }

  static let situations: [Situation] = [
    .init(testDescription: "GitHub", kind: .github, numbers: [3], posted: ["a"], isDelivered: true),
    .init(testDescription: "Gitea", kind: .gitea, numbers: [3], posted: ["a"], isDelivered: true),
    .init(testDescription: "branch pipeline", numbers: [1], posted: ["a70"], isDelivered: true),
    .init(testDescription: "merged results", numbers: [2], posted: ["d70"], isDelivered: true),
    .init(testDescription: "no pipeline", numbers: [3]),
    .init(testDescription: "previous head's pipeline", numbers: [4]),
    .init(testDescription: "previous head's merged results", numbers: [5]),
    .init(testDescription: "next head's pipeline", numbers: [6]),
    .init(testDescription: "fork's pipeline", numbers: [7]),
    .init(testDescription: "shared head", numbers: [1, 3, 2], posted: ["a70", "d70"]),
  ]

  @Test(arguments: situations) func aStatusNeverCreatesAPipeline(_ row: Situation) async throws {
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    let forge = try FakeForge(scratch: scratch.path)
    let client = try ForgeClient(
      StatusAddress(row.kind, api: forge.url, repository: "a/b"), token: "t",
      by: RequestSender(deadline: .seconds(240)))

    let outcome = try await client.set(
      CommitStatus(.success, context: "c", description: "valid"),
      of: #require(CommitID(String(repeating: "a", count: 40))), inPullRequests: row.numbers)

    let posted: [String] = try forge.requests().filter { $0.path.contains("/statuses/") }.map {
      let body = try JSONDecoder().decode([String: String].self, from: Data($0.body.utf8))
      return "\($0.path.suffix(1))\(body["pipeline_id"] ?? "")"
    }
    #expect(posted == row.posted)
    #expect(outcome == (row.isDelivered ? .delivered : nil))
  }
}
