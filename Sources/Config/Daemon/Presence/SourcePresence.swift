import HostSystem
import Reconciler
import RecordModel
import Records
import Synchronization

/// The health of this process's reconciler of one source. The loop reports to it, `PresencePublisher`
/// copies it to the store, and the metrics read it.
final class SourcePresence: Sendable {
  struct State: Sendable {
    var condition: ReconcilerCondition
    var certificateExpiry: String?
    /// The error of the last attempt to publish; nil if it succeeded.
    var publishError: String?
    /// True if the store has an open refusal for the source.
    var hasRefusal: Bool = false
    /// The destinations of the source's statuses and events.
    var destinations: [DeliveryHealth] = []
    /// See `PresenceRecord.unknownOwners`.
    var unknownOwners: [String] = []
  }

  /// Yields whenever the record may have changed.
  let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  /// Yields the number of activations that the publisher has handled.
  let handled = AsyncStream.makeStream(of: Int.self, bufferingPolicy: .bufferingNewest(1))

  private let state: Mutex<State>
  private let watchdog: Watchdog
  private let now: @Sendable () -> Int64

  /// - Parameters:
  ///   - source: the name that the reconciler's configuration gives the source.
  ///   - now: returns the time in seconds since 1970.
  init(source: String?, watchdog: Watchdog, now: @escaping @Sendable () -> Int64) {
    state = Mutex(State(condition: ReconcilerCondition(source: source)))
    self.watchdog = watchdog
    self.now = now
  }

  /// The state at this moment.
  var current: State {
    let isStalled: Bool = watchdog.isStalled || watchdog.idleTime > PresenceLimits.stall
    return update { state in
      state.condition.noteStall(isStalled, now: now())
      return state
    }
  }

  @discardableResult
  func update<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
    state.withLock { body(&$0) }
  }

  func note(_ outcome: ReconcileLoop.Outcome) {
    update { $0.condition.note(outcome, now: now()) }
    // `activate` follows this outcome, and publishes both changes in one revision.
    if case .alone = outcome { return }
    changes.continuation.yield()
  }

  /// Notes that the reconciler is about to run, and waits for an attempt to publish that. The store
  /// thus knows the reconciler before it has the reconciler's first commit.
  func activate(source: String, branch: String?) async {
    let number: Int? = update { state in
      state.condition.activate(source: source, branch: branch) ? state.condition.activations : nil
    }
    guard let number else { return }
    changes.continuation.yield()
    for await done in handled.stream where done >= number { return }
  }

  /// Returns the causes of the problems that this process knows of, even if it can't reach the store.
  ///
  /// - Parameter kind: the state of the source; nil on standby.
  func causes(in kind: StateRecord.Kind?) -> Set<HealthProblem.Cause> {
    let state: State = current
    var record: PresenceRecord = state.record
    if let error = state.publishError, record.failure == nil {
      record.failure = PresenceRecord.Failure(kind: .run, message: error, since: "", lastPoll: nil)
    }
    var causes: Set<HealthProblem.Cause> = Set(
      record.problems(of: "", in: kind, now: now()).map(\.cause))
    if let problem = kind.flatMap({ StateRecord($0, "", since: "").problem(of: "") }) {
      causes.insert(problem.cause)
    }
    causes.formUnion(record.deliveryProblems(of: "").map(\.cause))
    if state.hasRefusal, record.isActive { causes.insert(.commitRefused) }
    return causes
  }
}

extension SourcePresence.State {
  var record: PresenceRecord {
    var record: PresenceRecord = condition.record(instance: EtcdSourceLease.processName)
    record.certificateExpiry = certificateExpiry
    record.unknownOwners = unknownOwners.isEmpty ? nil : unknownOwners
    let failures: [FailingDestination] = failingDestinations.compactMap(\.failure)
    let ordered: [FailingDestination] =
      failures.filter(\.getsStatuses) + failures.filter { !$0.getsStatuses }
    if !ordered.isEmpty {
      record.failingDestinations = Array(ordered.prefix(FailingDestination.limit))
    }
    return record
  }

  /// A standby has none: it sends nothing, so no delivery could end its failure.
  var failingDestinations: [DeliveryHealth] {
    condition.isActive ? destinations.filter { $0.failure != nil } : []
  }
}
