import Foundation
import TestSupport
import Testing

/// Tests of how `Scripts/test.py` finds and runs the scenarios.
@Suite(.onSeparateThreads) struct ScenarioRunnerTests {
  private let project: RunnerProject

  init() throws { project = try RunnerProject() }

  /// Returns the scenarios that have passed, in the order in which they ended.
  private func passed(in result: RunnerProject.Outcome) -> [String] {
    result.output.matches(of: /(\S+) passed after/).map { String($0.output.1) }
  }

  @Test(arguments: ["quick", "integration", "slow"])
  func aTierRunsItsOwnScenariosAndTheTimedOnesLast(tier: String) throws {
    for each in ["quick", "integration", "slow"] {
      try project.addScenario("B/\(each)", header: "# tier: \(each)\n# needs: none")
    }
    try project.addScenario("A/timed", header: "# tier: \(tier)\n# needs: none\n# timed: 1 s")
    try project.write("# shellcheck shell=bash\nfalse\n", to: "Tests/CLITests/A/functions.sh")
    let result: RunnerProject.Outcome = try project.run([tier])
    #expect(result.status == 0, "\(result.output)")
    #expect(passed(in: result) == ["B/\(tier)", "A/timed"])
    #expect(result.output.contains(" s  B/\(tier)\n"))
  }

  @Test(arguments: [
    ("#!/usr/bin/env bash\n# A description.\n", "no header"),
    ("#!/usr/bin/env bash\n# tier: slow\n", "no header"),
    ("# tier: slow\n# needs: none\n", "no header"),
    ("#!/usr/bin/env bash\n# tier: nightly\n# needs: none\n", "unknown tier 'nightly'"),
    ("#!/usr/bin/env bash\n# tier: slow\n# needs: gitea valut\n", "unknown tool 'valut'"),
    ("#!/usr/bin/env bash\n# tier: slow\n# needs: none\n# timed:\n", "'# timed: LIMIT' must"),
  ])
  func aScriptWithoutAValidHeaderFailsTheQuickTier(script: String, error: String) throws {
    try project.addScenario("A/good")
    try project.write(script, to: "Tests/CLITests/New/bad.sh")
    let result: RunnerProject.Outcome = try project.run(["quick"])
    #expect(result.status == 1)
    #expect(result.output.hasPrefix("Tests/CLITests/New/bad.sh:1: error: \(error)"))
  }

  /// Only two timed scenarios run at once, so the first two would wait in vain if the long one came last.
  @Test func aLongScenarioStartsFirst() throws {
    let header: String = "# tier: quick\n# needs: none\n# timed: 1 s"
    let mark: String = project.path + "/started"
    for name in ["A/one", "A/two"] {
      try project.addScenario(name, header: header, commands: "eventually test -e \(mark)")
    }
    try project.addScenario(
      "B/long", header: header + "\n# long: an hour", commands: "touch \(mark)")
    let result: RunnerProject.Outcome = try project.run(["quick"])
    #expect(result.status == 0, "\(result.output)")
    #expect(passed(in: result).count == 3)
  }

  @Test func aFilterRunsOneScenarioOfAnyTier() throws {
    try project.addScenario("A/one", header: "# tier: slow\n# needs: none")
    try project.addScenario("A/one-more")
    let result: RunnerProject.Outcome = try project.run(["--filter", "A/one"])
    #expect(result.status == 0)
    #expect(passed(in: result) == ["A/one"])
  }

  @Test(arguments: ["false", "tear_down() { true; }; false", "kill -TERM $$"])
  func onlyAFailedScenarioKeepsItsDirectory(failure: String) throws {
    try project.addScenario("A/passes")
    try project.addScenario("A/fails", commands: "touch $work/evidence; \(failure)")
    let result: RunnerProject.Outcome = try project.run(["quick"])
    #expect(result.status == 1)
    #expect(result.output.contains("error: A/fails failed"))
    let kept: Substring = try #require(result.output.firstMatch(of: /kept in (.+)/)).output.1
    #expect(FileManager.default.fileExists(atPath: kept + "/evidence"))
    let files: [String] = try FileManager.default.contentsOfDirectory(atPath: project.path)
    #expect(files.count { $0.hasPrefix("tmp.") } == 1)
  }

  @Test(arguments: [("true", Int32(0)), ("false", 1), ("echo text", 1)])
  func aCheckOfEmptyOutputAlsoChecksTheExitCode(command: String, status: Int32) throws {
    try project.addScenario("A/empty", commands: "prints_nothing \(command)")
    #expect(try project.run(["quick"]).status == status)
  }

  @Test(arguments: [("quick", false, Int32(0)), ("quick", true, 1), ("slow", false, 1)])
  func aMissingToolIsASkipThatCIAndTheSlowTierMustList(tier: String, inCI: Bool, status: Int32)
    throws
  {
    try project.addScenario("A/vault", header: "# tier: \(tier)\n# needs: vault")
    let result: RunnerProject.Outcome = try project.run([tier], inCI: inCI)
    #expect(result.status == status)
    #expect(result.output.contains("A/vault did not run. It needs vault."))
    try project.write("A/vault  not packaged\n", to: "Tests/allowed-skips.txt")
    #expect(try project.run([tier], inCI: inCI).status == 0)
    #expect(try project.run(["--filter", "A/vault"]).status == 1)
  }
}
