import Foundation
import NIOHTTP1
import TestSupport
import Testing

@testable import GRPCServer

/// A call may outlive the listener's event loops. If its write waited for one, the call would never end, and would
/// keep its member's directory locked.
struct LateWriteTests {
  private typealias Write = @Sendable () async throws -> Void

  @Test(
    .timeLimit(.minutes(10)),
    arguments: [
      ["--http2-prior-knowledge", "-H", "content-type: application/grpc", "-d", ""],
      ["--http1.1"],
      [
        "-H", "connection: upgrade", "-H", "upgrade: websocket", "-H", "sec-websocket-version: 13",
        "-H", "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==",
      ],
    ])
  func aWriteAfterTheEndFails(flags: [String]) async throws {
    let (writes, begun) = AsyncStream.makeStream(of: Write.self)
    let hold: @Sendable (@escaping Write) async -> Void = { write in
      begun.yield(write)
      // The end of the connection cancels this.
      try? await Task.sleep(for: .patience)
    }
    var services = GRPCServices()
    services.add(
      "/s/Late",
      .streaming { _, _, writer in
        await hold { try await writer.send([1]) }
        return .ok
      })
    var limits = GRPCLimits()
    limits.drainSeconds = 0
    let listener = try await GRPCListener(
      services: services, http: { _, writer in await hold { try await writer.begin(.ok, [:]) } },
      webSocket: WebSocketService(accept: { _ in [:] }) { _, _, send in
        await hold { try await send([1]) }
      }, addresses: [ListenAddress("127.0.0.1", 0)], threads: 1, limits: limits)
    let url = "http://127.0.0.1:\(listener.ports[0])/s/Late"
    async let client = executeOnThread("curl", ["-s", "--noproxy", "*"] + flags + [url])
    let write = try #require(await writes.first { _ in true })
    try await listener.shutDown()
    await #expect(throws: GRPCStatus.self) { try await write() }
    _ = try await client
  }
}
