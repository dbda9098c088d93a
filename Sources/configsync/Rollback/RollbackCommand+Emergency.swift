import Compiler
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

extension RollbackCommand {
  /// Restores values from the store's history, and holds the source.
  func rollBackWithoutGit() async throws {
    let request: RollbackRequest = try request(in: nil)
    try await cluster.withClient { client in
      var search = RollbackSource()
      search.name = source ?? OperatorOptions.environmentSource
      if search.name == nil, case .undo(.revision(let number)) = request.goal {
        search.name = try await client.records().entries(at: [number])[number]?.source
      }
      if search.name == nil { search.name = try await client.defaultSource() }
      do {
        for status in try await search.candidates(in: client.records()) {
          try await rollBack(request, of: status, in: client)
        }
      } catch let refusal as OperationError {
        throw CommandFailure(.no, "nothing was changed: \(printableLine(refusal.description))")
      } catch let failure as StoreFailure {
        throw Self.explanation(of: failure, source: search.name ?? "NAME")
      }
    }
  }

  private func rollBack(
    _ request: RollbackRequest, of status: SourceStatus, in client: ConfigClient
  ) async throws {
    let store = EtcdConfigTarget(client)
    let rollback = try await EmergencyRollback(
      for: request, of: RollbackPlanner.Source(status: status, records: client.records()),
      commitNamed: { try? GitRepository(repo).resolve($0) },
      reading: { try await store.items(under: $0, at: $1) })
    var report = RollbackReport(source: status.name, preview: rollback.preview, form: form)
    if rollback.hold != nil {
      report.printPreview(title: nil)
      guard !dryRun else { return try report.finishDryRun() }
      try confirm("Write this to source \(status.name), bypassing Git", preview: rollback.preview)
    }
    let outcome: EmergencyRollback.Outcome? = try await rollback.deliver(
      to: store, by: cluster.operatorName, reason: reason ?? "",
      at: timestamp(secondsSince1970: ReconcilerClock.system.now()))
    report.isLive = true
    guard let outcome, let hold: EmergencyHold = rollback.hold else {
      if rollback.preview.manualStep != nil { report.printPreview(title: nil) }
      return try report.finishUnchanged("live: the keys already have the values of that rollback")
    }
    // The rollback has succeeded, even if its advice can't be read.
    let fix: String =
      (try? await client.records().status(of: status.name))?.emergencyFix
      ?? "see 'configsync status'"
    report.say(
      rollback.undoesTakeover
        ? "source \(status.name) is suspended: commit these values, and then run 'configsync resume --source \(status.name) --reason TEXT --force'"
        : "source \(status.name) is suspended until its branch has this rollback: \(fix)")
    report.revision = outcome.revision
    try report.finish(
      "live: revision \(outcome.revision) restores these keys as of revision \(hold.revision)")
    // A reconciler withdraws the rollout in its next run.
    guard !outcome.hasReleasedCanaries,
      (try? await client.sync(status.name, by: cluster.operatorName, timeout: Self.syncTimeout))
        == nil
    else { return }
    throw CommandFailure(
      .unknown,
      "canaries keep a staged commit until their selection expires, because no reconciler responds and this user "
        + "lacks write permission on \(CandidateKeys.prefix)\(status.headRecord?.path.inside ?? "/")"
    )
  }

  private static func explanation(of failure: StoreFailure, source: String) -> CommandFailure {
    switch failure.cause {
    case .compacted:
      CommandFailure(
        .no,
        "nothing was changed: the earlier values were compacted. In any clone, run 'git revert "
          + "COMMIT', then 'configsync apply --source \(source)'; neither needs the Git server")
    case .permissionDenied:
      CommandFailure(
        .no,
        "nothing was changed: \(failure). An emergency rollback needs read and write permission on the "
          + "source's keys, their type marks and candidates, and \(ReservedKeys.source(source))")
    default:
      CommandFailure(
        failure.kind == .refused ? .no : .unknown, "\(failure). It is safe to repeat the command")
    }
  }
}
