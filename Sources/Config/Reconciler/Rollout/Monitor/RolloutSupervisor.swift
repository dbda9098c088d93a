import RecordModel
import Synchronization

/// A task beside a reconcile loop that drives a `RolloutMonitor`, so that a withdrawal never waits for a fetch
/// or a compilation. It polls when the store changes, and evaluates the checks.
struct RolloutSupervisor: Sendable {
  let reconciler: SourceReconciler
  /// The doorbell of the loop.
  let doorbell: Doorbell
  private let names = AsyncStream.makeStream(of: String?.self, bufferingPolicy: .bufferingNewest(1))

  /// Sets the source that this reconciler works for; nil while it is a standby.
  func follow(source: String?) { names.continuation.yield(source) }

  /// Runs until the task is cancelled.
  ///
  /// - Parameter failed: gets the first error of each series of failed polls during a rollout.
  func run(on clock: some Clock<Duration>, failed: @escaping @Sendable (any Error) -> Void) async {
    await names.stream.forLatest { source in
      if let source { await monitor(source, on: clock, failed: failed) }
    }
  }

  private func monitor(
    _ source: String, on clock: some Clock<Duration>, failed: (any Error) -> Void
  ) async {
    let changes: Doorbell = Doorbell()
    // The results of checks that the monitor has not taken yet. The monitor limits their number.
    let inbox: Mutex<[(reading: CheckReading, query: CheckQuery)]> = Mutex([])
    let consumers = AsyncStream.makeStream(of: String?.self, bufferingPolicy: .bufferingNewest(1))
    await withDiscardingTaskGroup { group in
      for key in [ReservedKeys.rollout(of: source), ReservedKeys.decision(of: source)] {
        group.addTask { await watch(key, ringing: changes, on: clock) }
      }
      group.addTask {
        await consumers.stream.forLatest { folder in
          guard let folder else { return }
          async let _: Void = watch(
            ReservedKeys.suspension(of: source), ringing: changes, on: clock)
          await watch(folder, ringing: changes, on: clock)
        }
      }
      var monitor: RolloutMonitor = RolloutMonitor(reconciler, source: source)
      var isFailing: Bool = false
      while !Task.isCancelled {
        for result in inbox.withLock({ exchange(&$0, with: []) }) {
          monitor.take(result.reading, for: result.query)
        }
        let start: Duration = reconciler.clock.uptime()
        let poll: RolloutMonitor.Poll = await monitor.poll()
        let isRunning: Bool = monitor.record?.isMonitored == true
        if let error = poll.failure, isRunning, !isFailing, !Task.isCancelled { failed(error) }
        isFailing = poll.failure != nil
        if poll.wakesLoop { doorbell.ring(.rollout) }
        consumers.continuation.yield(isRunning ? monitor.record?.consumers : nil)
        for query in poll.checks {
          group.addTask { @Sendable in
            guard let check: RolloutCheck = reconciler.rollout.checks[query.request.name] else {
              return
            }
            let reading: CheckReading = await check.evaluate(query.request)
            inbox.withLock { $0.append((reading, query)) }
            changes.ring(.rollout)
          }
        }
        // Consumers that keep changing their records must not keep the reconciler busy.
        let rest: Duration = min(
          poll.pause, MonitorLimits.retryPause / 4,
          max(MonitorLimits.shortestPause, reconciler.clock.uptime() - start))
        if isRunning, (try? await clock.sleep(for: rest)) == nil { break }
        _ = await changes.wait(atMost: isRunning ? poll.pause - rest : poll.pause, on: clock)
      }
    }
  }

  private func watch(_ prefix: String, ringing bell: Doorbell, on clock: some Clock<Duration>) async
  {
    repeat {
      // A new watch reports itself, so a change during the pause is found.
      try? await reconciler.target.watch(under: prefix) { _, _ in bell.ring(.rollout) }
      bell.ring(.rollout)
    } while (try? await clock.sleep(for: MonitorLimits.retryPause)) != nil && !Task.isCancelled
  }
}
