import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

/// The secrets that a return to an earlier state keeps or brings back.
extension RollbackPlanner {
  func secretHistory(for choice: Choice, live: LiveFiles) async throws -> SecretHistory {
    guard case .restore(let files) = choice.goal,
      let earlier: KeySpace = try await history.keys(of: files)
    else {
      return SecretHistory()
    }
    var secrets = try await SecretHistory(from: earlier, to: history.keys(of: live) ?? .empty)
    if let source, let revision: Int64 = choice.lastSharedRevision {
      secrets.changes = try await source.firstChanges(of: secrets.differing, after: revision)
    }
    return secrets
  }

  /// Returns the live files if their secrets are to stay; nil for those of the branch.
  ///
  /// A rotation that is on its way stays. On a branch that is stuck, it may be the cause, and would keep it stuck.
  func liveSecrets(inPlaceOf tip: CommitID, after live: LiveFiles?) async throws -> LiveFiles? {
    guard request.keepsSecrets, let source, let live, live.commit != tip else { return nil }
    let rejected: [CommitID: RejectionRecord] = try await rejections()
    let waiting: [CommitID] = try DirectoryHistory(of: repository).commits(
      reachableFrom: tip, butNotFrom: live.commit)
    if waiting.contains(where: { rejected[$0] != nil }) { return live }
    let refusals = try await source.records.refusals(startingWith: tip.text, of: source.status.name)
    return refusals.isEmpty ? nil : live
  }

  /// Names the secrets that stay or return, including those whose replacement is not live yet.
  func note(
    _ secrets: SecretHistory, in rollback: Rollback, after live: LiveFiles?, dropsWaiting: Bool,
    to preview: inout RollbackPreview
  ) async throws {
    guard let result: KeySpace = compileValues(rollback.files, cache: cache).keySpace else {
      return
    }
    var waiting: [ReturningSecret] = []
    var pending: [String] = []
    if let live, let before: KeySpace = try await history.keys(of: live),
      let latest: KeySpace = try await history.keys(of: LiveFiles(rollback.parent))
    {
      waiting = SecretHistory(from: before, to: latest).returning(in: result)
      pending = KeySpaceDiff(from: before, to: latest).changes.filter {
        $0.new.hasSecret(replacing: $0.old) && $0.new.ciphertexts == result[$0.key].ciphertexts
      }.map(\.key.text)
    }
    let others: [ReturningSecret] = secrets.returning(in: result).filter {
      !(waiting.map(\.key) + pending).contains($0.key)
    }
    let returning: [ReturningSecret] = (dropsWaiting ? [] : waiting) + others
    try preview.note(returning: returning, for: request)
    preview.note(
      kept: secrets.changed.filter { request.keepsSecrets && !returning.map(\.key).contains($0) })
    if dropsWaiting, !waiting.isEmpty {
      preview.warnings.append(
        "the live secrets of \(shortList(of: waiting.map(\.key))) stay, and their replacements in refused or rejected commits are reverted"
      )
    }
    if request.keepsSecrets, !pending.isEmpty {
      preview.warnings.append(
        "the new secrets of \(shortList(of: pending)) are not live yet, and are not reverted. To stop them, roll back their commits"
      )
    }
  }
}
