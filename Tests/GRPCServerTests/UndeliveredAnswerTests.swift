import NIOHTTP1
import Synchronization
import Testing

@testable import GRPCServer

struct UndeliveredAnswerTests {
  @Test(arguments: [1, HTTPResponseWriter.smallBodyBytes + 1])
  func aClientThatLeavesBehindTheBodyHasItsAnswer(bytes: Int) async throws {
    let hasLeft = Mutex(false)
    let writer = HTTPResponseWriter { parts in
      if hasLeft.withLock(\.self) { throw GRPCStatus(.cancelled, "the client has gone") }
      for case .body in parts { hasLeft.withLock { $0 = true } }
    }
    try await writer.respond(.ok, [:], [UInt8](repeating: 1, count: bytes))
    await #expect(throws: GRPCStatus.self) { try await writer.respond(.ok, [:], []) }
  }

  @Test func aSmallResponseReachesTheEventLoopAtOnce() async throws {
    let partsPerWrite = Mutex<[Int]>([])
    let writer = HTTPResponseWriter { parts in
      partsPerWrite.withLock { $0.append(parts.count) }
    }
    try await writer.respond(.ok, [:], [1])
    #expect(partsPerWrite.withLock(\.self) == [3])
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
