import Foundation
import TestSupport
import Testing

/// Tests of `Scripts/test.py`.
@Suite(.onSeparateThreads) struct RunnerTests {
  /// Runs a tier with a shell script in place of the test program.
  private func run(script: String, flags: [String] = []) throws -> (
    status: Int32, output: String
  ) {
    let directory = try TemporaryFolder()
    defer { withExtendedLifetime(directory) {} }
    let events: String = directory.path + "/events.jsonl"
    let program: String = directory.path + "/tests"
    // A child writes the file: one that this process has open for writing can't be executed.
    _ = try execute(
      "install", ["/dev/stdin", program], input: "#!/bin/sh\n\(script)\n")
    return try execute(
      repository.path + "/Scripts/test.py",
      ["quick", "--program", program, "--events", events] + flags,
      environment: ["EVENTS": events, "CI": ""])
  }

  @Test(arguments: [Int32(0), 1]) func theExitCodeIsThatOfTheTests(code: Int32) throws {
    #expect(try run(script: "exit \(code)").status == code)
  }

  @Test func aRunThatHangsIsStoppedAndNamesItsTest() throws {
    let script: String = """
      printf '{"payload":{"kind":"%s","testID":"%s"}}\\n' testStarted 'A.B/ends()' \\
        testStarted 'A.B/hangs()' testEnded 'A.B/ends()' >"$EVENTS"
      exec tail -f /dev/null
      """
    let (status, output): (Int32, String) = try run(
      script: script, flags: ["--stall-seconds", "5"])
    #expect(status == 1)
    #expect(output.hasSuffix("Unfinished:\nA.B/hangs()\n"))
  }

  @Test func theQuickTierLeavesOutTheMarkedSuitesAndFunctions() throws {
    let output: String = try run(script: #"[ "$3" = --skip ] && printf %s "$4""#).output
    let pattern: Regex<AnyRegexOutput> = try Regex(output)
    #expect("CLITests.PatroniTests/patroniFailsOver(overTLS:)".contains(pattern))
    #expect("CLITests.ManualTests/everyExampleWorks(page:)".contains(pattern))
    #expect(!"CLITests.ManualTests/anotherTest()".contains(pattern))
    #expect(!"TidyTests.RunnerTests/aRunThatHangsIsStoppedAndNamesItsTest()".contains(pattern))
  }
}
