import Compiler
import RecordModel
import Records

/// Everything that the gate may ask of a run.
///
/// It has one implementation, and is a protocol so that the compiler enforces the boundary: the gate
/// can read the run's state, but can't assign to it or apply a commit.
protocol GateHost: AnyObject {
  var source: any ConfigSource { get }
  var target: any ConfigTarget { get }
  var reader: StateReader { get }
  var clock: ReconcilerClock { get }
  var options: ReconcileOptions { get }
  var rolloutOptions: RolloutOptions { get }
  var now: String { get }
  var tip: CommitID { get }
  var actual: ActualState { get }
  var timeline: TimelineReader { get }
  var secrets: SecretStage { get }
  var directoryMismatch: ReconcileError? { get }

  // MARK: Validation

  func commits() async throws -> [CommitID]
  func makeJudge() -> CommitJudge
  func summary(of commit: CommitID, by judge: CommitJudge) async throws -> RefusalCache.Summary
  func compileState(of commit: CommitID) async throws -> PublishedState?
  /// Returns the errors of a commit that was refused after the live one; nil if they are unknown.
  func cachedRefusal(of commit: CommitID) -> [Diagnostic]?
  /// Checks a waiting commit against the store, without effect on the run.
  func preview(_ verdict: CommitJudge.Verdict) async throws -> SourceRun.Validation
  func openSecrets(of commit: CommitID) async throws -> OpenedKeys
  func premises(
    of diagnostics: [Diagnostic], after verdict: CommitJudge.Verdict, given: [RefusalPremise]
  ) -> [RefusalPremise]
  func hold(_ premises: [RefusalPremise]) async throws -> Bool

  // MARK: Records

  func report(
    refused facts: CommitFacts, _ diagnostics: [Diagnostic], to observer: SourceRun.Observer)
    async throws
  func forgetRefusal(of commit: CommitID)
  /// - Throws: `ReconcileError.fenced` if the head or the suspension has changed.
  func rereadRejections() async throws
  /// Shows a source with an emergency rollback as suspended exactly while no commit includes it.
  func noteBranch(includesRollback: Bool) async throws
}

extension SourceRun: GateHost {
  func cachedRefusal(of commit: CommitID) -> [Diagnostic]? { refusalCache.diagnostics(of: commit) }

  func preview(_ verdict: CommitJudge.Verdict) async throws -> Validation {
    // These describe the live commit's secrets.
    let look: (next: Duration?, problem: String?) = (secrets.nextLook, report.secretProblem)
    defer { (secrets.nextLook, report.secretProblem) = look }
    return try await validate(verdict)
  }

  func openSecrets(of commit: CommitID) async throws -> OpenedKeys {
    await secrets.open(
      compileValues(try await source.tree(of: commit), cache: cache), of: actual.source)
  }

  func report(refused facts: CommitFacts, _ diagnostics: [Diagnostic], to observer: Observer)
    async throws
  {
    let result: CommitResult = try await refuse(facts, diagnostics)
    report.count(result, of: facts.commit)
    observer(facts, result)
  }

  func forgetRefusal(of commit: CommitID) { actual.refusals[commit] = nil }

  func rereadRejections() async throws {
    let latest: ActualState = try await reader.read(knowing: actual)
    guard latest.headRevision == actual.headRevision,
      latest.suspensionRevision == actual.suspensionRevision
    else { throw ReconcileError.fenced(source: actual.source) }
    actual.rejections = latest.rejections
    actual.rejectionRevisions = latest.rejectionRevisions
  }

  func noteBranch(includesRollback: Bool) async throws {
    guard actual.mode == .rolledBack, var record: SuspensionRecord = actual.suspension,
      record.isSuspended == includesRollback
    else { return }
    record.isSuspended = !includesRollback
    record.by = "configsync"
    record.time = now
    record.reason = "\(includesRollback ? "a" : "no") valid commit includes the emergency rollback"
    try await write(record)
  }
}
