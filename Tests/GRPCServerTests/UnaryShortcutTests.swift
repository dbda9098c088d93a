import Synchronization
import Testing

@testable import GRPCServer

@Suite(.timeLimit(.minutes(5))) struct UnaryShortcutTests {
  /// A method whose request names the way to answer it, and whose response names the way that did.
  private final class Method: Sendable {
    typealias Barrier = CheckedContinuation<Result<Void, GRPCStatus>, Never>

    static let direct: UInt8 = 0
    static let afterBarrier: UInt8 = 1
    static let task: UInt8 = 2
    static let taskAfterFailure: UInt8 = 3

    let barriers: AsyncStream<Barrier>
    let services: GRPCServices

    init() {
      let (barriers, begun) = AsyncStream.makeStream(of: Barrier.self)
      let shortcut: UnaryShortcut = UnaryShortcut { call, request in
        switch (request[0], call.barrier) {
        case (Method.direct, _), (Method.afterBarrier, .success?): .answered(request)
        case (Method.afterBarrier, nil): .needsBarrier
        default: .declined
        }
      } barrier: {
        await withCheckedContinuation { begun.yield($0) }
      }
      var services: GRPCServices = GRPCServices()
      services.add(
        "/s/M",
        .unary(
          { call, _ in .success([call.barrier == nil ? Method.task : Method.taskAfterFailure]) },
          runs: .onEventLoop, shortcut: shortcut))
      self.barriers = barriers
      self.services = services
    }

    func nextBarrier() async throws -> Barrier { try #require(await barriers.first { _ in true }) }

    /// The numbers of calls that have started, succeeded and were cancelled.
    var counts: [Int] {
      let counts: GRPCCounts = services.counts[0].counts
      let codes: [GRPCStatus.Code] = [.ok, .cancelled]
      return [counts.started] + codes.map { counts.handled[$0.rawValue] }
    }
  }

  private let method: Method = Method()
  private let listener: GRPCListener
  private let client: RawHTTP2

  init() async throws {
    listener = try await GRPCListener(
      services: method.services, addresses: [ListenAddress("127.0.0.1", 0)], threads: 1)
    client = try RawHTTP2(port: listener.ports[0])
  }

  private func send(_ way: UInt8, stream: UInt32) {
    client.call("/s/M", stream: stream)
    client.message([way], stream: stream)
  }

  /// Returns the response of a stream, and expects that no other is answered before it.
  private func response(stream: UInt32) async -> UInt8? {
    let frames: [RawHTTP2.Frame] = await client.frames { $0.stream == stream && $0.endsStream }
    #expect(frames.allSatisfy { $0.stream == 0 || $0.stream == stream })
    return frames.last { $0.type == RawHTTP2.Kind.data }?.payload.last
  }

  @Test func eachWayAnswersAndCountsACallOnce() async throws {
    send(Method.direct, stream: 1)
    #expect(await response(stream: 1) == Method.direct)
    send(Method.task, stream: 3)
    #expect(await response(stream: 3) == Method.task)
    send(Method.afterBarrier, stream: 5)
    try await method.nextBarrier().resume(returning: .failure(GRPCStatus(.unavailable, "")))
    #expect(await response(stream: 5) == Method.taskAfterFailure)
    #expect(method.counts == [3, 3, 0])
    try await listener.shutDown()
  }

  /// Otherwise a linearizable read could miss a write that was acknowledged before it was sent.
  @Test func aCallNeverSharesABarrierThatStartedBeforeIt() async throws {
    send(Method.afterBarrier, stream: 1)
    let first: Method.Barrier = try await method.nextBarrier()
    send(Method.afterBarrier, stream: 3)
    let second: Method.Barrier = try await method.nextBarrier()
    first.resume(returning: .success(()))
    #expect(await response(stream: 1) == Method.afterBarrier)
    send(Method.direct, stream: 5)
    #expect(await response(stream: 5) == Method.direct)
    second.resume(returning: .success(()))
    #expect(await response(stream: 3) == Method.afterBarrier)
    try await listener.shutDown()
  }

  @Test func aCallThatIsResetAtTheBarrierCountsAsCancelled() async throws {
    send(Method.afterBarrier, stream: 1)
    let first: Method.Barrier = try await method.nextBarrier()
    client.send(RawHTTP2.Kind.reset, stream: 1, [0, 0, 0, 8])
    send(Method.afterBarrier, stream: 3)
    let second: Method.Barrier = try await method.nextBarrier()
    first.resume(returning: .success(()))
    second.resume(returning: .success(()))
    #expect(await response(stream: 3) == Method.afterBarrier)
    try await listener.shutDown()
    #expect(method.counts == [2, 1, 1])
  }
}
