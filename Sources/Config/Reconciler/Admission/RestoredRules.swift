import Compiler
import RecordModel

/// Finds the changed rules that a rollback only restores, so that the word "Revert" can't carry any other edit of them.
///
/// A rule counts if undoing the same revisions gives it, as `git revert` does. A schema or a setting also counts if
/// it was live together with the resulting keys, as for `rollback --to`. Someone on call may restore any recent rule,
/// even without a change of keys.
struct RestoredRules {
  private let admission: Admission
  private let claim: RevertClaim
  private let isByOnCall: Bool
  private let judge: CommitJudge

  init(in admission: Admission, claimedBy claim: RevertClaim, isByOnCall: Bool, judge: CommitJudge)
  {
    self.admission = admission
    self.claim = claim
    self.isByOnCall = isByOnCall
    self.judge = judge
  }

  /// Returns nil if the change is no rollback.
  ///
  /// - Parameter own: the finding about the source's own keys.
  func parts(given own: Restoration?) async throws -> Set<RulePart>? {
    guard let live = admission.liveTree else { return nil }
    var (history, files, found) = (judge.live, judge.files, own)
    var search = admission.search
    // The rollback of another environment has no record here, and must not block this one.
    if search == nil, !judge.cache.only.isAll {
      history = LiveHistory(assumingAncestorsOf: claim.parent)
      files = FileHistory(of: judge.source, cache: judge.cache.unfiltered)
      search = admission.search(in: .all)
      if let search {
        found = try await history.restoration(completing: search, claimedBy: claim, in: files)
      }
    }
    guard found?.confirms(claim) == true || search == nil && isByOnCall else { return nil }
    let wanted = Set(admission.objections.flatMap(\.parts))
    var reverted = live
    for step in try await (found?.undoing?.steps ?? []) + namedSteps() {
      guard let later = try await files.tree(of: step.from),
        let earlier = try await files.tree(of: step.to)
      else { continue }
      reverted = try reverted.reverting(Set(wanted.map(\.path)), from: later, to: earlier)
    }
    var open = wanted.filter { !$0.isSame(in: reverted, and: admission.tree) }
    guard !open.isEmpty else { return wanted }
    try await history.forEachTree(in: files, gap: .fromAncestry) { state in
      let same = open.filter {
        (isByOnCall || !$0.isPolicy) && $0.isSame(in: state, and: admission.tree)
      }
      if !same.isEmpty, try isByOnCall || hasKeys(of: search, files.compile(state)) {
        open.subtract(same)
      }
      return !open.isEmpty
    }
    return wanted.subtracting(open)
  }

  /// The commits that someone on call names as reverted. They need not have changed a key.
  private func namedSteps() async throws -> [(from: LiveFiles, to: LiveFiles)] {
    var steps: [(from: LiveFiles, to: LiveFiles)] = []
    for commit in isByOnCall ? claim.named : [] where try await judge.source.holds(commit) {
      guard try await judge.source.isAncestor(commit, of: claim.parent),
        let parent = try await judge.source.facts(of: commit).parents.first
      else { continue }
      steps.append((LiveFiles(commit), LiveFiles(parent)))
    }
    return steps
  }

  /// A rollback may keep today's secrets.
  private func hasKeys(of search: RollbackSearch?, _ state: Compilation) -> Bool {
    guard let search, let keys = state.keySpace else { return false }
    return KeySpaceDiff(from: keys, to: search.desired).changes.allSatisfy { $0.new?.secret != nil }
  }
}
