import Compiler
import RecordModel
import Records

extension SourceRun {
  /// Writes a commit's keys and records to the store in one transaction.
  ///
  /// - Parameter access: the changes of users and roles; nil if access.yaml is the same.
  func apply(
    _ desired: KeySpace, in turn: CommitTurn, _ verdict: CommitJudge.Verdict,
    _ secrets: SecretWrites, _ marks: MarkPlan, _ access: AccessPlan?
  ) async throws -> (revision: Int64, plan: Plan) {
    let facts: CommitFacts = turn.facts
    let earlier: StoredRecord? =
      turn.files == nil ? try await reader.applications(of: facts.commit) : nil
    let application: Plan.Application = earlier == nil ? .first : .again
    var plan = Reconciler.plan(desired, for: facts.commit, on: actual, application)
    plan.deletes.removeAll(where: verdict.compilation.settings.delegated.contains)
    plan.add(secrets, on: actual)
    plan.add(marks, from: desired)
    plan.addPlaces(
      in: desired, self.secrets.access, on: actual, after: try await formerValues(before: plan))
    plan.changes?.list(marks.types)
    plan.access = access?.differences ?? []
    var record: CommitRecord = plan.record(
      facts, at: now, signedBy: verdict.signer, over: turn.freezeOverride,
      branch: source.branch ?? actual.branch, prefix: verdict.compilation.settings.prefix,
      access: access)
    record.delegated = verdict.compilation.settings.delegated
    record.directory = source.directory
    record.describe(turn)

    if turn.files?.isAhead == true { record.baseRevision = actual.baseRevision }
    if let earlier { record.add(applications: earlier) }
    if !options.plansAhead {
      record.lineage = try await lineage(of: record)
      try await noteRestore(in: &record, for: turn, under: verdict.compilation.settings.rollbacks)
      record.rollout?.replacesRejected =
        await hasRejectingConsumers(before: turn.passage?.outcome) ? true : nil
      try await provenance(of: plan, publishing: desired, in: turn, application).write(to: &record)
      record.undoes = await revisions(
        undoneBy: desired,
        claimedBy: turn.revert ?? verdict.revert ?? turn.included.last(where: \.claimsRevert))
    }
    func write() async throws -> (revision: Int64, rest: [MarkEdit]) {
      try await commit(
        plan.transaction(record, access: access, on: actual).merging(turn.passage?.edits),
        of: turn.files?.commit ?? facts.commit, marks, publishing: desired)
    }
    let written: (revision: Int64, rest: [MarkEdit])
    do {
      written = try await write()
    } catch ReconcileError.target(let failure)
      where failure.cause == .tooLarge && record != record.withoutKeyLists
    {
      record = record.withoutKeyLists
      written = try await write()
    }
    if let access {
      actual.appliedAccess = try await reader.appliedAccess(after: access)
      actual.soundAccess = nil
    }
    actual.take(plan, recordedAs: record, revision: written.revision)
    actual.published = desired
    await finishMarks(written.rest, of: marks)
    return (written.revision, plan)
  }

  /// Returns true if a consumer rejects the staged keys that a commit is about to replace.
  private func hasRejectingConsumers(before outcome: RolloutOutcome?) async -> Bool {
    guard let outcome, outcome.result != .reverted else { return false }
    // A skip must work even if the records can't be read.
    let items: [StoredItem] =
      (try? await target.items(under: Array(ReservedKeys.consumers(of: report.prefix.inside).utf8)))
      ?? []
    return ConsumerRecord.all(in: items.map { ($0.key, $0.value, $0.lease) }).contains { record in
      record.rejected != nil
        && outcome.folders.contains { $0.hasPrefix(record.prefix) || record.prefix.hasPrefix($0) }
    }
  }

  /// Returns the value of `CommitRecord.undoes` for the next revision.
  private func revisions(undoneBy desired: KeySpace, claimedBy revert: CommitFacts?) async
    -> [Int64]?
  {
    guard let revert, let live: KeySpace = await compileLive()?.keySpace else { return nil }
    let judge: CommitJudge = makeJudge()
    do {
      return try await judge.live.undoing(
        from: live, to: desired, claimedBy: revert, in: judge.files)?.recorded ?? []
    } catch {
      // A valid rollback must not fail for its record. Readers then go by the message.
      return nil
    }
  }

  /// Returns the summary of the earlier commits for the record of the next one.
  private func lineage(of next: CommitRecord) async throws -> LineageRecord {
    guard let head = actual.head else { return LineageRecord(after: 0) }
    var isDescendant: Bool = next.files != nil || next.facts.parents.contains(head)
    // If the source can't tell, the commit counts as a rewrite, which only costs readers more requests.
    if !isDescendant {
      isDescendant = (try? await source.isAncestor(head, of: next.facts.commit)) == true
    }
    let rewrite: Int64 =
      isDescendant
      ? actual.headRecord?.lineage?.after ?? actual.headRevision - 1 : actual.headRevision
    return try await reader.records.lineage(of: actual.source, head: actual.headRecord)
      .summary(for: next, after: rewrite)
  }

  /// Commits the transaction. If the outcome is unknown, the store's head tells it.
  func commit(
    _ transaction: StoreTransaction, _ commit: CommitID
  ) async throws -> Int64 {
    var failure = StoreFailure.unavailable("no attempt was made")
    for _ in 0..<SourceRun.attempts {
      do {
        switch try await target.commit(transaction) {
        case .applied(let revision): return revision
        case .fenced:
          // An earlier attempt of this call may have moved the head.
          let head = try await reader.head()
          if let head, head.commit == commit, head.revision > actual.headRevision {
            return head.revision
          }
          throw ReconcileError.fenced(source: actual.source)
        }
      } catch let error as StoreFailure {
        if error.kind == .refused { throw ReconcileError.target(error) }
        failure = error
        guard let head = try? await reader.head() else { continue }
        if head.commit == commit, head.revision > actual.headRevision { return head.revision }
        // The head has not moved. Should this attempt still take effect later, the next one is
        // fenced.
      }
    }
    throw ReconcileError.target(failure)
  }

  /// Refuses a commit, and records its findings.
  func refuse(
    _ facts: CommitFacts, _ findings: [Diagnostic]
  ) async throws -> CommitResult {
    try await record(findings, of: facts)
    return .refused(findings)
  }

  /// Records that a commit was refused: once, and again if another commit was applied since.
  private func record(_ findings: [Diagnostic], of facts: CommitFacts) async throws {
    guard actual.refusals[facts.commit] == nil else { return }
    let key = Array((ReservedKeys.refusals(of: actual.source) + facts.commit.text).utf8)
    let former: Int64 = try await target.item(key)?.modRevision ?? 0
    guard former <= actual.appliedRevision else {
      actual.refusals[facts.commit] = former
      return
    }
    // An operator may reject a commit because its files can't be read.
    let tree = try? await source.tree(of: facts.commit)
    var record = RefusalRecord(facts: facts, diagnostics: findings, in: tree, refusedAt: now)
    // The record outlasts a later `auth enable`, which roles in Git foreshadow.
    let hasRoles: Bool = actual.access != nil || tree?.file(at: Settings.accessFileName) != nil
    if await target.restrictsAccess() || hasRoles {
      record.withholdFileContents(live: actual.head, directory: source.directory)
    }
    let value = try ReservedKeys.encode(record)
    // The fence lets only one reconciler write the record.
    let transaction = StoreTransaction(
      fences: [.init(key: key, modRevision: former)], puts: [(key, value)], deletes: [])
    var failure: StoreFailure?
    for _ in 0..<SourceRun.attempts {
      do {
        switch try await target.commit(transaction) {
        case .applied(let revision): actual.refusals[facts.commit] = revision
        // Another reconciler has written the record, or an earlier attempt of this call.
        case .fenced: actual.refusals[facts.commit] = actual.headRevision + 1
        }
        return
      } catch let error as StoreFailure {
        failure = error
      }
    }
    if let failure { throw ReconcileError.target(failure) }
  }
}

extension ActualState {
  mutating func take(_ puts: [Plan.Put], revision: Int64) {
    for put in puts {
      let key = Array(put.path.text.utf8)
      items[put.path] = StoredItem(
        key: key, value: put.value,
        createRevision: items[put.path]?.createRevision ?? revision, modRevision: revision,
        put.secret.map { .encrypted($0) } ?? .plain)
      ownership.markOwned(key)
    }
  }

  /// Updates the state to the store's content after the plan was applied.
  mutating func take(_ plan: Plan, recordedAs record: CommitRecord, revision: Int64) {
    take(plan.puts, revision: revision)
    for path in plan.deletes {
      items[path] = nil
      ownership.markOwned(Array(path.text.utf8))
    }
    ownership.add(commitAt: revision, keeping: items.values)
    headRevision = revision
    amendment = record.files == nil ? nil : record
    guard amendment == nil else { return }
    refusals = [:]
    head = plan.commit
    headRecord = record
    appliedRevision = revision
  }
}

extension RejectionRecord {
  func finding(of commit: CommitID) -> Diagnostic {
    Diagnostic(
      .commitRejected, at: SourceSpan(file: Settings.fileName),
      "\(by) rejected commit \(commit.short): \(reason)",
      hint: "later commits include its changes unless they revert them")
  }
}

extension CommitRecord {
  fileprivate mutating func describe(_ turn: CommitTurn) {
    rollout = turn.passage?.outcome
    files = turn.files
    replayEnd = turn.replayEnd
    guard !turn.included.isEmpty else { return }
    includes = turn.included.suffix(Self.includedLimit).map { included in
      var brief: CommitFacts = included
      brief.body = nil
      return brief
    }
  }

  /// The record for a commit that would otherwise be too large. Readers report what it lacks.
  fileprivate var withoutKeyLists: CommitRecord {
    var record: CommitRecord = self
    record.changes?.keys = nil
    record.changes?.types = nil
    record.includes = nil
    if credits != nil || provenance?.unchanged != nil || provenance?.unknown != nil {
      record.credits = nil
      record.provenance = ProvenanceRecord(rest: .unknown)
    }
    return record
  }
}
