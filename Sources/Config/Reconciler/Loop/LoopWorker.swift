import HostSystem
import RecordModel

/// A worker that carries out the actions of a `LoopState`.
struct LoopWorker {
  let reconciler: SourceReconciler
  let options: ReconcileOptions
  let doorbell: Doorbell
  let listener: StoreListener
  let monitor: StallMonitor?
  let rollouts: RolloutSupervisor
  let willRun: (@Sendable (_ source: String) async -> Void)?
  /// Nil if this reconciler always works.
  var election: Election?
  let finished: @Sendable (CommitFacts, CommitResult) -> Void

  /// Carries out an action.
  ///
  /// - Returns: the result; nil if the task was cancelled.
  mutating func perform(
    _ action: LoopState.Action, on clock: some Clock<Duration>
  ) async -> LoopState.Event? {
    Watchdog.noteProgress()
    switch action {
    case .fetch(let pause):
      if pause > .zero, (try? await clock.sleep(for: pause)) == nil { return nil }
      return await fetch()
    case .elect(let isFresh): return await elect(isFresh: isFresh)
    case .passOn:
      await election?.passOn()
      return .passedOn
    case .run(let run): return await reconcile(run)
    case .resign:
      await election?.resign()
      return .resigned
    case .wait(let end):
      let left = max(.zero, end - reconciler.clock.uptime())
      reconciler.source.closeFiles()
      Watchdog.noteProgress(allowing: left)
      let reasons = await doorbell.wait(atMost: left, on: clock)
      return .woke(reasons, keysHaveChanged: !listener.changes.seen.isEmpty)
    }
  }

  private func fetch() async -> LoopState.Event? {
    let start = reconciler.clock.uptime()
    do {
      try await reconciler.source.refresh()
      reconciler.memory.mirror = .verified
      return .fetched(reconciler.clock.uptime() - start, failure: nil)
    } catch is CancellationError {
      return nil
    } catch {
      reconciler.memory.mirror.noteFailedFetch(error)
      return .fetched(reconciler.clock.uptime() - start, failure: error)
    }
  }

  private mutating func elect(isFresh: Bool) async -> LoopState.Event? {
    let tip = try? await reconciler.source.tip()
    do {
      let answer = try await election?.ask(isFresh: isFresh)
      // A standby that can't read the records or the repository tries again at its next poll.
      if case .rests? = answer { try? await reconciler.watchForRestore(options) }
      return .elected(answer ?? .works(canResign: false, nil), tip: tip)
    } catch is CancellationError {
      return nil
    } catch {
      return .failed(error, tip: tip)
    }
  }

  /// Returns false if the store's source of that name may belong to another repository. The run then
  /// reports why.
  private func isOwnSource(_ opening: SourceReconciler.Opening) async -> Bool {
    if options.name != nil { return true }
    return (try? await reconciler.kinship(opening, isFresh: true)) == .ours
  }

  private func reconcile(_ run: LoopState.Run) async -> LoopState.Event? {
    let changes = listener.changes.seen
    var options = options
    options.looksForDrift = run.looksForDrift || !changes.isEmpty
    options.staleness = run.staleness
    options.confirmedHead = run.confirmedHead
    var tip = run.opening?.tip
    // A rollout is monitored even if the repository can't be read.
    if let name: String = options.name { rollouts.follow(source: name) }
    do {
      if tip == nil { tip = try? await reconciler.source.tip() }
      let opening = if let known = run.opening { known } else { try await reconciler.open(options) }
      tip = opening.tip
      listener.follow(source: opening.name)
      monitor?.follow(source: opening.name)
      await election?.announce(opening.name)
      if let willRun, await isOwnSource(opening) {
        rollouts.follow(source: opening.name)
        await willRun(opening.name)
      }
      let report = try await reconciler.run(options, from: opening, finished: finished)
      listener.changes.forget(own: report.revisions)
      if report.lookedForDrift { listener.changes.forget(changes) }
      listener.follow(prefix: report.prefix)
      rollouts.follow(source: opening.name)
      return .ran(report)
    } catch is CancellationError {
      return nil
    } catch {
      return .failed(error, tip: tip)
    }
  }
}
