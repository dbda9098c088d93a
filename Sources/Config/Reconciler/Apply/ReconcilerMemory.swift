import Compiler
import RecordModel
import Records
import Synchronization

/// The store's content as a reconciler's last run left it, so that the next run need not read all
/// of it.
final class ReconcilerMemory: Sendable {
  private struct State {
    var actual: ActualState?
    var secrets: SecretStage?
    var backlog: BacklogCache?
    var unrefused: Set<CommitID> = []
    var nextSecretCheck: Duration = .zero
    var timeline: SourceTimeline?
    var name: String?
    var watermark: Watermark?
    var hasLed: Bool = false
    var settings: (tip: CommitID, settings: Settings)?
  }

  private let state = Mutex(State())

  /// Removes and returns the content. A run that fails does not put it back, so that the next one
  /// reads the store.
  func take() -> ActualState? {
    state.withLock { state in
      defer { state.actual = nil }
      return state.actual
    }
  }

  func keep(_ actual: ActualState) { state.withLock { $0.actual = actual } }

  /// The published keys; nil if unknown, as during a run.
  var published: KeySpace? { state.withLock { $0.actual?.published } }

  /// The opened secrets of the last run that succeeded.
  var secrets: SecretStage? {
    get { state.withLock { $0.secrets } }
    set { state.withLock { $0.secrets = newValue } }
  }

  /// Removes and returns the cache. Even a run that fails puts it back.
  func takeBacklog() -> BacklogCache { state.withLock { $0.backlog.take() } ?? BacklogCache() }

  func keep(_ backlog: BacklogCache) { state.withLock { $0.backlog = backlog } }

  /// The waiting commits that are known to have no refusal record.
  var unrefused: Set<CommitID> {
    get { state.withLock { $0.unrefused } }
    set { state.withLock { $0.unrefused = newValue } }
  }

  /// The uptime from which the candidate's external secrets are compared again.
  var nextSecretCheck: Duration {
    get { state.withLock { $0.nextSecretCheck } }
    set { state.withLock { $0.nextSecretCheck = newValue } }
  }

  /// The part of the timeline that earlier runs have read.
  var timeline: SourceTimeline? {
    get { state.withLock { $0.timeline } }
    set { state.withLock { $0.timeline = newValue } }
  }

  /// True if this process was the active reconciler when it last saw the store, so that it has missed no commit.
  var hasLed: Bool {
    get { state.withLock { $0.hasLed } }
    set { state.withLock { $0.hasLed = newValue } }
  }

  /// The settings that were last found for a tip of the branch.
  var settings: (tip: CommitID, settings: Settings)? {
    get { state.withLock { $0.settings } }
    set { state.withLock { $0.settings = newValue } }
  }

  /// The latest state that a run has seen. Unlike the content, it survives a run that fails.
  var watermark: Watermark? {
    get { state.withLock { $0.watermark } }
    set { state.withLock { $0.watermark = newValue } }
  }

  /// The name of the source in the last run that succeeded.
  var name: String? {
    get { state.withLock { $0.name } }
    set { state.withLock { $0.name = newValue } }
  }
}
