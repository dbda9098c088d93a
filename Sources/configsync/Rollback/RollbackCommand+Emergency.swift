import Checkout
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
  func rollBackWithoutGit(_ request: RollbackRequest, in found: Delivery.Resolution) async throws {
    guard let status: SourceStatus = found.status else {
      throw CommandFailure(
        .unknown, "the store has no source for this repository; pass its name with --source")
    }
    let clone: GitRepository? = found.repository.flatMap {
      try? GitRepository($0.path, directory: status.directory)
    }
    try await cluster.withClient { client in
      do {
        try await rollBack(request, of: status, clone: clone, in: client)
      } catch let refusal as OperationError {
        throw CommandFailure(.no, "nothing was changed: \(printableLine(refusal.description))")
      } catch let failure as StoreFailure {
        throw Self.explanation(of: failure, source: status.name)
      }
    }
  }

  private func rollBack(
    _ request: RollbackRequest, of status: SourceStatus, clone: GitRepository?,
    in client: ConfigClient
  ) async throws {
    let store = EtcdConfigTarget(client)
    let rollback = try await EmergencyRollback(
      for: request, of: StoredSource(status: status, records: client.records()),
      clone: clone, reading: { try await store.items(under: $0, at: $1) })
    let report = RollbackReport(source: status.name, preview: rollback.preview, form: form)
    if rollback.hold != nil {
      report.printPreview(title: nil)
      guard !dryRun else { return try report.finishDryRun() }
      try confirm("Write this to source \(status.name), bypassing Git", preview: rollback.preview)
    }
    let outcome: EmergencyRollback.Outcome? = try await deliver(rollback, to: client)
    guard let outcome, let hold: EmergencyHold = rollback.hold else {
      if rollback.preview.manualStep != nil { report.printPreview(title: nil) }
      return try report.finish(
        .unchanged(
          rollback.preview, otherwise: "live: the keys already have the values of that rollback"))
    }
    // The rollback has succeeded, even if its advice can't be read.
    let fix: String =
      (try? await client.records().status(of: status.name))?.emergencyFix
      ?? "see 'configsync status'"
    if rollback.preview.changes?.contains(where: \.hasSecret) == true {
      report.say(
        "if that conflicts with a later secret, set the value again with 'configsync secret seal' or 'sops set'"
      )
    }
    report.say(
      rollback.undoesTakeover
        ? "source \(status.name) is suspended: commit these values, and then run 'configsync resume --source \(status.name) --reason TEXT --force'"
        : "source \(status.name) is suspended until its branch has this rollback: \(fix)")
    try report.finish(
      DeliveryOutcome(
        live: "live: revision \(outcome.revision) restores these keys as of "
          + (hold.lostCommit.map { "commit \($0.short)" } ?? "revision \(hold.revision)"),
        revision: outcome.revision))
    // A reconciler withdraws the rollout in its next run.
    guard !outcome.hasReleasedCanaries,
      await cluster.session(of: client).sync(status.name) == nil
    else { return }
    throw CommandFailure(
      .unknown,
      "canaries keep a staged commit until their selection expires, because no reconciler responds and this user "
        + "lacks write permission on \(CandidateKeys.prefix)\(status.headRecord?.path.inside ?? "/")"
    )
  }

  /// At a full quota, this disarms the alarm for the one write, after which the members raise it again. Compacting
  /// first would discard the values that the rollback needs.
  private func deliver(_ rollback: EmergencyRollback, to client: ConfigClient, attempts: Int = 5)
    async throws -> EmergencyRollback.Outcome?
  {
    do {
      return try await rollback.deliver(
        to: EtcdConfigTarget(client), by: cluster.operatorName, reason: reason ?? "",
        at: timestamp(secondsSince1970: ReconcilerClock.system.now()))
    } catch let failure as StoreFailure where failure.cause == .noSpace && attempts > 1 {
      guard (try? await client.disarmSpaceAlarms()) != nil else { throw failure }
      return try await deliver(rollback, to: client, attempts: attempts - 1)
    }
  }

  private static func explanation(of failure: StoreFailure, source: String) -> CommandFailure {
    switch failure.cause {
    case .compacted:
      CommandFailure(
        .no,
        "nothing was changed: the earlier values were compacted. In any clone, run 'git revert "
          + "COMMIT', then 'configsync apply --source \(source)'; neither needs the Git server")
    case .noSpace:
      CommandFailure(
        .no,
        "nothing was changed: the store is at its quota. Repeat the command with the role root, or raise the quota. Don't compact first, which discards the earlier values"
      )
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
