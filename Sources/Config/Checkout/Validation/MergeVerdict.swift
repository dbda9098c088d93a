package import Compiler
import GitSource
package import Reconciler
package import RecordModel

/// The expected outcome of merging a pull request. `validate`, `plan` and the reconciler's status all report it.
package struct MergeVerdict: Sendable {
  package static let ownerCondition: String = "if an owner merges it with a merge commit"

  private static let signatureCodes: Set<DiagnosticCode> = [
    .signatureMissing, .signatureUntrusted, .signatureInvalid,
  ]

  /// Its key space is nil if the reconciler would refuse the merge.
  package private(set) var compilation: Compilation
  /// True if the pull request is no concern of the source. `compilation` then lacks the errors of the base.
  package private(set) var isUnrelated: Bool = false
  /// The waiting commit that causes the first error; nil if the pull request does.
  package private(set) var blocker: CommitFacts?
  /// Empty unless the pull request is valid only if an owner merges it. See `ReconcileOptions.presumedApprovers`.
  package private(set) var presumedApprovers: [CommitID: [String]] = [:]
  /// The files that are live just before the merge; nil if there are none.
  package private(set) var before: LiveFiles?
  /// The effects that the changed keys don't show, each as the end of a sentence that starts with "it".
  package private(set) var surprises: [String] = []
  /// The assumptions that only the reconciler can check, each as the end of a sentence that starts with "if".
  package private(set) var assumptions: [String] = []
  package private(set) var failures: [MergeFailure] = []
  /// The freeze that would hold the merge; nil without the store's facts.
  package private(set) var freeze: Freeze?
  private var hasOneAuthor: Bool = false

  /// - Parameters:
  ///   - live: the files in the store, whose rules apply; nil before the first sync.
  ///   - review: has the facts that the caller knows.
  package init(of merge: TrialMerge, on live: LiveFiles?, by review: CommitReview) async throws {
    let cache: CompileCache = review.cache
    before = live
    if try await merge.isSkipped() {
      compilation = compileValues(try merge.repository.tree(of: merge.result), cache: cache)
      dismiss(compilation.diagnostics)
      return
    }
    let tip: CommitID = try await merge.source.resolve(merge.result.text)
    var concern = SourceConcern(of: review, assuming: live)
    concern.ignoredErrors = Self.signatureCodes
    guard try await concern.includes(tip, since: merge.source.resolve(merge.target.text)) else {
      compilation = compileValues(try await merge.source.tree(of: tip), cache: cache)
      dismiss(compilation.diagnostics)
      // This only chooses what a plan compares with, and must not fail the pull request.
      if let live { before = (try? await review.predict(tip, on: live).before) ?? live }
      return
    }
    guard let live else {
      compilation = try await review.judge(tip, after: nil)
      if compilation.keySpace == nil, try merge.leavesSourceAlone(cache: cache) {
        let base: [Diagnostic] = try await review.judge(
          merge.source.resolve(merge.target.text), after: nil
        ).diagnostics
        dismiss(compilation.diagnostics.filter { base.contains(where: $0.isSameProblem) })
      }
      return
    }
    let prediction: CommitReview.Prediction
    (prediction, presumedApprovers) = try await Self.predict(tip, of: merge, on: live, by: review)
    compilation = prediction.compilation
    blocker = prediction.blocker
    before = prediction.before
    let history = FileHistory(of: merge.source, cache: cache)
    let changes: [KeySpaceDiff.Change] = try await Self.changes(of: prediction, in: history)
    if changes.isEmpty, try await Self.keepsRules(in: prediction, of: history),
      try merge.leavesSourceAlone(cache: cache)
    {
      dismiss(prediction.inherited)
      return
    }
    guard compilation.keySpace != nil else { return }
    if let old = try await history.tree(of: prediction.before),
      let new = try await history.tree(of: prediction.after)
    {
      surprises += [RuleChanges.summary(from: old, to: new, cache: cache)].compactMap(\.self)
    }
    try await noteEffects(of: changes, in: prediction, by: review)
    freeze = prediction.freeze
    // Only a merge commit makes an owner responsible, whatever else the other methods would lose.
    guard merge.isOpen, presumedApprovers.isEmpty else { return }
    failures = try await MergeMethods(merge: merge, review: review).failures(after: live)
    hasOneAuthor =
      try Set(merge.commits().filter { $0.parents.count == 1 }.map(\.author.email)).count == 1
  }

  /// The conditions of the other merge methods, for a status. The sole author of a valid pull request owns its keys, so
  /// the status says nothing about its unknown opener.
  package var conditions: [String] {
    failures.compactMap { failure in
      if case .unknownOpener = failure, hasOneAuthor { nil } else { failure.condition }
    }
  }

  /// The warnings and notes about the merge itself.
  package var diagnostics: [Diagnostic] {
    guard compilation.keySpace != nil else { return [] }
    let needsOwner = Diagnostic(
      .mergeMethod, .note, at: SourceSpan(file: Settings.fileName),
      "the pull request is valid " + Self.ownerCondition,
      hint: "a squash, a rebase or an automatic merge by the bot may be refused")
    return (presumedApprovers.isEmpty ? [] : [needsOwner]) + failures.map(\.diagnostic)
  }

  /// Returns the errors apart from those that the merger's signature can fix.
  package var errorsBesideSignatures: [Diagnostic] {
    compilation.diagnostics.filter {
      $0.severity == .error && !Self.signatureCodes.contains($0.code)
    }
  }

  /// Passes a pull request that leaves the source alone, unless it has errors of its own. A signature is up to its merger.
  private mutating func dismiss(_ inherited: [Diagnostic]) {
    let known = Set(inherited)
    guard errorsBesideSignatures.allSatisfy(known.contains) else { return }
    isUnrelated = true
    blocker = nil
    presumedApprovers = [:]
    compilation.diagnostics.removeAll { $0.severity == .error && known.contains($0) }
  }

  private mutating func noteEffects(
    of changes: [KeySpaceDiff.Change], in prediction: CommitReview.Prediction,
    by review: CommitReview
  ) async throws {
    if let key: ConfigPath = try await review.keyThatReturns(in: changes) {
      surprises.append("brings back a rolled-back value of \(key.text)")
    }
    if let refused: CommitFacts = prediction.presumedFix {
      assumptions.append("it fixes the refusal of \(refused.commit.short)")
    } else if changes.contains(where: { $0.new?.secret != nil }) {
      assumptions.append("the reconciler can open its secrets")
    }
  }

  /// Predicts the merge. If `owners` denies a bot's commits, an owner is presumed to merge them.
  private static func predict(
    _ tip: CommitID, of merge: TrialMerge, on live: LiveFiles, by review: CommitReview
  ) async throws -> (CommitReview.Prediction, presumedApprovers: [CommitID: [String]]) {
    let strict: CommitReview.Prediction = try await review.predict(tip, on: live)
    let denials: [Diagnostic] = strict.compilation.diagnostics.filter { $0.code == .ownerDenied }
    guard !denials.isEmpty, merge.isOpen else { return (strict, [:]) }
    var lenient: CommitReview = review
    lenient.presumedApprovers = try approvers(ofBotsIn: merge, lifting: denials, on: live)
    guard !lenient.presumedApprovers.isEmpty else { return (strict, [:]) }
    return (try await lenient.predict(tip, on: live), lenient.presumedApprovers)
  }

  /// Returns the people who could merge it all, for each commit of a declared bot or of the console.
  private static func approvers(
    ofBotsIn merge: TrialMerge, lifting denials: [Diagnostic], on live: LiveFiles
  ) throws -> [CommitID:
    [String]]
  {
    guard let rules: Settings = readSettings(try merge.repository.tree(of: live.commit)) else {
      return [:]
    }
    let owners: [String] = rules.commonOwners(of: denials.compactMap(\.key))
    // The on-call group counts only if the pull request restores live values.
    let mergers: [String] = owners.isEmpty ? rules.onCallAddresses : owners
    guard !mergers.isEmpty else { return [:] }
    return try merge.commits().reduce(into: [:]) { approvers, commit in
      let address: String = commit.author.email
      guard rules.isBot(address) || address == GitRepository.consoleAddress else { return }
      approvers[commit.commit] = mergers
    }
  }

  /// Returns the changes that the merge publishes.
  private static func changes(of prediction: CommitReview.Prediction, in history: FileHistory)
    async throws
    -> [KeySpaceDiff.Change]
  {
    guard prediction.after != prediction.before else { return [] }
    return try await KeySpaceDiff(
      from: history.keys(of: prediction.before) ?? .empty,
      to: history.keys(of: prediction.after) ?? .empty
    ).changes
  }

  /// Returns false if the merge publishes settings or permissions, such as those of a waiting commit.
  private static func keepsRules(in prediction: CommitReview.Prediction, of history: FileHistory)
    async throws -> Bool
  {
    guard prediction.after != prediction.before else { return true }
    let old: SourceTree? = try await history.tree(of: prediction.before)
    let new: SourceTree? = try await history.tree(of: prediction.after)
    return [Settings.fileName, Settings.accessFileName].allSatisfy {
      TreeChange.isSame(old?.file(at: $0), new?.file(at: $0))
    }
  }
}
