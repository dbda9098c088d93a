import Compiler
import RecordModel
import Records

/// A valid commit or rollback that is about to be written as one revision.
struct Publication {
  var facts: CommitFacts
  var verdict: CommitJudge.Verdict
  /// The earlier valid commits that share the revision, oldest first.
  var included: [CommitFacts] = []
  /// The keys in which those commits have changed a secret.
  var carriedSecrets: [ConfigPath] = []
  /// Set if the verdict is on these files instead of the commit's own, or if the head stays.
  var files: LiveFiles?
  /// Set for a rollback that goes first.
  var revert: RevertClaim?
  /// The last claim to be a revert among the commits.
  var claim: RevertClaim?
  /// See `CommitRecord.holdsConsumers`.
  var holdsConsumers: Bool = false
  var freezeOverride: CommitRecord.Override?
  /// The override of the rollout that it has passed.
  var reviewOverride: CommitRecord.Override?
  /// Nil if no staged key changes.
  var outcome: RolloutOutcome?
  /// The changes of rollout records that share the transaction.
  var edits = StoreTransaction()
  /// See `CommitRecord.replayEnd`.
  var replayEnd: CommitID?
  /// See `CommitRecord.changesScope`.
  var changesScope: Bool = false
  /// True if the commit doesn't concern the source. Its revision may still correct drift.
  var isUnrelated: Bool = false
}

/// Writes revisions, with their audit records.
struct RevisionWriter {
  let inputs: RunInputs
  let store: SourceStore
  let secrets: SecretSync
  let marks: MarkSync

  /// Writes a commit's keys and records to the store in one transaction.
  func write(_ publication: Publication, with writes: StoreValidator.Writes) async throws -> (
    revision: Int64, plan: Plan
  ) {
    let desired: KeySpace = writes.keys
    let facts: CommitFacts = publication.facts
    let earlier: StoredRecord? =
      store.actual.keepsHead(at: publication.files)
      ? nil : try await store.reader.applications(of: facts.commit)
    let application: Plan.Application = earlier == nil ? .first : .again
    var plan: Plan = try await plan(of: publication, writes, application)
    var record: CommitRecord = record(of: plan, in: publication, access: writes.access)
    let edits: StoreTransaction = await ScopeRecorder(inputs: inputs, store: store)
      .add(to: &record, publishing: desired).merging(publication.edits)
    if let earlier { record.add(applications: earlier) }
    if !inputs.options.plansAhead {
      try await addAudit(of: plan, publishing: desired, in: publication, application, to: &record)
    }
    plan.formerlyRefused = (record.includes ?? []).filter {
      $0.fate == .kept && store.actual.refusals.contains($0.facts.commit)
    }
    .suffix(BacklogLimits.batch).map(\.facts)
    func send() async throws -> (revision: Int64, rest: [MarkEdit]) {
      try await marks.commit(
        plan.transaction(record, access: writes.access, on: store.actual).merging(edits),
        of: publication.files?.commit ?? facts.commit, writes.marks, publishing: desired)
    }
    let written: (revision: Int64, rest: [MarkEdit])
    do {
      written = try await send()
    } catch ReconcileError.target(let failure)
      where failure.cause == .tooLarge && record != record.withoutKeyLists
    {
      record = record.withoutKeyLists
      written = try await send()
    }
    if let access: AccessPlan = writes.access {
      store.actual.appliedAccess = try await store.reader.appliedAccess(after: access)
      // No permissions have the revision 0, so without a known one the next run compares them.
      store.actual.soundAccess = store.actual.appliedAccess.matchedRevision ?? 0
    }
    store.actual.take(plan, recordedAs: record, revision: written.revision)
    store.actual.published = publication.changesScope ? nil : desired
    secrets.noteLook(at: writes.secrets.opened)
    await marks.finishMarks(written.rest, of: writes.marks)
    store.revisions.append(written.revision)
    store.hasApplied = true
    return (written.revision, plan)
  }

  private func record(of plan: Plan, in publication: Publication, access: AccessPlan?)
    -> CommitRecord
  {
    let settings: Settings = publication.verdict.compilation.settings
    var record: CommitRecord = plan.record(
      publication.facts, at: inputs.now, signedBy: publication.verdict.signer,
      over: publication.freezeOverride,
      branch: inputs.source.branch ?? store.actual.headRecord?.branch, prefix: settings.prefix,
      access: access)
    record.declaredPrefix = settings.declaredPrefix.map(CommitRecord.prefix)
    record.secretRepository = secrets.stage.access.repository ?? secrets.stage.recordedRepository
    record.delegated = settings.delegated
    record.directory = inputs.source.directory
    record.rollout = publication.outcome
    record.staged = (inputs.rollout.settings ?? settings.rollout)?.folders
    record.files = publication.files
    record.replayEnd = publication.replayEnd
    record.isUnrelated = plan.isUnrelated
    record.changesScope = publication.changesScope ? true : nil
    if publication.revert != nil && publication.files != nil
      || publication.changesScope && publication.files?.isAhead == true
    {
      record.baseRevision = store.actual.baseRevision
    }
    return record
  }

  private func plan(
    of publication: Publication, _ writes: StoreValidator.Writes, _ application: Plan.Application
  ) async throws -> Plan {
    var plan = Reconciler.plan(
      writes.keys, for: publication.facts.commit, on: store.actual, application)
    plan.deletes.removeAll(where: publication.verdict.compilation.settings.delegated.contains)
    plan.add(writes.secrets, on: store.actual)
    plan.add(writes.marks, from: writes.keys)
    // The other keys stay as they are: a freeze or `--drift report` may protect a manual write.
    if publication.changesScope, let old: KeyFilter = store.actual.headRecord?.scope.only {
      plan.puts.removeAll { old.contains($0.path) }
      plan.deletes.removeAll(where: old.contains)
    }
    var clear: [ConfigPath] = plan.formerPlaintexts(
      on: store.actual, after: try await formerValues(before: plan),
      carried: publication.carriedSecrets)
    if secrets.stage.access.allowsUnencrypted, plan.secrets != nil {
      clear = Set(clear + writes.secrets.opened.keys.map(\.path)).sorted()
    }
    plan.addPlaces(in: writes.keys, hiding: clear)
    plan.changes?.list(writes.marks.types)
    plan.access = writes.access?.differences ?? []
    plan.isUnrelated =
      publication.isUnrelated && plan.puts.isEmpty && plan.deletes.isEmpty && plan.access.isEmpty
    return plan
  }

  /// Adds the facts that only the audit trail and later rollbacks need.
  private func addAudit(
    of plan: Plan, publishing desired: KeySpace, in publication: Publication,
    _ application: Plan.Application, to record: inout CommitRecord
  ) async throws {
    record.lineage = try await lineage(of: record)
    record.gapEnd = store.actual.gapEnd
    record.cluster = store.actual.origin.recordedCluster
    record.holdsConsumers = publication.holdsConsumers ? true : nil
    record.rollout?.replacesRejected =
      await hasRejectingConsumers(before: publication.outcome) ? true : nil
    try await provenance(of: plan, publishing: desired, in: publication, application).write(
      to: &record)
    record.undoes = await revisions(undoneBy: desired, claimedBy: publication.claim)
    let base: CommitID? = await addOutcomes(of: publication, to: &record)
    let changed = Set((plan.puts.map(\.path) + plan.deletes).map(\.text))
    let included: [IncludedCommit] = await CarriedCommits(
      inputs: inputs, keys: desired, changed: changed, credits: record.credits ?? [],
      previousKeys: previousKeys
    )
    .list(in: publication, after: base)
    record.includes = included.isEmpty ? nil : included
    record.reverts = await revertedCommits(of: publication, carrying: included, publishing: desired)
    await addCancellations(by: publication, publishing: desired, to: &record)
    record.reviews = inputs.reviews.provider?.cache.facts.records(for: record)
    record.reviewOverride = inputs.options.reviewOverride ?? publication.reviewOverride
  }

  /// Returns true if a consumer rejects the staged keys that a commit is about to replace.
  private func hasRejectingConsumers(before outcome: RolloutOutcome?) async -> Bool {
    guard let outcome, outcome.result != .reverted,
      let prefix: ConfigPath = store.actual.headRecord?.path
    else { return false }
    // A skip must work even if the records can't be read.
    return ((try? await store.target.consumers(of: prefix)) ?? []).contains { record in
      record.rejected != nil
        && outcome.folders.contains { $0.hasPrefix(record.prefix) || record.prefix.hasPrefix($0) }
    }
  }

  /// Returns the value of `CommitRecord.undoes` for the next revision.
  private func revisions(undoneBy desired: KeySpace, claimedBy revert: RevertClaim?) async
    -> [Int64]?
  {
    guard let revert, let live: SourceTree = await store.liveTree() else { return nil }
    do {
      return try await store.history.undoing(
        from: live, to: desired, claimedBy: revert, in: inputs.files)?.recorded ?? []
    } catch {
      // A valid rollback must not fail for its record. Readers then go by the message.
      return nil
    }
  }

  /// Returns the summary of the earlier commits for the record of the next one.
  private func lineage(of next: CommitRecord) async throws -> LineageRecord {
    guard let head = store.actual.head else { return LineageRecord(after: 0) }
    var isDescendant: Bool =
      store.actual.keepsHead(at: next.files) || next.facts.parents.contains(head)
    // If the source can't tell, the commit counts as a rewrite, which only costs readers more requests.
    if !isDescendant {
      isDescendant = (try? await inputs.source.isAncestor(head, of: next.facts.commit)) == true
    }
    let rewrite: Int64 =
      isDescendant
      ? store.actual.headRecord?.lineage?.after ?? store.actual.headRevision - 1
      : store.actual.headRevision
    return try await store.reader.records.lineage(
      of: store.actual.source, head: store.actual.headRecord
    )
    .summary(for: next, after: rewrite)
  }
}

extension CommitRecord {
  /// The record for a commit that would otherwise be too large. Readers report what it lacks.
  fileprivate var withoutKeyLists: CommitRecord {
    var record: CommitRecord = self
    record.changes?.keys = nil
    record.changes?.types = nil
    record.reviews = reviews.map { Array($0.prefix(1)) }
    record.includes = includes?.suffix(BacklogLimits.batch).map {
      var included = IncludedCommit($0.facts, fate: $0.fate, keys: nil)
      included.skipped = $0.skipped
      return included
    }
    if credits != nil || provenance?.unchanged != nil || provenance?.unknown != nil {
      record.credits = nil
      record.provenance = ProvenanceRecord(rest: .unknown)
    }
    return record
  }
}
