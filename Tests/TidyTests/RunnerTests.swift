import Foundation
import TestSupport
import Testing

/// Tests of how `Scripts/test.py` runs the Swift tests.
@Suite(.onSeparateThreads) struct RunnerTests {
  private typealias Project = RunnerProject

  private static let passingRun: [String] = [
    Project.declaration(), Project.event("testStarted"), Project.event("testEnded"),
    Project.runEnded,
  ]

  private let project: RunnerProject

  init() throws { project = try RunnerProject() }

  @Test(arguments: [Int32(0), 1]) func theExitCodeIsThatOfTheTests(code: Int32) throws {
    try project.setTestProgram(reporting: Self.passingRun, ending: "exit \(code)")
    #expect(try project.run(["quick"]).status == code)
  }

  @Test(.timed("the fake tests have 5 s to start"))
  func aRunThatHangsIsStoppedAndNamesItsTest() throws {
    let events: [String] = [
      Project.declaration(of: "A.B/ends()"), Project.declaration(of: "A.B/hangs()"),
      Project.event("testStarted", of: "A.B/ends()"),
      Project.event("testStarted", of: "A.B/hangs()"),
      Project.event("testEnded", of: "A.B/ends()"),
    ]
    try project.setTestProgram(reporting: events, ending: "exec tail -f /dev/null")
    let result: Project.Outcome = try project.run(["--filter", "A", "--stall-seconds", "5"])
    #expect(result.status == 1)
    #expect(result.output.contains("Unfinished:\nA.B/hangs()\nerror: "))
  }

  @Test func eachTestRunsOnceAndTheTimedOnesLast() throws {
    for suite in ["CLITests/Patroni", "CLITests/Manual", "CLITests/AccessFile", "TidyTests/Runner"]
    {
      try project.copy("Tests/\(suite)Tests.swift")
    }
    let width: String = "$SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH"
    try project.setTestProgram(#"printf '%s\n' "run $INTEGRATION \#(width) $*"; exit 69"#)
    let runs: [[String]] = try ["quick", "integration", "slow"].flatMap { tier in
      try project.run([tier]).output.split(separator: "\n").filter { $0.hasPrefix("run ") }
        .map { $0.components(separatedBy: " ") }
    }
    try #require(runs.map { $0[1] } == ["0", "0", "1", "1", "1", "1"])
    #expect([1, 3, 5].allSatisfy { runs[$0][2] == "2" })
    let expected: [(test: String, run: Int)] = [
      ("CLITests.ManualTests/anotherTest()", 0),
      ("TidyTests.RunnerTests/aRunThatHangsIsStoppedAndNamesItsTest()", 1),
      ("CLITests.AccessFileTests/rolesOfAnEtcdComeFromGit()", 2),
      ("CLITests.ManualTests/everyExampleWorks(page:)", 4),
      ("CLITests.ManualTests/everyTimedExampleWorks(page:)", 5),
      ("CLITests.PatroniTests/patroniFailsOver(overTLS:)", 5),
    ]
    for (test, run) in expected {
      #expect(try runs.indices.filter { try selects(test, with: runs[$0]) } == [run], "\(test)")
    }
  }

  @Test func aFilterThatMatchesNothingFails() throws {
    let result: Project.Outcome = try project.run(["--filter", "noSuchTest"])
    #expect(result.status == 1)
    #expect(result.output.contains("no test matches 'noSuchTest'"))
  }

  @Test func theSlowestTestsAreListedWithoutTheirTimeInTheQueue() throws {
    // The first test ends after 60 s, and was certainly running when the second one ended.
    let names: [String] = (10...34).map { "A.B/test\($0)()" }
    var events: [String] = names.map { Project.declaration(of: $0) }
    events += names.map { Project.event("testStarted", of: $0) }
    events += (11...34).map { Project.event("testEnded", of: "A.B/test\($0)()", at: $0) }
    events += [Project.event("testEnded", of: names[0], at: 60), Project.runEnded]
    try project.setTestProgram(reporting: events)
    let lines: [Substring] = try project.run(["quick"]).output.split(separator: "\n")
      .filter { $0.contains(" s  A.B/") }
    #expect(lines.count == 20)
    #expect(lines.first?.hasSuffix("49.0 s  A.B/test10()") == true)
    #expect(!lines.contains { $0.contains("34.0 s") })
  }

  /// Returns true if Swift Testing would run a test, given the arguments of the test program.
  private func selects(_ test: String, with arguments: [String]) throws -> Bool {
    func matches(after flag: String) throws -> Bool? {
      try arguments.firstIndex(of: flag).map { test.contains(try Regex(arguments[$0 + 1])) }
    }
    return try matches(after: "--filter") != false && matches(after: "--skip") != true
  }
}
