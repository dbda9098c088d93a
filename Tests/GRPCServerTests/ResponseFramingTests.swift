import Testing

@testable import GRPCServer

struct ResponseFramingTests {
  /// The response sizes cover an empty message, both sides of a frame's limit, and several windows.
  private static let sizes: [Int] = [0, 1, 4_095, 4_096, 16_379, 16_380, 70_000, 300_000]

  private static func response(number: Int) -> [UInt8] {
    (0..<sizes[number]).map { UInt8(($0 + number) % 251) }
  }

  /// An output limit below one frame pauses the session after each DATA frame.
  @Test(.timeLimit(.minutes(5)), arguments: [100, 1 << 20])
  func interleavedResponsesArriveWhole(outputLimit: Int) async throws {
    var services: GRPCServices = GRPCServices()
    services.add(
      "/s/Sized", .unary { _, request in .success(Self.response(number: Int(request[0]))) })
    var limits: GRPCLimits = GRPCLimits()
    limits.streamBufferBytes = outputLimit
    let listener: GRPCListener = try await GRPCListener(
      services: services, addresses: [ListenAddress("127.0.0.1", 0)], threads: 1, limits: limits)
    let client: RawHTTP2 = try RawHTTP2(port: listener.ports[0])
    for number: Int in Self.sizes.indices {
      client.call("/s/Sized", stream: UInt32(2 * number + 1))
      client.message([UInt8(number)], stream: UInt32(2 * number + 1))
    }
    var ended: Int = 0
    let frames: [RawHTTP2.Frame] = await client.frames { frame in
      if frame.type == RawHTTP2.Kind.data, !frame.payload.isEmpty {
        let credit: [UInt8] = withUnsafeBytes(of: UInt32(frame.payload.count).bigEndian, Array.init)
        client.send(RawHTTP2.Kind.windowUpdate, credit)
        client.send(RawHTTP2.Kind.windowUpdate, stream: frame.stream, credit)
      }
      if frame.type == RawHTTP2.Kind.headers, frame.endsStream { ended += 1 }
      return ended == Self.sizes.count
    }
    for number: Int in Self.sizes.indices {
      let own: [RawHTTP2.Frame] = frames.filter { $0.stream == UInt32(2 * number + 1) }
      let received: [UInt8] = own.filter { $0.type == RawHTTP2.Kind.data }.flatMap(\.payload)
      let message: [UInt8] = Self.response(number: number)
      let isWhole: Bool = received == GRPCMessageReader.prefix(of: message) + message
      #expect(isWhole, "a response of \(message.count) bytes")
      #expect(own.last?.type == RawHTTP2.Kind.headers, "the trailers come last")
    }
    try await listener.shutDown()
  }
}
