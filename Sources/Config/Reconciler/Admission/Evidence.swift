import Compiler
import RecordModel

/// Finds out which excuses a commit has. It reads Git, the store's records and the cache of the Git provider's
/// responses, each only if an objection depends on it, and never waits for the provider.
struct Evidence {
  private let judge: CommitJudge
  private let pending: PendingCommits
  private let signatures: SignatureCheck?
  private let claim: RevertClaim?
  /// Nil until it was searched for.
  private var restoration: Restoration??
  private var waivers: Set<Waiver>?

  /// - Parameter known: the result of the search for earlier values, if the caller has it.
  init(
    about pending: PendingCommits, signatures: SignatureCheck?, claim: RevertClaim?,
    restoring known: Restoration? = nil, by judge: CommitJudge
  ) {
    self.judge = judge
    self.pending = pending
    self.signatures = signatures
    self.claim = claim
    restoration = known.map { $0 }
  }

  /// Checks a tree, and grants the excuses that hold.
  mutating func verdict(on tree: SourceTree, after start: CommitHistory) async throws -> Compilation
  {
    let facts = pending.latest.facts
    var history = start
    if signatures?.signer == nil { history.authors = facts.addresses(given: nil) }
    history.authors? += judge.inputs.options.presumedApprovers[facts.commit] ?? []
    var admission = Admission(of: tree, after: history, excusedBy: judge.excuse, cache: judge.cache)
    for excuse in Excuse.allCases where admission.wants(excuse) {
      try await answer(excuse, in: &admission)
    }
    return admission.verdict
  }

  private mutating func answer(_ excuse: Excuse, in admission: inout Admission) async throws {
    switch excuse {
    case .firstSync, .replay, .pendingMessage:
      break
    case .mergedAuthors:
      if let authors = try await authorship() { admission.credit(authors) }
    case .earlierValues:
      if try await restoration(in: admission) != nil { admission.grant(excuse) }
    case .rollback:
      guard let claim else { return }
      if let found = try await restoration(in: admission), found.confirms(claim) {
        admission.grantRollback(restoring: try await unrecordedCommits(of: found))
      } else if admission.search == nil {
        // A revert that changes no key is harmless, but no search can confirm it.
        admission.grant(excuse)
      }
    case .undoneRevisions:
      if claim != nil, try await restoration(in: admission)?.undoing?.undoesRollback == false {
        admission.grant(excuse)
      }
    case .onCall:
      if try await isOnCall(in: admission), try await restoration(in: admission) != nil {
        admission.grant(excuse)
      }
    case .restoredBindings:
      if try await isOnCall(in: admission), try await restoresBindings(in: admission) {
        admission.grant(excuse)
      }
    case .restoredRules:
      guard let claim else { return }
      let search = RestoredRules(
        in: admission, claimedBy: claim, isByOnCall: try await isOnCall(in: admission), judge: judge
      )
      if let parts = try await search.parts(given: restoration(in: admission)) {
        admission.grant(restoring: parts)
      }
    case .allowAmbiguous, .allowPrune, .allowPlaintext:
      try await addMergedWaivers(to: &admission)
    }
  }

  private func authorship() async throws -> Authorship? {
    guard let base = pending.steps[0].base,
      pending.steps.contains(where: { $0.facts.parents.count > 1 })
    else { return nil }
    var found = try await MergeAuthors(source: judge.source, cache: judge.cache).authorship(
      of: pending, since: base, signatures: signatures?.verdicts)
    found.add(approvers: judge.inputs.options.presumedApprovers)
    return found
  }

  private mutating func restoration(in admission: Admission) async throws -> Restoration? {
    if let restoration { return restoration }
    var found: Restoration?
    if let search = admission.search {
      found = try await judge.live.restoration(
        completing: search, claimedBy: claim, in: judge.files)
    }
    restoration = .some(found)
    return found
  }

  /// Checks the commits whose values return, if only Git says that they were live.
  private func unrecordedCommits(of found: Restoration) async throws -> [(
    commit: CommitID, admission: Admission
  )] {
    guard judge.live.origin == .git else { return [] }
    var checked: [(commit: CommitID, admission: Admission)] = []
    for commit in found.assumedCommits {
      guard var admission = try await judge.files.admission(ofPast: commit) else { continue }
      let facts = try await judge.source.facts(of: commit)
      let merged = try await PendingCommits(
        upTo: facts, after: nil, base: facts.parents.first, in: judge.source)
      // In a shallow clone, the waiver may be out of reach.
      guard let trailers = try? await merged.trailers(given: nil) else { continue }
      admission.waive(Waiver.all(in: trailers))
      checked.append((commit, admission))
    }
    return checked
  }

  /// A squash names the opener's account as its author, so the commits of its pull request count, too.
  private func isOnCall(in admission: Admission) async throws -> Bool {
    if admission.isByOnCall { return true }
    guard let rules = admission.liveSettings, let authors = try await pullRequest()?.authors else {
      return false
    }
    return !authors.isEmpty && authors.allSatisfy(rules.isOnCall)
  }

  private func restoresBindings(in admission: Admission) async throws -> Bool {
    try await judge.live.undoesEarlierChanges(
      admission.changedServiceBindings, gap: claim == nil ? .unknown : .fromAncestry,
      in: judge.files)
  }

  /// A merge has the waivers of its commits, and the last commit of a rebase has those of its pull request.
  private mutating func addMergedWaivers(to admission: inout Admission) async throws {
    let facts = pending.latest.facts
    guard waivers == nil, facts.parents.count > 1 || !pending.refused.isEmpty else { return }
    let all = Waiver.all(in: try await pending.trailers(given: pullRequest()))
    waivers = all
    if all != Waiver.all(in: facts.trailers) { admission.waive(all) }
  }

  private func pullRequest() async throws -> MergedPullRequest? {
    try await judge.pullRequest(
      of: pending.latest.facts.commit, within: pending.latest.facts.commit)
  }
}
