import Compiler
import RecordModel

extension SourceRun {
  /// Time after which a commit that hit a Jsonnet limit is validated again. The machine may only
  /// have been busy.
  static let limitRetryDelay: Duration = .seconds(3600)

  /// Empties the refusal cache if anything that its results depend on has changed.
  func revalidateRefusalCache() async throws {
    refusalCache.enter(refusalScope)
    if try await !hold(refusalCache.premises) { refusalCache.removeAll() }
  }

  /// Returns a commit's facts and the freeze windows and rollout settings that apply to it.
  func summary(of commit: CommitID, by judge: CommitJudge) async throws -> RefusalCache.Summary {
    refusalCache.enter(refusalScope)
    if let known: RefusalCache.Summary = refusalCache.summary(of: commit) { return known }
    let facts: CommitFacts = try await MergeAuthors(source: source, cache: cache).naming(
      source.facts(of: commit), after: actual.head)
    let ruling: Settings? = try await judge.ruling(on: facts, after: actual.head)
    let summary = RefusalCache.Summary(
      facts: facts, freezes: ruling?.freezes ?? [], rollout: ruling?.rollout,
      rollbacks: ruling?.rollbacks ?? .checked)
    refusalCache.insert(summary)
    return summary
  }

  /// Refuses a commit, and caches the result until one of its premises changes.
  ///
  /// - Parameter premises: the premises of `diagnostics` other than those of the verdict.
  func refuse(
    _ facts: CommitFacts, _ diagnostics: [Diagnostic], after verdict: CommitJudge.Verdict,
    given premises: [RefusalPremise] = []
  ) async throws -> CommitResult {
    let all: [RefusalPremise] = self.premises(of: diagnostics, after: verdict, given: premises)
    refusalCache.insert(diagnostics, of: facts.commit, given: all)
    return try await refuse(facts, diagnostics)
  }

  /// Adds the premises of a verdict to those of its diagnostics.
  func premises(
    of diagnostics: [Diagnostic], after verdict: CommitJudge.Verdict, given: [RefusalPremise]
  ) -> [RefusalPremise] {
    var premises: [RefusalPremise] = given
    premises += verdict.signatures.map { .signature($0.commit, $0.verdict) }
    if diagnostics.contains(where: { $0.code == .limitJsonnet }) {
      premises.append(.retry(at: clock.uptime() + SourceRun.limitRetryDelay))
    }
    return premises
  }

  private var refusalScope: RefusalCache.Scope {
    RefusalCache.Scope(
      source: actual.source, head: actual.head, headRevision: actual.headRevision,
      flags: options.validationFlags)
  }

  /// Returns true if all premises still hold. This compiles nothing.
  func hold(_ premises: [RefusalPremise]) async throws -> Bool {
    var opened: [(secret: Secret, hash: Int)] = []
    for premise in premises {
      switch premise {
      case .signature(let commit, let verdict):
        // After a rewrite the commit may be gone. Validation reports any error that remains.
        guard (try? await source.signature(of: commit)) == verdict else { return false }
      case .overlap(let settings, let diagnostic):
        guard try await overlap(of: settings) == diagnostic else { return false }
      case .access(let settings, let diagnostic):
        guard let plan: AccessPlan = try await planAccess(settings.access),
          try await refusal(of: plan, in: settings) == diagnostic
        else { return false }
      case .secret(let secret, let hash): opened.append((secret, hash))
      case .retry(let time):
        guard clock.uptime() < time else { return false }
      }
    }
    guard !opened.isEmpty else { return true }
    // One call for all secrets, so that each key file and service is read once.
    let results = await secrets.access.open(opened.map(\.secret), actual.source)
    return results.map(\.hashValue) == opened.map(\.hash)
  }
}

extension ReconcileOptions {
  /// The options that can change the result of validation.
  var validationFlags: [Bool] {
    [requiresSignatures, takesUnchecked, acceptsRewrite, acceptsLostHead, plansAhead]
  }
}
