import Compiler
package import GitSource
package import RecordModel
import Records

extension RollbackPlanner {
  /// A rollback for the branch, to be pushed or proposed.
  package struct Decision: Sendable {
    /// The new commit, or the branch's latest if that has the rollback already.
    package var commit: CommitID
    package var isNew: Bool = false
    /// The commit that is reverted or restored.
    package var target: CommitID
    package var wasLive: Bool = false
    package var preview = RollbackPreview()
    /// The live keys with the rollback; nil if they are unknown.
    package var keys: KeySpace?
    /// The changed keys outside the source's filter, which share its files.
    package var sharedKeys: [ConfigPath] = []
    /// The reconciler's objections; nil if it has none.
    package var refusal: RollbackRefusal?
    /// The errors with which other sources would deny its author.
    package var denials: [Diagnostic] = []
    /// The approval that lifts `denials` in a pull request.
    var approval: OwnerApproval?
    var reviewNeeds: [ReviewNeed] = []
    /// True if the source stages commits.
    package var isStaged: Bool = false
    /// True if the rollback goes live without the commits that wait before it.
    package var isIsolated: Bool = false
    /// True if the branch contains the live commit, so that the preview starts from the live keys.
    var hasLiveCommit: Bool = false
    /// The changes of the rollback itself, without those of the waiting commits that it releases.
    private(set) var ownChanges: [RollbackPreview.Change] = []
    /// The change to the live files; nil if they become those of `commit`.
    var change: LiveFiles.Rollback?
    /// The revision whose values `--to` asks for.
    var restoredRevision: Int64?

    /// Nil unless accounts own its keys, and its author is not on call.
    package var review: ReviewRequest? { approval?.review }

    var ownKeys: [ConfigPath] { ownChanges.map { ConfigPath(key: $0.key) } }

    package func isSameRollback(as other: Decision) -> Bool {
      target == other.target && ownChanges == other.ownChanges
        && preview.sharedChanges == other.preview.sharedChanges
    }

    mutating func aim(at result: Compilation, from live: Compilation) {
      preview.compare(live, with: result)
      keys = result.keySpace
      ownChanges = preview.changes ?? []
    }
  }
}

extension RollbackPlanner.Decision {
  /// See `ProposalBranch`. The subject has the kind of the rollback and its consents.
  package func purpose(in repository: GitRepository) throws -> [UInt8] {
    let facts: CommitFacts = try repository.facts(of: commit)
    // A revert that went first has a second revision, in which the commits before it go live.
    let base: String = facts.claimedBase?.text ?? ""
    return Array((repository.directory.prefix + target.text + base + facts.subject).utf8)
  }
}
