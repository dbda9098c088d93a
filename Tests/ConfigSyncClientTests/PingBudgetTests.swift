import NIOCore
import Testing

@testable import ConfigSyncClient

struct PingBudgetTests {
  /// A DATA frame whose payload looks like PING frames, and a PING frame.
  private static let frames: [UInt8] =
    [0, 1, 0, 0, 0, 0, 0, 0, 1] + Array(repeating: 6, count: 256)
    + [0, 0, 8, 6, 0, 0, 0, 0, 0] + Array(repeating: 0, count: 8)

  /// Returns the number of PING frames after which the budget is exhausted; nil if 1,000 don't do it.
  private func pings(inPiecesOf size: Int, every pause: TimeAmount) -> Int? {
    var budget: PingBudget = PingBudget()
    return (1...1_000).first { count in
      stride(from: 0, to: PingBudgetTests.frames.count, by: size).contains { start in
        budget.receive(
          ByteBuffer(bytes: PingBudgetTests.frames[start...].prefix(size)),
          at: .uptimeNanoseconds(0) + pause * count)
      }
    }
  }

  @Test(arguments: [1, 7, 1_000])
  func aBurstExhaustsTheBudgetHoweverItIsSplit(_ size: Int) {
    #expect(pings(inPiecesOf: size, every: .milliseconds(1)) == PingBudget.pings)
  }

  @Test func theProbesOfAnIdleWatchDont() {
    #expect(pings(inPiecesOf: 1_000, every: TimeAmount(FailoverLimits.probeInterval)) == nil)
  }
}
