import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

/// A state that was live between a backup and the catch-up after its restore. The store lacks its values, so they are
/// compiled from the user's clone.
struct LostState {
  let catchUp: SourceTimeline.State
  let commit: CommitID
  /// The keys and type marks that differ from those of the catch-up; a nil value means that the key was absent.
  private(set) var values: [[UInt8]: [UInt8]?] = [:]

  /// Returns the state that a rollback returns to; nil if the store has it.
  ///
  /// - Parameter named: the ID of the commit that the request names, or its start.
  /// - Throws: `OperationError` if the clone can't supply the values.
  static func find(
    for target: RollbackTarget, of request: RollbackRequest, named: String?,
    in clone: GitRepository?, of source: StoredSource
  ) async throws -> LostState? {
    let catchUp: SourceTimeline.State = target.undone ?? target.restored
    let isNamed: (CommitID) -> Bool = { named.map($0.text.hasPrefix) == true }
    let commits: [CommitID] =
      request.isRestore ? catchUp.lostCommits.filter(isNamed) : catchUp.lostCommits
    guard !commits.isEmpty else { return nil }
    guard let clone,
      case let cache = CompileCache().publishing(only: source.status.scope.only),
      case let history = FileHistory(of: GitConfigSource(clone), cache: cache),
      try commits.allSatisfy(clone.holds),
      let live: KeySpace = try await history.keys(of: catchUp.files)
    else {
      throw OperationError(
        .refused,
        "the store lacks the values from before revision \(catchUp.revision), which caught up after a restore. "
          + "Repeat the command in a clone that has commit \(catchUp.commit.short), or return to the backup with --to \(catchUp.revision - 1)"
      )
    }
    let rejections: [CommitID: RejectionRecord] = try await source.records.latestRejections(
      of: source.status.name)
    var undone: CommitID = catchUp.commit
    for commit in commits.reversed() where rejections[commit] == nil {
      guard let keys: KeySpace = try await history.keys(of: LiveFiles(commit)) else { continue }
      var state = LostState(catchUp: catchUp, commit: commit)
      try state.compare(keys, with: live, settings: readSettings(clone.tree(of: commit)))
      if request.isRestore { return state.values.isEmpty ? nil : state }
      guard !state.values.isEmpty else {
        undone = commit
        continue
      }
      guard
        try isNamed(undone)
          || named == nil && (request.point != nil || !clone.facts(of: undone).claimsRevert)
      else {
        throw OperationError(
          .refused,
          "the last change before the restore was commit \(undone.short)\(named == nil ? ", which is itself a rollback" : ""). "
            + "Name it to undo it, or return to an earlier commit with --to")
      }
      return state
    }
    guard request.isRestore else { return nil }
    throw OperationError(
      .refused, "commit \(commits[0].short) is invalid or was rejected, so it was never live")
  }

  private mutating func compare(_ keys: KeySpace, with live: KeySpace, settings: Settings?) throws {
    for change in KeySpaceDiff(from: live, to: keys).changes {
      guard change.new?.secret == nil else {
        throw OperationError(
          .refused,
          "a restore has lost the earlier secret in '\(change.key.text)', and only the source's key can decrypt the one in Git. "
            + "Run 'configsync rollback --to \(commit.short)', and push the commit or 'configsync apply' it"
        )
      }
      values.updateValue(change.new?.value, forKey: Array(change.key.text.utf8))
    }
    guard let settings, settings.publishesTypes else { return }
    for subject in keys.markSubjects(changedSince: live, under: settings.prefix)
    where keys.mark(of: subject) != live.mark(of: subject) {
      values.updateValue(
        keys.mark(of: subject).map { Array($0.rawValue.utf8) }, forKey: subject.markKey)
    }
  }
}
