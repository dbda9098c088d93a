public import Compiler
public import RecordModel

/// The changes that a run would make. An operator can review them and then apply exactly these.
public struct ReconcilePlan: Hashable, Sendable, Codable {
  public struct Change: Hashable, Sendable, Codable {
    public var key: String
    /// The value in the store; nil if the key is new.
    package var old: VisibleValue?
    /// The value after the run; nil if the run deletes the key.
    package var new: VisibleValue?
    /// The relation of the values that `(sealed)` stands for; nil if there is nothing to compare.
    public var secret: Comparison?
    /// The change of type; nil if there is none, or if the values show it.
    package var types: TypeChange?

    public enum Comparison: String, Sendable, Codable { case same, other, unknown }

    public var kind: KeySpaceDiff.Change.Kind {
      old == nil ? .added : new == nil ? .removed : .changed
    }
  }

  /// A commit that the run would apply or refuse.
  public struct Commit: Hashable, Sendable, Codable {
    public var facts: CommitFacts
    /// Reasons to refuse the commit; empty if it would be applied.
    public var findings: [RefusalRecord.Finding]
  }

  public static let currentVersion = "configsync/plan/v1"

  public var version: String
  public var source: String
  /// The commit that the store holds, and the revision of its head record; nil and 0 before the
  /// first.
  public var head: CommitID?
  public var headRevision: Int64
  public var tip: CommitID
  /// Oldest first.
  public var commits: [Commit]
  /// Sorted by the bytes of the key.
  public var changes: [Change]
  /// Changes of what users may do, sorted by user; nil if there are none.
  public var access: [AccessDifference]?
  /// Keys that another client has changed, and that the run restores.
  public var drifted: [String]
  /// Keys that another client has changed, and that the run leaves as they are.
  public var leftDrifted: [String]
  /// The suspension or freeze that holds changes back; nil if there is none.
  public var waiting: String?
  /// Keys whose secrets were sealed again with the same value, and that are not written; nil if there are none.
  public var resealed: [String]?
  /// See `ReconcileReport.secretProblem`.
  public var secretProblem: String?
  /// The rollouts that must pass before the changes are live, in order; nil if there are none.
  package var rollouts: [PlannedRollout]?
  /// The changed keys that no canary tries although the source has rollout settings; nil if there are none.
  package var unstaged: [String]?
  /// The reviews that the commits need, for people; nil if they need none.
  package var reviews: [String]?

  public func count(of kind: KeySpaceDiff.Change.Kind) -> Int { changes.count { $0.kind == kind } }
  public var isEmpty: Bool {
    changes.isEmpty && access == nil && commits.isEmpty && leftDrifted.isEmpty && waiting == nil
  }
}

extension SourceReconciler {
  /// Finds out what a run would change, by a run on a `PlanningTarget` over the real store.
  ///
  /// - Throws: the errors of `run`.
  public func plan(_ options: ReconcileOptions) async throws -> ReconcilePlan {
    try await plan(options, on: PlanningTarget(over: target))
  }

  /// Finds out what a run would change in a store that holds only the keys of `files`. The real
  /// store is not read.
  ///
  /// - Throws: `ReconcileError.uncompiled` if they don't compile.
  package func plan(
    _ options: ReconcileOptions, after files: LiveFiles
  ) async throws -> ReconcilePlan {
    let base: CommitID = files.commit
    let store = PlanningTarget(over: nil)
    let cache: CompileCache = cache(for: options)
    let tree: SourceTree? = try await FileHistory(of: source, cache: cache).tree(of: files)
    let compilation: Compilation =
      if let tree { compileValues(tree, cache: cache) } else {
        compileValues(try await source.tree(of: base), cache: cache)
      }
    guard let keySpace = compilation.keySpace else {
      throw ReconcileError.uncompiled(
        "the base commit \(base.short) does not compile, so there is nothing to compare against")
    }
    let actual = ActualState(source: options.name ?? compilation.settings.name)
    let facts = try await source.facts(of: base)
    let policy =
      options.scope?.ignoresAccess == true
      ? nil : compilation.settings.access(appliedBy: actual.source)
    let access = AccessPlan(
      from: try await store.access(unlessAt: nil) ?? StoredAccess(), after: AppliedAccess(),
      to: policy)
    var stage = SecretStage(secrets)
    stage.recordedRepository = options.storedFacts?.secretRepository
    let opened = await stage.open(compilation, of: actual.source)
    let values = opened.keys.reduce(into: [:]) {
      $0[$1.path] = (try? $1.value.get()) ?? Plaintext.unknown
    }
    var first = Reconciler.plan(keySpace, for: base, on: actual)
    first.add(SecretWrites(values: values, opened: opened), on: actual)
    var record: CommitRecord = first.record(
      facts, signedBy: nil, prefix: compilation.settings.prefix)
    record.directory = source.directory
    record.secretRepository = stage.recordedRepository
    record.scope = options.scope ?? .whole
    record.files = files.isAhead ? files : nil
    var transaction = try first.transaction(
      record,
      access: policy == nil ? nil : access, on: actual)
    for (commit, rejection) in (options.storedFacts?.rejections ?? [:]).sorted(by: {
      $0.key.text < $1.key.text
    }) {
      try transaction.put(rejection, at: ReservedKeys.rejections(of: actual.source) + commit.text)
    }
    _ = try await store.commit(transaction)
    store.settle()
    var options = options
    // Without a store the source's branch is unknown, and without trusted keys no signature can be
    // checked: both checks are skipped.
    options.name = actual.source
    options.lacksHistory = true
    options.takesUnchecked = true
    var plan = try await plan(options, on: store)
    plan.headRevision = 0
    return plan
  }

  /// Finds out what a merge would change. The refused commits of the base branch are not listed.
  ///
  /// - Parameter live: nil for an empty store.
  package func plan(
    _ options: ReconcileOptions, after live: LiveFiles?, mergingInto base: CommitID
  ) async throws -> ReconcilePlan {
    var options: ReconcileOptions = options
    options.takesUnchecked = true
    guard let live else { return try await plan(options, on: PlanningTarget(over: nil)) }
    var plan: ReconcilePlan = try await plan(options, after: live)
    var own: [ReconcilePlan.Commit] = []
    for commit in plan.commits where try await !source.isAncestor(commit.facts.commit, of: base) {
      own.append(commit)
    }
    if !own.isEmpty { plan.commits = own }
    return plan
  }

  private func plan(
    _ options: ReconcileOptions, on store: PlanningTarget
  ) async throws -> ReconcilePlan {
    var options = options
    options.plansAhead = true
    var planner = SourceReconciler(
      source: source, target: store, clock: clock, cache: cache(for: options), secrets: secrets)
    planner.rollout = rollout
    var commits: [ReconcilePlan.Commit] = []
    let tip = try await source.tip()
    let name = try await planner.name(options)
    let reader = StateReader(target: store, source: name)
    let actual: ActualState = try await reader.read()
    if options.scope == nil { options.scope = actual.expectedScope }
    let history = FileHistory(of: source, cache: cache(for: options))
    let report = try await planner.run(
      options,
      finished: { facts, result in
        var findings: [RefusalRecord.Finding] = []
        if case .refused(let diagnostics, _) = result {
          findings = RefusalRecord(facts: facts, diagnostics: diagnostics).findings
        }
        // A plan file does not contain trailers, and `apply` compares it with a new plan.
        var facts = facts
        facts.trailers = []
        commits.append(ReconcilePlan.Commit(facts: facts, findings: findings))
      })
    let live: CommitRecord? = actual.headRecord
    let redaction = try await PlanRedaction(
      before: keysWithSecrets(of: report.initialFiles, reader, in: history, after: actual),
      after: keysWithSecrets(of: report.files, reader, in: history, after: actual),
      formerSecrets: (live?.changes?.clearSecrets ?? []) + (live?.lineage?.clearSecrets ?? []))
    let changes = store.changes(redaction)
    let resealed = redaction.resealed(besides: changes)
    return ReconcilePlan(
      version: ReconcilePlan.currentVersion, source: report.source, head: actual.head,
      headRevision: actual.headRevision, tip: tip, commits: commits,
      changes: await addingTypes(
        to: changes, from: report.initialFiles, to: report.files, in: history),
      access: store.accessChanges.isEmpty ? nil : store.accessChanges,
      drifted: report.drift.corrected.map(\.path.text),
      leftDrifted: (report.drift.reported + report.drift.contested).map(\.path.text),
      waiting: report.waiting, resealed: resealed.isEmpty ? nil : resealed,
      secretProblem: report.secretProblem,
      rollouts: report.plannedRollouts.isEmpty ? nil : report.plannedRollouts,
      unstaged: report.unstagedKeys.isEmpty ? nil : report.unstagedKeys.sorted().map(\.text),
      reviews: report.reviewNeeds.isEmpty
        ? nil : ReviewNeed.byOwners(report.reviewNeeds).map { ReviewNeed.summary(of: [$0]) })
  }

  /// Applies exactly the changes of a plan, or none.
  ///
  /// - Throws: `ReconcileError.stale` if a plan made now would differ.
  public func apply(
    _ plan: ReconcilePlan, _ options: ReconcileOptions, began: (Int) -> Void = { _ in },
    finished: @escaping (CommitFacts, CommitResult) -> Void = { _, _ in }
  ) async throws -> ReconcileReport {
    var options = options
    options.name = plan.source
    options.expectedHeadRevision = plan.headRevision
    let store = PlanningTarget(over: target)
    let now = try await self.plan(options, on: store)
    guard now.tip == plan.tip else {
      throw ReconcileError.stale("the branch is at \(now.tip.short)")
    }
    // A suspension or freeze does not make a plan stale: the run respects and reports it.
    var (then, here) = (plan, now)
    (then.waiting, here.waiting) = (nil, nil)
    (then.secretProblem, here.secretProblem) = (nil, nil)
    // Batches depend on the running consumers, and a plan never exempts a commit from its rollout.
    (then.rollouts, here.rollouts) = (nil, nil)
    (then.unstaged, here.unstaged) = (nil, nil)
    (then.reviews, here.reviews) = (nil, nil)
    // The commits decide the types, and plans of earlier releases lack them.
    then.removeTypes()
    here.removeTypes()
    guard here == then else {
      throw ReconcileError.stale("it would now change different keys or permissions")
    }
    options.expectedItems = store.revisions
    options.expectedAccess = store.accessRevision
    return try await run(options, began: began, finished: finished)
  }
}

extension ReconcileReport {
  fileprivate var waiting: String? {
    if let suspension { return "suspended by \(suspension.by): \(suspension.reason)" }
    guard applied == 0 || hasOrdinaryCommits else { return nil }
    return freeze.map { freeze in
      "frozen until \(freeze.endText) (freeze window '\(freeze.window)')"
        + (freeze.under.stored.map { ", for sources with keys under " + shortList(of: $0) } ?? "")
    }
  }
}
