import Compiler
import RecordModel
import Records
import Synchronization

/// The state that a reconciler keeps from one run to the next, so that a run need not read all of the store.
@dynamicMemberLookup
final class ReconcilerMemory: Sendable {
  struct State {
    /// The store's content. A run that fails does not put it back, so that the next one reads the store.
    var actual: ActualState?
    /// The opened secrets of the last run that succeeded.
    var secrets: SecretStage?
    /// Even a run that fails puts it back.
    var backlog: BacklogCache?
    /// The waiting commits that are known to have no refusal record.
    var unrefused: Set<CommitID> = []
    /// The uptime from which the candidate's external secrets are compared again.
    var nextSecretCheck: Duration = .zero
    /// The part of the timeline that earlier runs have read.
    var timeline: SourceTimeline?
    /// The name of the source in the last run that succeeded.
    var name: String?
    /// The latest state that a run has seen. Unlike the content, it survives a run that fails.
    var watermark: Watermark?
    /// True if this process was the active reconciler when it last saw the store, so that it has missed no commit.
    var hasLed: Bool = false
    var mirror: MirrorState = .untried
    /// The settings that were last found for a tip of the branch.
    var settings: (tip: CommitID, settings: Settings)?
  }

  private let state = Mutex(State())

  subscript<Value: Sendable>(dynamicMember member: any WritableKeyPath<State, Value> & Sendable)
    -> Value
  {
    get { state.withLock { $0[keyPath: member] } }
    set { state.withLock { $0[keyPath: member] = newValue } }
  }

  /// Removes and returns a member, so that one run at a time has it.
  func take<Value: Sendable>(_ member: any WritableKeyPath<State, Value?> & Sendable) -> Value? {
    state.withLock { $0[keyPath: member].take() }
  }
}
