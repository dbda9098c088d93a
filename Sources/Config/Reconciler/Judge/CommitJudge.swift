import Compiler
import RecordModel

/// A judge of commits: compiles a commit, compares it with the one that the store holds, and checks
/// its signatures.
struct CommitJudge {
  /// Earlier commits that are searched for one that compiles, if the store holds none to compare
  /// with.
  static let historySearch = 50

  struct Verdict {
    var compilation: Compilation
    /// The trusted signer; nil if signatures are not required or the commit has none.
    var signer: Signer?
    /// The signatures that the verdict depends on.
    var premises: [Premise]
    /// Nil unless the commit claims to be a revert.
    var revert: RevertClaim?
    /// True if the commit was exempt from mistakes as old history.
    var presumesLive: Bool = false
    /// Set if only a missing review or an unknown name refuses the commit.
    var doubt: ReviewDoubt?
    /// Returns the trailers of the commit, and of those that it merges.
    var trailers: @Sendable () async throws -> [CommitFacts.Trailer] = { [] }
  }

  let inputs: RunInputs
  var live: LiveHistory
  /// The excuse of a commit that may have been live before: `firstSync` or `replay`.
  var excuse: Excuse?
  /// True if a rollout has started with the commit, so that its reviews are not checked again.
  var hasRecordedVerdict: Bool = false

  var source: any ConfigSource { inputs.source }
  var cache: CompileCache { inputs.cache }
  var files: FileHistory { inputs.files }

  /// Compiles a commit and checks its signatures.
  ///
  /// - Parameters:
  ///   - head: the commit that the store holds; nil before the first.
  ///   - rolledBack: the files of `head` with live rollbacks, if the commit is compared with those.
  /// - Throws: `ReconcileError.uncompiled` if it can't be found out whether the commit is valid;
  ///   `noSigners` if signatures are required and no keys are trusted.
  func verdict(on facts: CommitFacts, after head: CommitID?, rolledBack: SourceTree? = nil)
    async throws -> Verdict
  {
    let base = try await base(of: facts, head)
    let pending: PendingCommits = try await PendingCommits(
      upTo: facts, after: head, base: base, in: source)
    let checked: SignatureCheck? = try await signatures(of: pending, after: head)

    let carried: [CarriedCommit] = try await pending.carried(signatures: checked?.verdicts)
    let tree = try await source.tree(of: facts.commit)
    var judge = self
    // Before the first sync there are no records, and the latest commit may well be a rollback.
    if head == nil { judge.live = LiveHistory(assumingAncestorsOf: base) }
    var revert: RevertClaim?
    if let head, head == base { revert = try await RevertClaim(facts, after: head, of: source) }
    let earlier = try await trees(before: facts, from: base, head: head, rolledBack: rolledBack)
    let history = CommitHistory(
      of: facts, signedBy: checked?.signer,
      baseline: head == nil ? .empty : head == base ? .parent : .latestValid, carrying: carried,
      earlier)
    var evidence = Evidence(about: pending, signatures: checked, claim: revert, by: judge)
    var verdict = try await Verdict(
      of: evidence.verdict(on: tree, after: history), signatures: checked)
    // A rollback may bring back a name that no longer resolves.
    var added: Set<Account> = revert == nil ? verdict.compilation.settings.accounts : []
    if !added.isEmpty { added.subtract(try earlier(1).flatMap(readSettings)?.accounts ?? []) }
    try await checkReviews(of: pending, adding: added, in: &verdict)
    verdict.revert = revert
    verdict.presumesLive = excuse != nil
    let request: MergedPullRequest? = try await pullRequest(of: facts.commit, within: facts.commit)
    verdict.trailers = { try await pending.trailers(given: request) }
    return verdict
  }

  /// Compiles files that have been live, so that no rule compares them with others.
  func verdict(onRestoring live: LiveFiles, after head: CommitID?) async throws -> Verdict {
    guard let tree: SourceTree = try await files.tree(of: live) else {
      throw ReconcileError.uncompiled(
        "can't rebuild the files that were live at \(live.commit.short)")
    }
    let facts: CommitFacts = try await source.facts(of: live.commit)
    let pending = try await PendingCommits(
      upTo: facts, after: nil, base: facts.parents.first, in: source)
    let checked: SignatureCheck? =
      head == live.commit ? nil : try await signatures(of: pending, after: nil)
    // Only a first sync has no earlier rules by which the commit was accepted.
    var verdict = try Verdict(of: files.compile(tree), signatures: head == nil ? checked : nil)
    verdict.signer = checked?.signer
    verdict.trailers = { try await pending.trailers(given: nil) }
    return verdict
  }

  /// Returns the settings that decide who may change what, and when.
  ///
  /// They are those of the commit that the store holds, so that no commit grants itself a right.
  /// The first commit of a source is judged by its own.
  ///
  /// - Returns: nil if the commit is judged by its own settings, and they can't be read.
  /// - Throws: `ReconcileError.uncompiled` if the settings of the store's commit can't be read.
  func ruling(on facts: CommitFacts, after head: CommitID?) async throws -> Settings? {
    guard head != nil, let base = try await base(of: facts, head) else {
      return files.settings(in: try await source.tree(of: facts.commit))
    }
    guard let settings = files.settings(in: try await source.tree(of: base)) else {
      throw ReconcileError.uncompiled(
        "can't read configsync.yaml of the live commit \(base.short)")
    }
    return settings
  }

  // MARK: - Signatures

  /// - Returns: nil if signatures are not required.
  func signatures(
    of pending: PendingCommits, after head: CommitID?
  ) async throws -> SignatureCheck? {
    let isRequired =
      if inputs.options.requiresSignatures { true } else {
        try await ruling(on: pending.latest.facts, after: head)?.requiresSignatures ?? false
      }
    guard isRequired else { return nil }
    // A first sync does not check the signatures of earlier commits.
    let answer = try await SignatureCheck(of: pending)
    let isUnchecked = answer.findings.contains { $0.code == .signatureUnchecked }
    guard !isUnchecked || inputs.options.takesUnchecked else {
      throw ReconcileError.noSigners
    }
    return answer
  }

  // MARK: - Earlier commits

  /// Returns the commit that this one is compared with.
  ///
  /// That is `head`, even if the branch was rewritten. It is the first parent on a first sync, or
  /// if `head` is gone and the operator accepts that.
  private func base(of facts: CommitFacts, _ head: CommitID?) async throws -> CommitID? {
    guard let head, head != facts.parents.first else { return facts.parents.first }
    if try await source.isAncestor(head, of: facts.commit) { return head }
    if inputs.options.followsCheckout { return facts.parents.first }
    // Git deletes a commit some time after a rewrite. A commit that can't be read just now may
    // still exist, so only an operator may let the first parent take its place.
    guard inputs.options.acceptsLostHead else {
      _ = try await source.facts(of: head)
      return head
    }
    return try await source.holds(head) ? head : facts.parents.first
  }

  /// Returns the function that gives `CommitHistory` the files of earlier commits.
  private func trees(
    before facts: CommitFacts, from base: CommitID?, head: CommitID?, rolledBack: SourceTree?
  ) async throws -> (_ ago: Int) throws -> SourceTree? {
    guard let base else { return { _ in nil } }
    // The store's commit compiles; on a first sync, the parent may not.
    let ids =
      head == base
      ? [base]
      : try await source.firstParents(from: base, until: nil, limit: CommitJudge.historySearch)
    var trees: [SourceTree] = []
    for id in ids { trees.append(try await source.tree(of: id)) }
    if let rolledBack, head == base { trees = [rolledBack] }
    let isWhole: Bool = head != base && ids.count < CommitJudge.historySearch
    return { ago in
      if trees.indices.contains(ago - 1) { return trees[ago - 1] }
      if isWhole { return nil }
      throw ReconcileError.uncompiled("the commits before \(facts.commit.short) don't compile")
    }
  }
}

extension CommitJudge.Verdict {
  /// True if the commit's author had no right to make it.
  var isUnauthorized: Bool {
    compilation.diagnostics.contains {
      [.ownerDenied, .signatureMissing, .signatureUntrusted, .signatureInvalid].contains($0.code)
    }
  }

  /// - Throws: `ReconcileError.uncompiled` if the compiler reached no result. That is not the
  ///   commit's fault, and a later run may succeed.
  init(of result: Compilation, signatures checked: SignatureCheck?) throws {
    if let finding: Diagnostic = result.unknown { throw ReconcileError.uncompiled(finding.message) }
    let premises: [Premise] = checked?.verdicts.map { .signature($0.key, $0.value) } ?? []
    self.init(compilation: result, signer: checked?.signer, premises: premises)
    let findings: [Diagnostic] = checked?.findings ?? []
    compilation.add(findings)
    if findings.hasErrors { compilation.keySpace = nil }
  }
}
