import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

/// A commit on top of the followed branch that no branch has yet, judged as the reconciler would.
struct Proposal: Sendable {
  enum Wish: Hashable, Sendable {
    case undo(HistoryPoint)
    case merge(branch: String)
    case edit(KeyRequest, EditMessage)
  }

  /// The facts on which a proposal depends.
  struct Order: Hashable, Sendable {
    var wish: Wish
    var author: String
    /// The live files, the newest commit of the followed branch, and that of a branch to merge.
    var live: LiveFiles
    var tip: CommitID
    var merged: CommitID?
    /// The keys that the source publishes.
    var only: KeyFilter = .all

    var head: CommitID { live.commit }
  }

  let order: Order
  /// The commit, and the findings for which the reconciler would refuse it.
  let verdict: RefusalRecord
  /// The commit's keys; nil if it does not compile.
  let keys: KeySpace?
  /// The keys that differ from those of the store's commit.
  private(set) var changed: [ConfigPath] = []
  /// The first commits that would come with it.
  let commits: [CommitFacts]
  let advice: MergeAdvice
  /// See `ProposalBranch`.
  let purpose: [UInt8]
  /// True if the followed branch has commits of this source that are not live.
  private let hasPendingCommits: Bool
  /// The reasons why the commit would wait or deserves a second thought.
  private(set) var warnings: [String] = []

  /// The commits that wrote the values which an edit copies.
  let writers: [ValueWriter]

  /// The store's knowledge when the proposal was made.
  let facts: SourceFacts

  var isRollback: Bool { if case .undo = order.wish { true } else { false } }

  init(
    _ order: Order, of stored: StoredSource, in repository: GitRepository, _ cache: CompileCache
  ) async throws {
    self.order = order
    facts = try await stored.facts()
    let (commit, rollback, edit) = try await Proposal.write(
      order, of: stored, in: repository, cache)
    writers = try await repository.writers(
      of: edit?.copiedKeys ?? [], in: repository.tree(of: order.tip), at: order.tip,
      cache: cache.unfiltered)
    purpose = try rollback?.purpose(in: repository) ?? edit?.purpose ?? []
    warnings =
      rollback?.preview.allWarnings ?? edit.map { Proposal.warnings(of: $0, only: order.only) }
      ?? []
    let tree = try repository.tree(of: commit)
    let history: GitConfigSource = GitConfigSource(repository)
    let judged: CommitID = try await history.resolve(commit.text)
    let isAlone: Bool = rollback?.isIsolated == true
    hasPendingCommits = try await history.resolve(order.tip.text) != order.head && !isAlone
    var findings: [Diagnostic] = rollback?.refusal?.errors ?? []
    var review: ReviewRequest? = rollback?.review
    if rollback == nil, judged != order.head {
      let plan: ChangePlan = try await Proposal.plan(
        of: commit, making: edit, for: stored, in: repository, cache)
      findings = plan.diagnostics
      warnings += plan.warnings
      review = ReviewRequest(plan.reviewNeeds)
    }
    verdict = RefusalRecord(
      facts: try repository.facts(of: commit),
      diagnostics: findings.map { Proposal.withholdingOtherValues(in: $0, of: commit, for: order) },
      in: order.only.isAll ? tree : nil)
    let pending: [CommitFacts] = try await history.commits(
      reachableFrom: history.resolve((order.merged ?? order.tip).text), butNotFrom: order.head
    )
    .prefix(isAlone ? 0 : ConsoleLimits.branchCommits).map(repository.facts)
    // A merge would repeat the commit that it brings.
    commits = pending.filter {
      !$0.parents.dropFirst().contains(where: pending.map(\.commit).contains)
    }
    let compiled: Compilation = compileValues(try repository.tree(of: order.head), cache: cache)
    guard let live = try await FileHistory(of: history, cache: cache).keys(of: order.live) else {
      throw ConsoleError(
        .impossible, "The console can't compile the live commit \(order.head.short).")
    }
    advice = MergeAdvice(
      for: commit, refusedWith: findings, needing: review, under: compiled.settings)
    keys = rollback?.keys ?? compileValues(tree, cache: cache).keySpace
    var changed: [ConfigPath] = []
    keys?.items.differences(from: live.items) { key, old, new in
      if !old.hasValue(of: new) { changed.append(key) }
    }
    self.changed = changed
  }

  /// Returns the description of the pull request, in Markdown.
  func description(for provider: ForgeKind, branch: String) -> String {
    let name: String = verdict.facts.author.name.replacing("`", with: "'")
    let pending: String =
      "The target branch has commits that are not live. If they were refused, revert or approve them first."
    let paragraphs: [String?] = [
      "Requested by `\(name)` in the configsync console.", verdict.facts.body,
      advice.markdown(for: provider, branch: branch), hasPendingCommits ? pending : nil,
    ]
    return paragraphs.compactMap(\.self).joined(separator: "\n\n")
  }

  /// Validates an edit in each source of this cluster whose keys it changes, or a branch's merge in its own.
  private static func plan(
    of commit: CommitID, making edit: KeyEdit?, for stored: StoredSource,
    in repository: GitRepository, _ cache: CompileCache
  ) async throws -> ChangePlan {
    let reach = await ReachedSources(
      of: stored.status, clone: repository,
      in: ClusterGroup(current: ClusterSession(records: stored.records)))
    return try await ChangePlan(
      of: commit, changing: edit?.changedFields,
      in: ChangeCoverage(includingChosen: edit?.diff.changes.map(\.key) ?? [], among: reach),
      of: repository, clock: .system, cache: cache)
  }

  /// - Throws: `ConsoleError` if an edit sets or copies a key that the source doesn't publish.
  private static func checkIsOwn(_ request: KeyRequest, only: KeyFilter) throws {
    for assignment in request.assignments {
      var keys: [String] = [assignment.key]
      if case .copy(let origin) = assignment.value { keys.append(origin) }
      for key in keys where ![key, "/" + key].contains(where: { only.contains(key: $0.utf8) }) {
        throw ConsoleError(.impossible, "This source doesn't publish \(oneLine(key, bytes: 200)).")
      }
    }
  }

  /// The form shows the live values, and the branch may have newer ones.
  private static func checkIsSeen(
    _ edit: KeyEdit, on live: LiveFiles, in repository: GitRepository, _ cache: CompileCache
  ) async throws {
    let history = FileHistory(of: GitConfigSource(repository), cache: cache)
    let seen: [SourceTree] = [try await history.tree(of: live)].compactMap(\.self)
    let unseen: [ConfigPath] = await edit.unseenLists { seen } + edit.unseenValues { seen }
    guard !unseen.isEmpty else { return }
    throw ConsoleError(
      .impossible,
      "The branch has another value of \(shortList(of: unseen.map(\.text))), which is not live. Wait for that commit, revert it, or edit the key in a clone."
    )
  }

  private static func warnings(of edit: KeyEdit, only: KeyFilter) -> [String] {
    let others: [ConfigPath] = edit.diff.changes.map(\.key).filter { !only.contains($0) }
    // The warnings of `validate` may quote the values of other sources.
    let added: [Diagnostic] = only.isAll ? edit.addedWarnings(given: EditMessage()) : []
    guard !others.isEmpty else {
      return edit.warnings
        + added.prefix(ConsoleLimits.listedValues).map { "\($0.span.fileAndLine): \($0.message)" }
    }
    return edit.warnings + [
      "the edit also changes keys of other sources: " + shortList(of: others.map(\.text))
    ]
  }

  /// Returns a diagnostic without its message if that may quote a value outside the source's filter.
  private static func withholdingOtherValues(
    in diagnostic: Diagnostic, of commit: CommitID, for order: Order
  ) -> Diagnostic {
    guard !order.only.isAll, diagnostic.key.map(order.only.contains) != true,
      RefusalRecord.substitute(
        for: diagnostic.message, code: diagnostic.code.rawValue, in: commit, live: order.head,
        directory: nil) != nil
    else { return diagnostic }
    return Diagnostic(
      diagnostic.code, diagnostic.severity, at: diagnostic.span,
      "the details may quote another source's values; run 'configsync validate' in a clone")
  }

  static let invalidBranch: ConsoleError = .init(
    .impossible, "The latest commit is invalid. Roll it back, or fix it in a clone.")

  static func edit(
    _ request: KeyRequest, in tree: SourceTree, cache: CompileCache, sealer: KeyEdit.Sealer? = nil
  ) throws -> KeyEdit {
    do {
      // An edit of a shared file must be checked against all keys.
      return try KeyEdit(request, in: tree, cache: cache.unfiltered, sealer: sealer)
    } catch let problem as EditableFile.Problem {
      throw ConsoleError(.impossible, "This edit is not possible: \(problem).")
    }
  }

  private static func write(
    _ order: Order, of stored: StoredSource, in repository: GitRepository, _ cache: CompileCache
  ) async throws -> (commit: CommitID, rollback: RollbackPlanner.Decision?, edit: KeyEdit?) {
    func commit(_ step: GitRepository.Step, _ message: String) throws -> CommitID {
      try repository.commit(step, onto: order.tip, by: order.author, message: message + "\n")
    }
    switch order.wish {
    case .undo(let point):
      var planner = RollbackPlanner(
        for: RollbackRequest(.undo(point)), of: stored, in: repository,
        clock: .system, cache: cache)
      planner.patience = RollbackPlanner.predictionLimit
      let decision: RollbackPlanner.Decision = try await planner.decide(onto: order.tip) {
        tree, message in
        try commit(.tree(tree), String(message.dropLast()))
      }
      guard decision.isNew else {
        throw ConsoleError(.impossible, "The branch has this rollback already.")
      }
      return (decision.commit, decision, nil)
    case .merge(let branch):
      guard let other = order.merged, try !repository.isAncestor(other, of: order.tip) else {
        return (order.tip, nil, nil)
      }
      return try repository.isAncestor(order.tip, of: other)
        ? (other, nil, nil) : (commit(.merge(other), "Merge \(branch)"), nil, nil)
    case .edit(let request, let message):
      try checkIsOwn(request, only: order.only)
      let edit: KeyEdit = try edit(request, in: repository.tree(of: order.tip), cache: cache)
      guard !edit.files.isEmpty else {
        if edit.after.keySpace == nil { throw invalidBranch }
        throw ConsoleError(
          .impossible, edit.warnings.first.map { $0 + "." } ?? "The branch has this value already.")
      }
      try await checkIsSeen(edit, on: order.live, in: repository, cache)
      let tree: String = try repository.writeTree(edit.tree, onto: order.tip)
      return (
        try commit(.tree(tree), String(edit.message(with: message).dropLast())), nil, edit
      )
    }
  }
}
