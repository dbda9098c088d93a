import Testing

@testable import Cluster

struct BroadcastTests {
  private let broadcast = Broadcast()

  private func startWaiters(count: Int) async -> [Task<Void, any Error>] {
    let tasks = (0..<count).map { _ in Task { try await broadcast.wait() } }
    while broadcast.waiterCount < count { await Task.yield() }
    return tasks
  }

  @Test func aSignalResumesEveryWaiter() async throws {
    let tasks = await startWaiters(count: 3)
    broadcast.signal()
    for task in tasks { try await task.value }
    #expect(broadcast.waiterCount == 0)
  }

  @Test func cancellationRemovesOnlyItsOwnWaiter() async throws {
    broadcast.signal()
    let tasks = await startWaiters(count: 2)
    tasks[0].cancel()
    await #expect(throws: CancellationError.self) { try await tasks[0].value }
    #expect(broadcast.waiterCount == 1)
    broadcast.signal()
    try await tasks[1].value
  }
}
