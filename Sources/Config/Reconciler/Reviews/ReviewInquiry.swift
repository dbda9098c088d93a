import RecordModel
import Synchronization

/// A question that the Git provider has yet to answer in full. All times are uptimes.
///
/// For example, a poll brings three merges at 10 s. The provider answers about the first at 10.5 s, so the commits
/// wait until 12.5 s at least. If no further answer has come by then, those that need no review go live without one.
struct OpenQuestion: Sendable {
  /// The commits that had no answer at the start, and still wait.
  var commits: Set<CommitID>
  let decidesVerdict: Bool
  let start: Duration
  /// The time after which the provider counts as slow. Each answer moves it.
  var deadline: Duration
}

/// Runs a reconciler's questions to the Git provider in a task of their own, one at a time.
final class ReviewInquiry: Sendable {
  private struct State {
    var open: OpenQuestion?
    var task: Task<Void, Never>?
    var listener: Doorbell?
  }

  private let state: Mutex<State> = .init(.init())
  private let ended: Doorbell = .init()

  var open: OpenQuestion? { state.withLock(\.open) }
  /// The task of the latest question.
  var task: Task<Void, Never>? { state.withLock(\.task) }

  /// Rings a doorbell at the end of each question.
  func report(to doorbell: Doorbell) { state.withLock { $0.listener = doorbell } }

  /// Does nothing if another question is open. Its end causes a run, which asks again.
  func begin(_ question: OpenQuestion, asking ask: @escaping @Sendable () async -> Void) {
    state.withLock { state in
      guard state.open == nil else { return }
      state.open = question
      state.task = Task {
        await ask()
        self.end()
      }
    }
  }

  func update(_ body: (inout OpenQuestion?) -> Void) { state.withLock { body(&$0.open) } }

  /// Waits for the end of the open question, at most for `duration`.
  func wait(atMost duration: Duration) async {
    _ = await ended.wait(atMost: duration, on: ContinuousClock())
  }

  private func end() {
    let listener = state.withLock { state in
      state.open = nil
      return state.listener
    }
    ended.ring(.answers)
    listener?.ring(.answers)
  }
}
