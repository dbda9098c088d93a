import Compiler
import RecordModel

/// Completes the validation of a commit with the checks that need the store or a secret. It writes nothing.
final class StoreValidator {
  /// The changes that a valid commit makes in the store.
  struct Writes {
    let keys: KeySpace
    let secrets: SecretWrites
    let marks: MarkPlan
    /// Nil if access.yaml is the same.
    let access: AccessPlan?
  }

  enum Result {
    case valid(Writes)
    case invalid([Diagnostic], given: [Premise])
  }

  let store: SourceStore
  let secrets: SecretSync
  let inputs: RunInputs
  private let marks: MarkSync
  private let access: AccessSync
  /// The latest result, so that a commit which is applied right after its validation costs no further reads.
  private var last: (files: LiveFiles, headRevision: Int64, writes: Writes)?

  init(_ inputs: RunInputs, store: SourceStore, secrets: SecretSync, marks: MarkSync) {
    self.inputs = inputs
    self.store = store
    self.secrets = secrets
    self.marks = marks
    access = AccessSync(inputs: inputs, store: store)
  }

  /// Checks the prefix, roles and secrets of some files, and plans their changes.
  func validate(_ verdict: CommitJudge.Verdict, on files: LiveFiles) async throws -> Result {
    let compilation: Compilation = await secrets.publishable(verdict.compilation)
    guard let keys: KeySpace = compilation.keySpace else {
      return .invalid(verdict.compilation.diagnostics, given: [])
    }
    if let last, last.files == files, last.headRevision == store.actual.headRevision {
      return .valid(last.writes)
    }
    last = nil
    let settings: Settings = verdict.compilation.settings
    if let error: Diagnostic = try await overlap(of: settings.prefix, except: settings.delegated) {
      return .invalid([error], given: [.overlap(settings.prefix, settings.delegated, error)])
    }
    if case let errors = try await takeOver(with: verdict, at: files.commit), !errors.isEmpty {
      // An operator may lift another source's rejection.
      let isRejection: Bool = errors.contains { $0.code == .commitRejected }
      return .invalid(errors, given: isRejection ? [.retry(at: .zero)] : [])
    }
    if let error: Diagnostic = await undefinedCheck(in: verdict.compilation) {
      return .invalid([error], given: [])
    }
    let policy: AccessPolicy? = settings.access(appliedBy: store.actual.source)
    let roles: AccessPlan? = try await access.planAccess(policy)
    if let roles, let error: Diagnostic = try await access.refusal(of: roles, at: settings.place) {
      return .invalid([error], given: [.access(policy, error)])
    }
    if !store.hasApplied { try inputs.options.checkItems(store.actual) }
    let types: MarkPlan = try await marks.planMarks(of: keys, settings)
    let opened: SecretWrites = try await secrets.secretWrites(of: compilation, types)
    guard opened.findings.isEmpty else {
      return .invalid(opened.findings, given: secrets.stage.premises)
    }
    let replaced: [Diagnostic] = try await errors(
      replacingInheritedSecretsWith: opened, in: verdict)
    guard replaced.isEmpty else { return .invalid(replaced, given: []) }
    let writes = Writes(keys: keys, secrets: opened, marks: types, access: roles)
    last = (files, store.actual.headRevision, writes)
    return .valid(writes)
  }

  /// Returns true if all premises still hold. This compiles nothing.
  func hold(_ premises: Set<Premise>) async throws -> Bool {
    last = nil
    var opened: [(secret: Secret, hash: Int)] = []
    for premise in premises {
      switch premise {
      case .signature(let commit, let verdict):
        // After a rewrite the commit may be gone. Validation reports any error that remains.
        guard (try? await inputs.source.signature(of: commit)) == verdict else { return false }
      case .overlap(let prefix, let delegated, let diagnostic):
        guard try await overlap(of: prefix, except: delegated) == diagnostic else { return false }
      case .access(let policy, let diagnostic):
        guard let plan: AccessPlan = try await access.planAccess(policy),
          try await access.refusal(of: plan, at: { _ in diagnostic.span }) == diagnostic
        else { return false }
      case .secret(let secret, let hash): opened.append((secret, hash))
      case .retry(let time):
        guard inputs.clock.uptime() < time else { return false }
      }
    }
    guard !opened.isEmpty else { return true }
    // One call for all secrets, so that each key file and service is read once.
    let results = await secrets.stage.access.open(opened.map(\.secret), store.actual.source)
    return results.map(\.hashValue) == opened.map(\.hash)
  }

  /// Returns an error if a commit names a check that this reconciler lacks, which would stall every later rollout.
  private func undefinedCheck(in compilation: Compilation) async -> Diagnostic? {
    // A single run without a config file can't know the checks of the source's daemon.
    guard inputs.rollout.settings == nil,
      inputs.options.isRepeated || !inputs.rollout.checks.isEmpty
    else {
      return nil
    }
    var missing: [String] = (compilation.settings.rollout?.allChecks ?? []).filter {
      inputs.rollout.checks[$0] == nil
    }
    if !missing.isEmpty { missing = missing.filter(compilation.rolloutChecks.contains) }
    // A check that has gone missing since must not refuse other commits, such as a rollback.
    if !missing.isEmpty, let live: Set<String> = await store.compileLive()?.rolloutChecks {
      missing.removeAll(where: live.contains)
    }
    return missing.first.map { name in
      Diagnostic(
        .configInvalid, at: SourceSpan(file: Settings.fileName),
        "the rollout check '\(name)' is not defined in the reconciler's config file",
        hint: Spelling.nearest(to: name, among: inputs.rollout.checks.keys.sorted()).map {
          "did you mean '\($0)'?"
        }
          ?? "define it under the source's 'checks' first")
    }
  }

  /// Adds the keys under a commit's prefix to the state.
  ///
  /// - Returns: the finding that refuses the commit if another source publishes there; else nil.
  /// - Throws: `ReconcileError.overlaps` for the first commit of a source, since the whole source is
  ///   misplaced then.
  private func overlap(of prefix: ConfigPath, except delegated: DelegatedPrefixes) async throws
    -> Diagnostic?
  {
    do {
      try await store.reader.include(prefix, except: delegated, in: &store.actual)
      return nil
    } catch let error as ReconcileError {
      guard case .overlaps = error, store.actual.head != nil else { throw error }
      return Diagnostic(.configInvalid, at: SourceSpan(file: Settings.fileName), "\(error)")
    }
  }
}

extension Compilation {
  /// The checks that the source's rollouts can run. With a filter, those are the checks of its own staged keys.
  fileprivate var rolloutChecks: Set<String> {
    guard let rollout: RolloutSettings = settings.rollout else { return [] }
    guard !settings.only.isAll, let keySpace else { return Set(rollout.allChecks) }
    let staged = Set(
      keySpace.items.compactMap { rollout.stagedFolder(of: Array($0.key.text.utf8)) })
    return Set(staged.flatMap(rollout.checks))
  }
}
