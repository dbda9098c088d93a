import Compiler
import RecordModel

/// The results that `BacklogReader` keeps from run to run, so that a poll validates no commit again.
///
/// Validation is deterministic, given the commit, the files before it, the options and the premises. Rejections,
/// suspensions and freezes are not cached. One run at a time takes the cache out of `ReconcilerMemory`, so nothing
/// else guards its state.
final class BacklogCache: @unchecked Sendable {
  struct Key: Hashable {
    let commit: CommitID
    /// The commit that it was validated against.
    let base: CommitID?
  }

  enum Result {
    case valid(PendingRevision)
    /// See `WaitingCommit.keys`.
    case invalid([Diagnostic], keys: KeySpace?)
    /// The commit would be valid with its reviews.
    case doubted(ReviewDoubt)
  }

  /// Estimated size of a diagnostic or a related location, without its strings.
  private static let overheadBytes: Int = 256

  /// The waiting commits with their `mergedAuthor`.
  var facts: [CommitID: CommitFacts] = [:]
  var claims: [CommitID: (facts: CommitFacts, claim: RevertClaim?)] = [:]
  /// The results of making each claimed revert's change to the live files; nil if it is no rollback.
  var rollbacks: [CommitID: (revert: IsolatedRevert?, premises: [Premise])] = [:]
  /// The settings that govern the next commit.
  var rules: (next: CommitID?, settings: Settings?)?
  /// The result of following the commits that a restore has lost, and the revisions of the decisions behind it.
  var catchUp: (tip: CommitID, decisions: Set<Int64>, result: CatchUp)?
  /// The result of `BacklogReader.breakage(among:)`.
  var breakage: (tip: CommitID, commit: CommitFacts?)?
  /// The answers of `UnrelatedCommits`.
  var unrelated: [CommitID: Bool] = [:]
  /// The entries of the progress record.
  var waiting: [CommitID: SourceProgress.WaitingCommit] = [:]
  /// The states of compiled commits; nil for one that has errors.
  var states: [LiveFiles: PublishedState?] = [:] {
    didSet { if states.count > BacklogLimits.historyStates { states = [:] } }
  }
  private var results: [Key: (result: Result, premises: [Premise])] = [:]
  private var files: LiveFiles?
  private var flags: [Bool] = []
  private var reviewDecision: ReviewDecision?
  /// See `ReviewFacts.generation`.
  private var reviewGeneration: Int = 0
  private var bytes: Int = 0
  private let byteLimit: Int

  init(byteLimit: Int = BacklogLimits.diagnosticBytes) { self.byteLimit = byteLimit }

  /// The premises of all results, without duplicates.
  var premises: Set<Premise> {
    Set(results.values.flatMap(\.premises) + rollbacks.values.flatMap(\.premises))
  }

  subscript(key: Key) -> Result? { results[key]?.result }

  /// Returns this cache if it was filled under the same options, and otherwise an empty one.
  func valid(for options: ReconcileOptions) -> BacklogCache {
    let wanted: [Bool] = [
      options.requiresSignatures, options.takesUnchecked, options.acceptsRewrite,
      options.acceptsLostHead,
      options.plansAhead, options.reviewOverride != nil,
    ]
    let cache: BacklogCache =
      flags == wanted && reviewDecision == options.reviewDecision ? self : BacklogCache()
    (cache.flags, cache.reviewDecision) = (wanted, options.reviewDecision)
    return cache
  }

  /// Discards whatever depends on other live files. A valid commit stays valid after the same base, and is checked
  /// against the store again when it is written.
  func enter(_ live: LiveFiles?) {
    guard live != files else { return }
    let keepsValid: Bool = live?.isAhead == false && files?.isAhead == false
    keepResults { key, result in
      if case .valid = result { keepsValid && key.commit != live?.commit } else { false }
    }
    facts = [:]
    claims = [:]
    rollbacks = [:]
    rules = nil
    breakage = nil
    unrelated = [:]
    waiting = [:]
    catchUp = nil
    files = live
  }

  /// Discards the results that a new answer of the Git provider may change. A valid commit stays valid.
  func enter(_ facts: ReviewFacts) {
    let earlier = exchange(&reviewGeneration, with: facts.generation)
    guard earlier != facts.generation else { return }
    keepResults { _, result in
      switch result {
      case .valid: true
      // Another commit of its pull request may have the consent.
      case .invalid(let errors, _): errors.allSatisfy { $0.code.waiver == nil }
      case .doubted(let doubt): !facts.mayEnd(doubt, since: earlier)
      }
    }
    rollbacks = rollbacks.filter { $0.value.revert?.verdict.doubt == nil }
    if catchUp?.result.undecided != nil { catchUp = nil }
  }

  /// Discards all results, because one of their premises has changed.
  func removeResults() {
    keepResults { _, _ in false }
    catchUp = nil
    rollbacks = [:]
  }

  func keepResults(where isKept: (Key, Result) -> Bool) {
    results = results.filter { isKept($0.key, $0.value.result) }
    bytes = results.values.reduce(0) { $0 + Self.size(of: $1.result) }
  }

  /// Stores a result, unless the cache is full.
  func insert(_ result: Result, for key: Key, given premises: [Premise]) {
    guard results.count < BacklogLimits.examinations, bytes + Self.size(of: result) <= byteLimit
    else { return }
    replace(key, with: result, given: premises)
  }

  /// Stores a result even if the cache is full, because validating the commit again would not give it.
  func replace(_ key: Key, with result: Result, given premises: [Premise]) {
    bytes += Self.size(of: result)
    results[key] = (result, premises)
  }

  private static func size(of result: Result) -> Int {
    guard case .invalid(let diagnostics, _) = result else { return 0 }
    return diagnostics.reduce(0) { sum, diagnostic in
      sum + overheadBytes * (1 + diagnostic.related.count) + diagnostic.message.utf8.count
        + (diagnostic.hint?.utf8.count ?? 0)
    }
  }
}
