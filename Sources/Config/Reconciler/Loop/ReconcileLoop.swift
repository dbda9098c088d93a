package import HostSystem
public import RecordModel

/// A loop that reconciles a source after each interval, when the doorbell rings, and after a failure
/// with growing pauses.
///
/// `LoopState` decides, `LoopWorker` carries out, and `Election` finds out which of several reconcilers
/// works.
public struct ReconcileLoop: Sendable {
  /// The result of a part of a turn.
  public enum Outcome: Sendable {
    case finished(ReconcileReport)
    /// The source was fetched; the value is the duration.
    case fetched(Duration)
    /// Another reconciler works, whose name is given. It is nil after this one has released the lease
    /// because of failures.
    case resting(String?)
    /// No other reconciler is known to work, so this one reports its failures from now on.
    case alone
    /// The source can't be fetched. The commits fetched before are still used.
    case stale(any Error)
    /// The turn failed, and is tried again after the pause.
    case failed(any Error, retryAfter: Duration)
    /// The turn failed, and an operator must decide before another try can succeed.
    case stalled(any Error, tip: CommitID?)
  }

  /// The attempts to complete the authors of the first sync. The next process tries again.
  private static let authorSearches: Int = 3

  private let reconciler: SourceReconciler
  private let options: ReconcileOptions
  private let interval: Duration
  private let doorbell: Doorbell
  private let lease: (any SourceLease)?
  /// Detects that the loop is stuck; nil for no detection.
  package var watchdog: Watchdog?
  /// Is awaited before each run, with the name of the source, once this reconciler is known to belong to it.
  package var willRun: (@Sendable (_ source: String) async -> Void)?
  /// Gets the error when the monitoring of a rollout starts to fail.
  package var monitoringFailed: @Sendable (any Error) -> Void = { _ in }
  package var authorSearchFailed: @Sendable (any Error) -> Void = { _ in }
  /// Draws the factor near 1 that spreads the fetches of many reconcilers.
  package var spread: @Sendable () -> Double = { Double.random(in: 0.9...1.1) }

  /// - Parameter lease: decides which of several reconcilers works; nil if this one always works.
  public init(
    _ reconciler: SourceReconciler, options: ReconcileOptions, interval: Duration,
    doorbell: Doorbell = Doorbell(), lease: (any SourceLease)? = nil
  ) {
    self.lease = lease
    self.reconciler = reconciler
    self.options = options
    self.interval = interval
    self.doorbell = doorbell
  }

  /// Runs until the task is cancelled.
  public func run(
    on clock: some Clock<Duration>,
    finished: @escaping @Sendable (CommitFacts, CommitResult) -> Void,
    ended: @escaping @Sendable (Outcome) -> Void
  ) async {
    var options = options
    options.isRepeated = true
    let listener = StoreListener(target: reconciler.target, doorbell: doorbell)
    let responder: SyncResponder = SyncResponder(reconciler)
    // A sync can then be served even if the repository was never fetched.
    if let name = options.name { listener.follow(source: name) }
    let monitor: StallMonitor? = watchdog.map {
      StallMonitor(watchdog: $0, lease: lease, source: options.name)
    }
    let rollouts = RolloutSupervisor(reconciler: reconciler, doorbell: doorbell)
    var worker = LoopWorker(
      reconciler: reconciler, options: options, doorbell: doorbell, listener: listener,
      monitor: monitor, rollouts: rollouts, willRun: willRun,
      election: lease.map { Election($0, reconciler, options) }, finished: finished)
    let (synced, didSync) = AsyncStream.makeStream(
      of: String.self, bufferingPolicy: .bufferingNewest(1))
    let ended: @Sendable (Outcome) -> Void = { outcome in
      if case .finished(let report) = outcome, report.head != nil { didSync.yield(report.source) }
      ended(outcome)
    }
    reconciler.provider?.inquiry.report(to: doorbell)
    defer { reconciler.provider?.inquiry.task?.cancel() }
    await withTaskGroup(of: Void.self) { group in
      group.addTask(priority: .low) { await completeAuthors(after: synced) }
      group.addTask { [reconciler] in
        await listener.watchKeys(on: clock) { reconciler.mayPublish($0) }
      }
      group.addTask { await listener.watchRings(on: clock, responder: responder) }
      group.addTask { await rollouts.run(on: clock, failed: monitoringFailed) }
      if let monitor, let watchdog {
        group.addTask { await monitor.run(on: clock) { ended(.stalled($0, tip: nil)) } }
        await watchdog.monitoring { await drive(&worker, responder, on: clock, ended: ended) }
      } else {
        await drive(&worker, responder, on: clock, ended: ended)
      }
      group.cancelAll()
    }
  }

  /// Searches for the authors of the first sync. After a failure, it retries when another run has ended.
  private func completeAuthors(after runs: AsyncStream<String>) async {
    for await name in runs.prefix(Self.authorSearches) {
      do {
        return try await reconciler.completeAuthors(of: name)
      } catch {
        if !Task.isCancelled { authorSearchFailed(error) }
      }
    }
  }

  /// Passes actions to the worker and its results to the state, until the task is cancelled.
  private func drive(
    _ worker: inout LoopWorker, _ responder: SyncResponder, on clock: some Clock<Duration>,
    ended: (Outcome) -> Void
  ) async {
    var state = LoopState(interval: interval, pause: lease?.pause)
    var event = LoopState.Event.started
    while !Task.isCancelled {
      let moment = LoopState.Moment(
        now: reconciler.clock.uptime(), spread: spread())
      let step = state.step(event, at: moment)
      for outcome in step.outcomes {
        if case .resting = outcome { worker.rollouts.follow(source: nil) }
        ended(outcome)
      }
      await responder.observe(step)
      guard let next = await worker.perform(step.action, on: clock) else { break }
      event = next
    }
  }
}
