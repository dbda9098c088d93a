import Foundation
import TestSupport
import Testing

/// Tests that no program can hang the test that runs it.
struct ExecuteTests {
  @Test func aProgramInheritsNoBlockedSignal() async throws {
    let output: String = try await onThread {
      var all = sigset_t()
      sigfillset(&all)
      pthread_sigmask(SIG_BLOCK, &all, nil)
      return Result { try execute("grep", ["SigBlk", "/proc/self/status"]).output }
    }.get()
    #expect(output == "SigBlk:\t0000000000000000\n")
  }

  @Test func timeoutWorksInAScript() async throws {
    let script: String = "timeout 0.1 tail -f /dev/null; echo $?"
    #expect(try await executeOnThread("bash", ["-c", script]).output == "124\n")
  }

  @Test func aProgramThatNeverExitsFailsItsTest() async {
    let result: Result<Int32, any Error> = await onThread {
      Result { try execute("tail", ["-f", "/dev/null"], timeLimit: .milliseconds(100)).status }
    }
    let error: CommandError? = #expect(throws: CommandError.self) { try result.get() }
    #expect(error?.output.hasPrefix("timed out") == true)
  }

  @Test func aDaemonThatHoldsTheOutputOpenIsNotAwaited() async throws {
    let script: String = """
      import subprocess
      print(subprocess.Popen(["sleep", "600"], start_new_session=True).pid, end="")
      """
    let output: String = try await executeOnThread("python3", ["-c", script]).output
    #expect(kill(try #require(pid_t(output)), SIGKILL) == 0)
  }

  @Test func largeInputAndOutputArriveWhole() async throws {
    let text = String(repeating: "0123456789", count: 100_000)
    #expect(try await executeOnThread("cat", [], input: text).output == text)
  }
}
