import NIOHTTP1
import Synchronization
import Testing

@testable import GRPCServer

struct UndeliveredAnswerTests {
  @Test func aClientThatLeavesBehindTheBodyHasItsAnswer() async throws {
    let writer = HTTPResponseWriter { part in
      if case .end = part { throw GRPCStatus(.cancelled, "the client has gone") }
    }
    try await writer.respond(.ok, [:], [1])
    await #expect(throws: GRPCStatus.self) { try await writer.respond(.ok, [:], []) }
  }

  @Test func whatIsLostIsUndoneOnce() {
    let undone = Mutex(0)
    let answer = UndeliveredAnswer()
    answer.onLoss { undone.withLock { $0 += 1 } }
    #expect(undone.withLock(\.self) == 0)
    answer.lose()
    answer.lose()
    #expect(undone.withLock(\.self) == 1)
    answer.onLoss { undone.withLock { $0 += 10 } }
    #expect(undone.withLock(\.self) == 11, "it was lost already")
  }

  /// If the client cancels its call just before the answer is ready, the answer is lost.
  @Test(.timeLimit(.minutes(5))) func anAnswerToACallThatWasCancelledIsLost() async throws {
    let (gate, open) = AsyncStream.makeStream(of: Void.self)
    let (losses, lost) = AsyncStream.makeStream(of: Void.self)
    var services = GRPCServices()
    services.add(
      "/s/Lock",
      .unary { call, request in
        call.answer.onLoss { lost.finish() }
        // The server cancels the task of the call; a detached task waits on.
        await Task.detached { for await _ in gate {} }.value
        return .success(request)
      })
    let listener = try await GRPCListener(
      services: services, addresses: [ListenAddress("127.0.0.1", 0)], threads: 1,
      limits: GRPCLimits())
    let client = try RawHTTP2(port: listener.ports[0])
    client.call("/s/Lock", stream: 1)
    client.message([1], stream: 1)
    client.send(RawHTTP2.Kind.reset, stream: 1, [0, 0, 0, 8])
    client.send(RawHTTP2.Kind.ping, Array(repeating: 0, count: 8))
    _ = await client.frames { $0.type == RawHTTP2.Kind.ping }
    open.finish()
    for await _ in losses {}
    try await listener.shutDown()
  }
}
