public import Logging
public import Reconciler
import RecordModel
import Records
import ServiceLifecycle
import Synchronization
import TextCoding

extension ReconcileLoop {
  /// Runs the loop until the task is cancelled or the process shuts down. Its events are logged,
  /// sent to the announcer and counted in the figures.
  public func run(
    logger: Logger, announcer: Announcer? = nil, figures: SourceFigures? = nil
  ) async {
    await run(logger: logger, announcer: announcer, figures: figures, watcher: nil)
  }

  /// - Parameter watcher: follows the source's rollouts; nil to report none.
  func run(
    logger: Logger, announcer: Announcer?, figures: SourceFigures?, watcher: RolloutWatcher?,
    observer: (@Sendable (SourceEvent) -> Void)? = nil
  ) async {
    let log = ReconcileLog(logger, announcer, figures, observer: observer)
    await cancelWhenGracefulShutdown {
      async let _: Void = log.followRollouts(with: watcher)
      await run(on: ContinuousClock(), finished: log.tell, ended: log.tell)
    }
  }
}

/// Log of a reconcile loop. A lasting condition is logged once, when it begins.
private final class ReconcileLog: Sendable {
  /// Limit of keys that a log line names.
  private static let namedKeys = 10
  /// Message for a source that is in sync. Users' scripts wait for its words "in step".
  fileprivate static let synced: Logger.Message = "synced: the store is in step with Git"

  private let logger: Logger
  private let journal: EventJournal
  private let figures: SourceFigures?
  private let announcer: Announcer?
  /// Holder of the lease while this reconciler rests, "" if the holder is unknown; nil while this
  /// reconciler works.
  private let rests = Mutex<String?>(nil)
  /// Set once the log has said that this resting reconciler can't read its source.
  private let isBlind = Mutex(false)
  /// Yields the source's name in the store after each run.
  private let names = AsyncStream.makeStream(of: String.self, bufferingPolicy: .bufferingNewest(1))

  init(
    _ logger: Logger, _ announcer: Announcer?, _ figures: SourceFigures?,
    observer: (@Sendable (SourceEvent) -> Void)?
  ) {
    self.logger = logger
    self.figures = figures
    self.announcer = announcer
    journal = EventJournal { event in
      if !event.isStatusOnly { logger.log(event) }
      announcer?.announce(event)
      figures?.note(event)
      observer?(event)
    }
  }

  /// Reports rollouts from the first run on, until the task is cancelled.
  func followRollouts(with watcher: RolloutWatcher?) async {
    guard let watcher, let source = await names.stream.first(where: { _ in true }) else { return }
    await watcher.run(source: source) { [self] rollouts in
      figures?.note(rollouts)
      journal.note(rollout: rollouts.current)
    }
  }

  @Sendable func tell(_ facts: CommitFacts, _ result: CommitResult) { journal.note(facts, result) }

  @Sendable func tell(_ outcome: ReconcileLoop.Outcome) {
    if case .finished(let report) = outcome {
      rests.withLock { $0 = nil }
      announcer?.notePrefix(report.prefix.isBare ? "/" : report.prefix.inside)
    }
    switch outcome {
    case .finished(let report) where report.applied > 0:
      let timings = report.timings
      logger.info(
        "processed new commits",
        metadata: [
          "applied": "\(report.applied)", "refused": "\(report.refused)",
          "fetch-ms": "\(Self.milliseconds(timings.fetch))",
          "compile-ms": "\(Self.milliseconds(timings.compile))",
          "commit-ms": "\(Self.milliseconds(timings.commit))",
        ])
    case .failed(let error, let pause):
      logger.warning(
        "reconciliation failed", metadata: ["error": "\(error)", "retry": "\(pause.roundedText)"])
    case .finished(let report) where report.rollout != nil || report.awaitsAnswers: break
    case .finished(let report):
      logger.debug(Self.synced, metadata: ["head": "\(report.head?.short ?? "none")"])
    case .resting(let holder):
      let isNews = rests.withLock { last in
        defer { last = holder ?? "" }
        return last != holder ?? ""
      }
      if isNews, let holder {
        logger.notice("on standby; another reconciler is active", metadata: ["holder": "\(holder)"])
      } else if holder == nil {
        logger.debug("unable to reconcile; another reconciler may take over")
      }
    case .stale(let error):
      // A working reconciler logs this as an event of the journal instead.
      guard rests.withLock({ $0 != nil }), isBlind.withLock({ !$0 }) else { break }
      isBlind.withLock { $0 = true }
      logger.warning("this standby can't read the source", metadata: ["error": "\(error)"])
    case .fetched: isBlind.withLock { $0 = false }
    case .stalled(let error, _) where error is StallError && rests.withLock({ $0 != nil }):
      // The journal reports only for the active reconciler.
      logger.error("this standby is hung", metadata: ["error": "\(error)"])
    case .alone, .stalled: break
    }
    figures?.note(outcome)
    journal.note(outcome)
    if case .finished(let report) = outcome { names.continuation.yield(report.source) }
  }

  private static func milliseconds(_ duration: Duration) -> String {
    let parts = duration.components
    let tenths = parts.seconds * 10_000 + parts.attoseconds / 100_000_000_000_000
    return "\(tenths / 10).\(tenths % 10)"
  }

  fileprivate static func list(_ keys: [ConfigPath]) -> Logger.MetadataValue {
    "\(keys.map(\.text).prefix(namedKeys).joined(separator: ","))"
  }
}

extension Logger {
  /// Logs an event. Its kind is in the metadata, for programs that read the log as JSON.
  fileprivate func log(_ event: SourceEvent) {
    var facts: Logger.Metadata = ["event": "\(event.kind.rawValue)"]
    facts["commit"] = event.commit.map { "\($0.short)" }
    facts["revision"] = event.revision.map { "\($0)" }
    switch event.kind {
    case .applied:
      facts["puts"] = "\(event.puts)"
      facts["deletes"] = "\(event.deletes)"
      facts["author"] = event.facts.map { "\($0.changeAuthor.name)" }
      facts["subject"] = event.facts.map { "\($0.title)" }
      notice("applied a commit", metadata: facts)
      for found in event.warnings {
        warning(
          "a commit went live with a warning; 'configsync validate' explains it",
          metadata: [
            "commit": "\(event.commit?.short ?? "")", "code": "\(found.code.rawValue)",
            "place": "\(found.span.file):\(found.span.start.line)",
          ])
      }
    case .refused:
      facts["finding"] = "\(event.message)"
      facts["author"] = event.facts.map { "\($0.changeAuthor.name)" }
      error("refused a commit", metadata: facts)
    case .superseded: notice("skipped a superseded commit", metadata: facts)
    case .corrected:
      logRestoredAccess(event.restoredAccess, facts)
      guard event.restoredAccess.isEmpty || event.keys.count > 1 else { break }
      facts["keys"] = ReconcileLog.list(event.keys)
      facts["count"] = "\(event.keys.count)"
      notice("corrected drift", metadata: facts)
    case .refreshed:
      facts["keys"] = ReconcileLog.list(event.keys)
      notice("refreshed secrets", metadata: facts)
    case .running where event.rollout != nil:
      info("reconciling; a commit has not passed its rollout", metadata: facts)
    case .running: info(ReconcileLog.synced, metadata: facts)
    case .suspended: notice("suspended", metadata: facts.merging(event))
    case .frozen: notice("changes are frozen", metadata: facts.merging(event))
    case .stale:
      warning(
        "failed to read the source; using the last fetched commit", metadata: facts.merging(event))
    case .drifted:
      facts["keys"] = ReconcileLog.list(event.keys)
      facts["count"] = "\(event.keys.count)"
      warning("drift detected", metadata: facts.merging(event))
    case .stopped:
      error("reconciliation stopped; operator action is required", metadata: facts.merging(event))
    case .staged, .advanced, .stalled, .approval, .aborted: logRollout(event, facts)
    // `ReconcileLog` has already logged each failure.
    case .failing: break
    }
  }

  private func logRollout(_ event: SourceEvent, _ facts: Logger.Metadata) {
    let facts: Logger.Metadata = facts.merging(["state": "\(event.message)"]) { $1 }
    switch event.kind {
    case .staged: notice("staged a commit", metadata: facts)
    case .stalled: warning("the rollout is stalled", metadata: facts)
    case .approval: notice("the rollout is awaiting approval", metadata: facts)
    case .aborted: error("the rollout failed", metadata: facts)
    default: notice("the rollout advanced", metadata: facts)
    }
  }

  private func logRestoredAccess(_ changes: [String], _ facts: Logger.Metadata) {
    let message: Logger.Message = "restored users and roles to match access.yaml"
    for change in changes.prefix(AccessDifference.recorded) {
      warning(message, metadata: facts.merging(["change": "\(oneLine(change))"]) { $1 })
    }
    let rest: Int = changes.count - AccessDifference.recorded
    if rest > 0 { warning(message, metadata: facts.merging(["change": "\(rest) more"]) { $1 }) }
  }
}

extension Logger.Metadata {
  fileprivate func merging(_ event: SourceEvent) -> Logger.Metadata {
    merging(["reason": "\(event.message)"]) { $1 }
  }
}
