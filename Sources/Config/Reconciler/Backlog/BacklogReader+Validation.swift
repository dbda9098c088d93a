import Compiler
import RecordModel

extension BacklogReader {
  /// Time after which a commit that hit a Jsonnet limit is validated again. The machine may only have been busy.
  private static let limitRetryDelay: Duration = .seconds(3600)

  /// Empties the cache if anything outside Git that its results depend on has changed.
  func checkPremises() async throws {
    if try await validator?.hold(cache.premises) == false { cache.removeResults() }
  }

  /// Notes that the last commit of a revision is refused after all.
  func refuse(_ revision: PendingRevision, for errors: [Diagnostic], given premises: [Premise]) {
    let base: CommitID? = revision.members.dropLast().last?.commit ?? revision.base
    cache.replace(
      BacklogCache.Key(commit: revision.target.commit, base: base),
      with: .invalid(errors, keys: nil),
      given: premises + revision.verdict.premises)
  }

  /// Finds the standing of one commit, and adds it to the chain if it is valid.
  func examine(
    _ id: CommitID, at index: Int, after chain: inout Chain, in backlog: inout Backlog,
    history: LiveHistory
  ) async throws {
    let baseline: Baseline = backlog.baseline
    let facts: CommitFacts = try await facts(of: id, after: baseline.files?.commit)
    // A replay has not listed its commits.
    if index == backlog.commits.count { backlog.commits.append(WaitingCommit(facts: facts)) }
    var commit: WaitingCommit = backlog.commits[index]
    commit.facts = facts
    backlog.holds.reach(id)
    try await holdMergedRejections(of: facts, in: &backlog)
    chain.judge.excuse = baseline.excuse(ofCommitAt: index)
    chain.judge.hasRecordedVerdict =
      backlog.rollout.record?.commits.contains { ($0.group ?? [$0.commit]).contains(id) } == true
    if let rejection: RejectionRecord = baseline.rejections[id] {
      let error = Diagnostic(
        .commitRejected, at: SourceSpan(file: Settings.fileName),
        "\(rejection.by) rejected commit \(id.short): \(rejection.reason)",
        hint: "later commits wait until its changes are reverted or fixed")
      commit.standing = .refused([error])
      try await hold(id, for: rejection, after: chain, in: &backlog)
    } else if let error: Diagnostic = groupFailure(of: id, in: backlog) {
      commit.standing = .refused([error])
    } else if let errors = recorded.presumedErrors(of: facts) {
      commit.standing = .refused(errors)
    } else if let doubt = chain.undecided, lacksAnswer(about: doubt),
      try await claim(of: id, after: baseline.files?.commit ?? id).claim == nil
    {
      // Only a revert can end the doubt before the answer does.
      commit.standing = .undecided
      commit.doubt = doubt
    } else if try await isPartial(id, after: chain) {
      commit.standing = .partial
      commit.doubt = nil
    } else {
      try await validate(&commit, at: index, after: &chain, in: &backlog, history: history)
    }
    backlog.commits[index] = commit
    guard let revision: PendingRevision = commit.revision else { return }
    chain.base = id
    chain.isAtStart = false
    chain.undecided = nil
    chain.state = revision.state
    chain.judge.live.add(LiveFiles(id))
  }

  private func validate(
    _ commit: inout WaitingCommit, at index: Int, after chain: inout Chain,
    in backlog: inout Backlog,
    history: LiveHistory
  ) async throws {
    switch try await result(for: commit.facts, after: chain, live: backlog.live) {
    case .doubted(let doubt):
      let isRefused: Bool = refuses(doubt, at: index, after: backlog.baseline)
      commit.doubt = doubt
      commit.standing = isRefused ? .refused(doubt.errors) : .undecided
      if !isRefused { chain.undecided = doubt }
    // The errors may come from comparing the commit with an earlier one than it will follow.
    case .invalid where chain.undecided != nil:
      commit.standing = .undecided
      commit.doubt = chain.undecided
    case .invalid(let errors, let keys):
      commit.standing = .refused(errors)
      commit.keys = keys
    case .valid(let revision):
      commit.standing = try await stage(revision, after: &chain, in: &backlog, history: history)
      commit.keys = revision.verdict.compilation.keySpace
      let lacking: [LiveRollback] = try await missing(
        chain.rollbacks, in: commit.id, keys: commit.keys ?? .empty,
        storedSecrets: revision.storedSecrets)
      commit.includesRollbacks = lacking.isEmpty
      commit.conflicts = lacking.flatMap { $0.conflicts(in: commit.keys ?? .empty) }
      if commit.revision != nil { chain.missing = lacking }
    }
  }

  /// Returns the value of `StateRecord.obstacle`.
  func obstacle(besides reason: WaitReason, in backlog: Backlog) async throws -> String? {
    switch reason {
    case .frozen:
      return try await breakage(among: backlog.commits).map {
        "the branch has not compiled since \($0.shortDescription)"
      }
    case .emergencyHold:
      let keys: [ConfigPath] = backlog.commits.last { $0.revision != nil }?.conflicts ?? []
      guard !keys.isEmpty else { return nil }
      return
        "the branch has since given \(shortList(of: Set(keys).sorted().map(\.text))) a third value"
    default: return nil
    }
  }

  /// Returns the commit since which the branch does not compile; nil if its latest commit does. A freeze puts off all
  /// other validation.
  private func breakage(among commits: [WaitingCommit]) async throws -> CommitFacts? {
    guard let tip: CommitID = commits.last?.id else { return nil }
    if let known = cache.breakage, known.tip == tip { return known.commit }
    var found: CommitFacts?
    for commit in commits.suffix(BacklogLimits.lookahead).reversed() {
      // A commit that can't be read is reported once the freeze is over.
      guard let tree: SourceTree = try? await inputs.source.tree(of: commit.id),
        let result: Compilation = try? inputs.files.compile(tree), result.keySpace == nil
      else { break }
      found = commit.facts
    }
    try Task.checkCancellation()
    cache.breakage = (tip, found)
    return found
  }

  /// Returns the error for a commit whose rollout has failed as part of a later one.
  private func groupFailure(of commit: CommitID, in backlog: Backlog) -> Diagnostic? {
    let rejections: [CommitID: RejectionRecord] = backlog.baseline.rejections
    guard rejections.values.contains(where: { $0.includes?.contains(commit) == true }),
      let lead: WaitingCommit = backlog.commits.last(where: {
        rejections[$0.id]?.includes?.contains(commit) == true
      })
    else { return nil }
    return Diagnostic(
      .rolloutHeld, at: SourceSpan(file: Settings.fileName),
      "the commit was staged together with \(lead.id.short), and their rollout has failed",
      hint: "revert or fix the changes, or run 'configsync rollout retry --reason TEXT'")
  }

  func result(for facts: CommitFacts, after chain: Chain, live: PublishedState) async throws
    -> BacklogCache.Result
  {
    let key = BacklogCache.Key(commit: facts.commit, base: chain.base)
    switch cache[key] {
    case .doubted? where chain.judge.hasRecordedVerdict, nil: break
    case let known?: return known
    }
    let start: Duration = inputs.clock.uptime()
    await lookahead.take()?.value
    let verdict: CommitJudge.Verdict = try await chain.judge.verdict(
      on: facts, after: chain.base, rolledBack: rolledBackTree(for: facts.commit, after: chain))
    compileTime += inputs.clock.uptime() - start
    if let doubt: ReviewDoubt = verdict.doubt {
      cache.insert(.doubted(doubt), for: key, given: verdict.premises)
      return .doubted(doubt)
    }
    var premises: [Premise] = verdict.premises
    var errors: [Diagnostic] = verdict.compilation.diagnostics
    var valid: PendingRevision? = try await revision(of: facts, verdict, after: chain)
    let checked: StoreValidator.Result?
    do {
      checked = try await validator?.validate(verdict, on: LiveFiles(facts.commit))
    } catch ReconcileError.uncompiled where !chain.isAtStart {
      // An outage must not hide the later commits, which may take an earlier one back. The check is repeated before a write.
      checked = nil
      premises.append(.retry(at: .zero))
    }
    switch checked {
    case .valid(let writes): valid?.note(writes, after: chain.state, live: live)
    case .invalid(let found, let given):
      valid = nil
      errors = found
      premises += given
    case nil: break
    }
    if let keys: KeySpace = valid?.verdict.compilation.keySpace, !recorded.isEmpty,
      case let found = try await recorded.errors(in: facts, with: keys, of: inputs.source),
      !found.isEmpty
    {
      valid = nil
      errors = found
    }
    if errors.contains(where: { $0.code == .limitJsonnet }) {
      premises.append(.retry(at: inputs.clock.uptime() + Self.limitRetryDelay))
    }
    let result: BacklogCache.Result =
      if let valid { .valid(valid) } else {
        .invalid(errors, keys: try await revertKeys(of: verdict, after: chain.base))
      }
    cache.insert(result, for: key, given: premises)
    return result
  }

  private func revision(of facts: CommitFacts, _ verdict: CommitJudge.Verdict, after chain: Chain)
    async throws -> PendingRevision?
  {
    guard let keys: KeySpace = verdict.compilation.keySpace else { return nil }
    let missing: [LiveRollback] = try await missing(chain.rollbacks, in: facts.commit, keys: keys)
    let state = PublishedState(missing.applied(to: keys), verdict.compilation.settings)
    let isChanged: Bool = await !TreeChange.isSame(
      settingsFile(of: facts.commit), settingsFile(of: chain.base))
    return PendingRevision(
      facts: facts, members: [facts], verdict: verdict, base: chain.base, state: state,
      changes: chain.base == nil ? [] : state.changes(since: chain.state),
      endsBatch: isChanged || state.access != chain.state.access, claim: verdict.revert)
  }

  /// Returns the keys of the base with only the change of a refused revert, which still shows what the branch has
  /// taken back.
  private func revertKeys(of verdict: CommitJudge.Verdict, after base: CommitID?) async throws
    -> KeySpace?
  {
    guard let base, let claim: RevertClaim = verdict.revert,
      !(verdict.isUnauthorized && claim.facts.parents.contains(base))
    else { return nil }
    return try await inputs.files.keys(of: LiveFiles(base).adding(claim.change))
  }

  /// Returns a commit's configsync.yaml; nil if there is none, or if it can't be read.
  private func settingsFile(of commit: CommitID?) async -> SourceTree.File? {
    guard let commit else { return nil }
    return try? await inputs.source.tree(of: commit).file(at: Settings.fileName)
  }
}

extension PendingRevision {
  /// Takes note of the secrets that were only encrypted again, which changes nothing for consumers.
  fileprivate mutating func note(
    _ writes: StoreValidator.Writes, after base: PublishedState, live: PublishedState
  ) {
    storedSecrets = Set(
      writes.secrets.opened.keys.lazy.filter {
        live.keys[$0.path]?.secret != $0.template && writes.secrets.values[$0.path] == nil
      }.map(\.path))
    changes = changes.filter { subject in
      guard case .key(let path) = subject, writes.keys[path]?.secret != nil,
        writes.secrets.values[path] == nil
      else { return true }
      return base.keys[path]?.secret == nil || !base.agrees(with: live, on: subject)
        || state.mark(of: subject) != live.mark(of: subject)
    }
  }
}
