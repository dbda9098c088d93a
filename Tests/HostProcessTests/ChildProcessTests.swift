import Foundation
import TestSupport
import Testing

@testable import HostProcess

@Suite(.timeLimit(.minutes(5))) struct ChildProcessTests {
  private func shell(
    _ script: String, options: ChildProcess.Options = ChildProcess.Options(), limit: Int = 1 << 20
  ) async throws -> ProgramOutput {
    try await ChildProcess.output(of: ["sh", "-c", script], options: options, limit: limit)
  }

  @Test func bothStreamsAreCollectedBeyondAPipesCapacity() async throws {
    let output: ProgramOutput = try await shell(
      "head -c 300000 /dev/zero >&2; head -c 200000 /dev/zero; exit 3")
    #expect(output.status == 3)
    #expect(output.standardOutput.count == 200_000)
    #expect(output.standardError.count == 300_000)
  }

  @Test func aSignalAdds128ToTheStatus() async throws {
    #expect(try await shell("kill -KILL $$").status == 137)
  }

  @Test func theProgramGetsOnlyTheGivenEnvironmentAndInput() async throws {
    var options: ChildProcess.Options = ChildProcess.Options()
    options.environment = ["GIVEN": "yes"]
    options.input = .file(try MemoryFile(Array("typed\n".utf8)))
    let output: ProgramOutput = try await shell(
      "read -r line; echo $GIVEN ${HOME-none} $line", options: options)
    #expect(output.standardOutput == Array("yes none typed\n".utf8))
  }

  @Test func aCancelledProgramThatIgnoresSIGTERMIsKilled() async throws {
    var ends: [Int32] = [-1, -1]
    try #require(pipe(&ends) == 0)
    defer { close(ends[0]) }
    var options: ChildProcess.Options = ChildProcess.Options()
    options.output = .descriptor(ends[1])
    let child: ChildProcess = try ChildProcess(
      ["sh", "-c", "trap '' TERM; echo; exec sleep 3600"], options: options)
    close(ends[1])
    var byte: UInt8 = 0
    #expect(read(ends[0], &byte, 1) == 1)
    let waiting: Task<Int32, Never> = Task { await child.wait(patience: .zero) }
    waiting.cancel()
    #expect(await waiting.value == 137)
  }

  @Test(
    arguments: [("sh", nil), ("no-such-program", 127), ("/", 126), ("/etc/passwd", 126)]
      as [(String, Int32?)])
  func aProgramIsCheckedWithoutBeingRun(program: String, status: Int32?) {
    var found: Int32?
    do { try ChildProcess.checkExecutable(program) } catch { found = error.status }
    #expect(found == status)
  }

  @Test func aMissingProgramHasTheShellsExitCode() async {
    let error: ProgramError? = await #expect(throws: ProgramError.self) {
      try await ChildProcess.output(of: ["/no/such/program"], limit: 1)
    }
    #expect(error?.status == 127)
  }

  @Test func endlessOutputKillsTheProgram() async {
    await #expect(throws: OutputLimitError.self) { try await shell("exec yes", limit: 1000) }
  }

  @Test func aDescendantThatHoldsTheOutputOpenIsNotAwaited() async throws {
    let output: ProgramOutput = try await shell("sleep 3600 & printf %s $!")
    let descendant: pid_t = try #require(
      pid_t(String(decoding: output.standardOutput, as: UTF8.self)))
    #expect(kill(descendant, SIGKILL) == 0)
  }

  @Test func cancellationKillsAProgramThatIgnoresSIGTERM() async throws {
    let directory: TemporaryFolder = try TemporaryFolder()
    let marker: String = directory.path + "/ready"
    let task: Task<ProgramOutput, any Error> = Task {
      var options: ChildProcess.Options = ChildProcess.Options()
      options.group = .session
      return try await shell("trap '' TERM; touch '\(marker)'; sleep 3600", options: options)
    }
    while !FileManager.default.fileExists(atPath: marker) {
      try await Task.sleep(for: .milliseconds(10))
    }
    task.cancel()
    await #expect(throws: CancellationError.self) { try await task.value }
    withExtendedLifetime(directory) {}
  }

  @Test func aGuardReceivesItsMessagesAndThenTheEndOfTheSocket() throws {
    var ends: [Int32] = [-1, -1]
    let type: Int32 = Int32(SOCK_SEQPACKET.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
    try #require(socketpair(AF_UNIX, type, 0, &ends) == 0)
    defer { close(ends[1]) }
    let messages: [GuardMessage] = [
      .deadline(milliseconds: 1 << 40), .signal(TrappedSignal(SIGTERM)),
      .signal(TrappedSignal(SIGINT, isTyped: true)),
    ]
    for message in messages { message.send(on: ends[0]) }
    close(ends[0])
    for message in messages { #expect(GuardMessage.receive(on: ends[1]) == message) }
    #expect(GuardMessage.receive(on: ends[1]) == nil)
  }
}
