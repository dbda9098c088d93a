public import Compiler
public import RecordModel
import Records

/// A reconciler of one source: it applies the commits to a target in first-parent order, each as one
/// transaction.
public struct SourceReconciler: Sendable {
  let source: any ConfigSource
  let target: any ConfigTarget
  /// Private, because its compilations have all keys of the repository.
  private let cache: CompileCache
  let clock: ReconcilerClock
  let secrets: SecretAccess
  let memory = ReconcilerMemory()
  /// Nil if a daemon keeps its watermark only in memory.
  package var watermarks: WatermarkStorage?
  package var rollout: RolloutOptions = RolloutOptions()
  /// Nil if the source has no token for its Git provider.
  package var provider: ReviewProvider?

  /// - Parameters:
  ///   - clock: decides when changes are frozen.
  ///   - cache: keeps compiled files from one commit to the next.
  public init(
    source: some ConfigSource, target: some ConfigTarget, clock: ReconcilerClock,
    cache: CompileCache = CompileCache(), secrets: SecretAccess = .none
  ) {
    self.secrets = secrets
    self.cache = cache
    self.clock = clock
    self.source = source
    self.target = target
  }

  /// Returns the cache whose compilations have the keys that a run publishes.
  func cache(for options: ReconcileOptions) -> CompileCache {
    cache.publishing(only: options.scope?.only ?? .all)
  }

  func reviews(for options: ReconcileOptions) -> Reviews {
    if options.plansAhead || options.followsCheckout || options.reviewOverride != nil {
      return .presumed
    }
    return provider.map { .from($0) } ?? .unavailable
  }

  /// Applies the commits that the store lacks, and restores keys that other clients have changed.
  ///
  /// - Parameters:
  ///   - began: gets the number of commits to judge.
  ///   - finished: gets each commit and its result, in order.
  /// - Throws: `ReconcileError`, or the source's error. Commits that were applied before stay applied.
  public func run(
    _ options: ReconcileOptions, began: (Int) -> Void = { _ in },
    finished: @escaping (CommitFacts, CommitResult) -> Void = { _, _ in }
  ) async throws -> ReconcileReport {
    try await run(options, from: try await open(options), began: began, finished: finished)
  }

  func run(
    _ options: ReconcileOptions, from opening: Opening, began: (Int) -> Void = { _ in },
    finished: @escaping (CommitFacts, CommitResult) -> Void
  ) async throws -> ReconcileReport {
    try await recordingStops(options) {
      let cache: CompileCache = cache(for: options)
      let reader = StateReader(target: target, source: opening.name) { [source] commit in
        (try? await source.tree(of: commit)).flatMap { compileValues($0, cache: cache).keySpace }
      }
      // The state is kept again at the end of the run. After a failure, the next run reads the store.
      let run = SourceRun(
        self, options, reader, to: opening,
        from: try await reader.read(knowing: memory.take(\.actual)))
      try run.store.actual.check(scope: options.scope ?? .whole)
      try await loadWatermark(for: opening, in: run.store.actual)
      try await run.restore.suspendIfRestored()
      try await run.restore.prepareRebuild()
      defer {
        if run.store.actual.head != nil { memory.hasLed = true }
        run.restore.noteWatermark()
      }
      try await run.complete(began: began, finished: finished)
      memory.actual = run.store.actual
      run.secrets.stage.endRun()
      memory.secrets = run.secrets.stage
      memory.name = opening.name
      let report = run.report
      try await note(
        report.state, of: opening.name, lookedForDrift: report.lookedForDrift,
        drifted: report.drift.contested + report.drift.reported, obstacle: report.obstacle,
        isIdle: report.isFreezeIdle)
      return report
    }
  }

  /// Runs `body`, and records an error that stops the source.
  ///
  /// The error is recorded only under the name of an earlier run or of the options: the name in a new
  /// commit may belong to another source.
  func recordingStops<Value>(
    _ options: ReconcileOptions, _ body: () async throws -> Value
  ) async throws -> Value {
    do {
      return try await body()
    } catch let error as ReconcileError where error.needsDecision {
      let isDoubted =
        options.isRepeated && error.unknownHead != nil
        && error.unknownHead != options.confirmedHead
      guard !isDoubted, let known = options.name ?? memory.name else { throw error }
      // A single run tells its caller, and leaves no trace of a source that it could not create.
      var mustNote = options.isRepeated
      if !mustNote { mustNote = (try? await RecordReader(target).head(of: known)) != nil }
      if mustNote { try? await note((.stopped, "\(error)"), of: known) }
      throw error
    }
  }
}

extension ReconcileReport {
  /// The state of the source for its record in the store.
  var state: (kind: StateRecord.Kind, message: String) {
    if let suspension { return (.suspended, "by \(suspension.by): \(suspension.reason)") }
    if let freeze { return (.frozen, "until \(freeze.endText) (freeze window '\(freeze.window)')") }
    if let staleness { return (.stale, staleness) }
    if let impasse = waitReason.impasse { return (.stopped, impasse) }
    if let message: String = reviewWait?.message { return (.stale, message) }
    if let message = drift.openMessage { return (.drifted, message) }
    if let secretProblem { return (.stale, secretProblem) }
    return (.running, "")
  }
}
