import Checkout
import Compiler
import Reconciler
import RecordModel
import Records

/// The share that one commit has in a revision, which an emergency rollback undoes without the other commits.
struct RevisionPart {
  let commit: CommitID
  private let revision: Int64
  /// The changes that take the commit out of the revision, by key.
  private let own: [[UInt8]: KeySpaceDiff.Change]
  /// The keys before the revision.
  private let before: KeySpace

  /// Returns nil if the whole revision is undone. If that has several commits, the preview names them.
  ///
  /// - Parameters:
  ///   - named: the start of the ID that the request names.
  ///   - target: nil for a catch-up, whose commits have no shares.
  ///   - files: those of the user's clone. Only Git can take one commit out of a revision.
  /// - Throws: `OperationError` if an earlier commit of the revision is named, and can't be taken out.
  init?(
    _ named: String?, undoing target: RollbackTarget?, in source: StoredSource, files: FileHistory?,
    preview: inout RollbackPreview
  ) async throws {
    guard let target, let state: SourceTimeline.State = target.undone else { return nil }
    // The emergency role may read only this source's records.
    var cursor: AuditCursor = source.records.commits(
      .older, than: state.revision + 1, of: source.status.name, pageSize: 1)
    guard let record: CommitRecord = try await cursor.next()?.applied,
      record.contributions.count > 1 || !record.validCommits.isEmpty
    else { return nil }
    let commit: CommitID? = named.flatMap { prefix in
      (record.validCommits + [record.facts]).map(\.commit).first { $0.text.hasPrefix(prefix) }
    }
    // The clone may be unrelated or behind.
    if let commit, !record.validCommits.isEmpty,
      let part: LiveFiles = try? await files?.files(
        undoing: commit, in: state.files, after: target.restored.files),
      let old: KeySpace = try await files?.keys(of: state.files),
      let new: KeySpace = try await files?.keys(of: part),
      let before: KeySpace = try await files?.keys(of: target.restored.files)
    {
      self.commit = commit
      self.before = before
      revision = state.revision
      own = Dictionary(
        uniqueKeysWithValues: KeySpaceDiff(from: old, to: new).changes.map {
          (Array($0.key.text.utf8), $0)
        })
      return
    }
    guard record.facts.commit.text.hasPrefix(named ?? "") else {
      throw OperationError(
        .refused,
        "that commit went live with others, and can't be taken out of their revision\(files == nil ? " without a clone" : ""). To undo all of them, name revision \(state.revision)"
      )
    }
    preview.warnings.append(
      "this undoes all commits of revision \(state.revision): "
        + shortList(of: record.contributions.map(\.facts.shortDescription)))
    return nil
  }

  /// Returns the commit's share of the changes that undo the whole revision.
  ///
  /// - Throws: `OperationError` if that would undo another commit's change of a secret.
  func limiting(_ changes: [StoredChange], marks: [StoredChange]) throws -> (
    keys: [StoredChange], marks: [StoredChange]
  ) {
    let keys: [StoredChange] = try changes.compactMap { change in
      guard let part: KeySpaceDiff.Change = own[change.key] else { return nil }
      // Other commits may have changed other fields of a document.
      guard let limited = change.leading(to: part.new, from: part.old, or: before[part.key]) else {
        throw OperationError(
          .refused,
          "that commit's change of '\(change.name)' can't be kept apart from the secret in it. Roll it back with --push, or name revision \(revision) to undo all of its commits"
        )
      }
      return limited
    }
    return (
      keys, marks.filter { own[Array($0.key.dropFirst(TypeMark.prefix.utf8.count))] != nil }
    )
  }
}
