import Checkout
import Synchronization

/// Tells the user what a wait is waiting for, and repeats nothing. All commands that wait share it.
package final class WaitProgress: Sendable {
  /// A message for the user.
  package enum Notice: Equatable, Sendable {
    /// The reason why the wait continues.
    case obstacle(String)
    /// The same, if it is worth a message only once it has outlasted an ordinary poll.
    case delay(String)
    /// The same, if it is worth a message only at the timeout.
    case silence(String)
    case remark(String)
  }

  private struct State {
    var obstacle: String = "the cluster has not responded"
    /// The latest messages. Those of several clusters alternate.
    var recent: [String] = []
  }

  /// The time after which a commit that no source has seen, or a cluster that doesn't respond, is worth a message.
  private static let quietPeriod: Duration = .seconds(3)
  private static let probeInterval: Duration = .milliseconds(500)
  /// The number of messages that are not repeated. An older one may appear again.
  private static let rememberedMessages: Int = 16

  package let start: ContinuousClock.Instant = .now
  private let tell: @Sendable (String) -> Void
  private let state: Mutex<State> = .init(State())

  package init(tell: @escaping @Sendable (String) -> Void) { self.tell = tell }

  /// The latest reason why the wait continues.
  package var obstacle: String { state.withLock { $0.obstacle } }
  package var isQuiet: Bool { .now <= start + Self.quietPeriod }

  package func note(_ notice: Notice) {
    switch notice {
    case .delay(let text) where !isQuiet, .obstacle(let text):
      let isNew: Bool = state.withLock { state in
        let isKnown: Bool = state.recent.contains(text)
        state.obstacle = text
        state.recent =
          state.recent.filter { $0 != text }.suffix(Self.rememberedMessages - 1) + [text]
        return !isKnown
      }
      if isNew { tell(text) }
    case .delay(let text), .silence(let text): state.withLock { $0.obstacle = text }
    case .remark(let text): tell(text)
    }
  }

  /// Runs a wait, and meanwhile says why the cluster can't be reached.
  ///
  /// It sends requests of its own, because those of the wait may take long for other reasons.
  package func watching<Result: Sendable>(
    _ session: ClusterSession, during wait: () async throws -> Result
  ) async throws -> Result {
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await self.probe(session) }
      defer { tasks.cancelAll() }
      return try await wait()
    }
  }

  private func probe(_ session: ClusterSession) async throws {
    var group = ClusterGroup(current: session)
    group.patience = Self.quietPeriod
    var lastResponse: ContinuousClock.Instant = .now
    while true {
      var problem: String?
      do {
        // Any response will do, even a denial.
        problem = try await group.ask(session) { session in
          do {
            _ = try await session.latestRevision()
            return nil
          } catch {
            return session.isTransient(error) ? "\(error)" : nil
          }
        }
      } catch {
        problem = "\(session.address): \(error)"
      }
      try Task.checkCancellation()
      if problem == nil { lastResponse = .now }
      if let problem, .now >= lastResponse + Self.quietPeriod {
        note(.obstacle("waiting for the cluster: " + problem))
      }
      try await Task.sleep(for: Self.probeInterval)
    }
  }
}
