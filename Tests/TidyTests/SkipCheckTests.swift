import Foundation
import TestSupport
import Testing

/// Tests of `Scripts/skips.py`, which fails a CI run that skipped a test.
@Suite(.onSeparateThreads) struct SkipCheckTests {
  private static let name: String = RunnerProject.testName
  private static let runEnded: String = RunnerProject.runEnded

  /// Returns the event stream of a run with one test.
  private func run(reporting event: String) -> [String] {
    [
      RunnerProject.declaration(), RunnerProject.event("testStarted"), RunnerProject.event(event),
      Self.runEnded,
    ]
  }

  private func check(events: [String], allowed: String) throws -> RunnerProject.Outcome {
    let project = try RunnerProject()
    try project.setTestProgram(reporting: events)
    try project.write(allowed, to: "Tests/allowed-skips.txt")
    return try project.run(["quick"], inCI: true)
  }

  @Test func aRunWithoutSkipsPasses() throws {
    #expect(try check(events: run(reporting: "testEnded"), allowed: "").status == 0)
  }

  @Test(arguments: ["testSkipped", "testCancelled", "testCaseCancelled"])
  func anUnlistedSkipFails(event: String) throws {
    let result = try check(events: run(reporting: event), allowed: "Other.Suite/test()  no disk")
    #expect(result.status == 1)
    #expect(result.output.contains("error: \(Self.name) was skipped"))
  }

  @Test func aListedSkipPassesAndIsReported() throws {
    let result = try check(events: run(reporting: "testSkipped"), allowed: "\(Self.name)  no disk")
    #expect(result.status == 0)
    #expect(result.output.contains("\(Self.name): no disk"))
  }

  @Test func anEntryNeedsAReason() throws {
    let result = try check(events: run(reporting: "testSkipped"), allowed: Self.name)
    #expect(result.status == 1)
    #expect(result.output.contains("has no reason"))
  }

  @Test func anEmptyOrTruncatedRunFails() throws {
    for events in [[], [Self.runEnded], Array(run(reporting: "testEnded").dropLast())] {
      let result = try check(events: events, allowed: "")
      #expect(result.status == 1)
      #expect(result.output.contains("without a complete run"))
    }
  }

  /// A test that is renamed or moved must be renamed in the list too, or CI fails when it skips it.
  @Test func everyListedTestExists() throws {
    let tests: String = repository.path + "/Tests"
    let list: String = try String(contentsOfFile: tests + "/allowed-skips.txt", encoding: .utf8)
    for line in list.split(separator: "\n") where !line.hasPrefix("#") {
      if let scenario: Substring = line.prefixMatch(of: /(\w+\/[\w-]+)\s/)?.output.1 {
        #expect(
          FileManager.default.fileExists(atPath: "\(tests)/CLITests/\(scenario).sh"), "\(line)")
        continue
      }
      let (_, module, suite, function) = try #require(line.firstMatch(of: /^(\w+)\.(\w+)\/(\w+)/))
        .output
      let sources: [String] = try FileManager.default
        .subpathsOfDirectory(atPath: "\(tests)/\(module)").filter { $0.hasSuffix(".swift") }
        .map { try String(contentsOfFile: "\(tests)/\(module)/\($0)", encoding: .utf8) }
      let exists: Bool = sources.contains {
        $0.contains("struct \(suite) ") && $0.contains("func \(function)(")
      }
      #expect(exists, "\(line)")
    }
  }
}
