import Compiler
import RecordModel

extension BacklogReader {
  /// Finds out whether a valid commit needs a rollout, and whether a rejection holds it.
  func stage(
    _ valid: PendingRevision, after chain: inout Chain, in backlog: inout Backlog,
    history: LiveHistory
  ) async throws -> WaitingCommit.Standing {
    guard var staging: Staging = backlog.staging, let files: LiveFiles = backlog.baseline.files
    else { return try await passHolds(valid, in: &backlog).map { .refused([$0]) } ?? .valid(valid) }
    let live: PublishedState = backlog.live
    let isCheckout: Bool = inputs.options.followsCheckout
    if staging.followed == nil,
      staging.group(valid.changes).keys.contains(where: { isCheckout || !live.hasKeys(in: $0) })
    {
      staging.followed = try await followedPrefixes(
        under: live.prefix, during: backlog.rollout.record)
      backlog.staging = staging
    }
    var revision: PendingRevision = valid
    staging.mark(&revision, after: chain.state)
    var differences: [ConfigPath: Set<MarkSubject>] = chain.differences
    for (folder, subjects) in staging.staged(revision.changes, after: live) {
      let restored: [MarkSubject] = subjects.filter { revision.state.agrees(with: live, on: $0) }
      let differing: Set<MarkSubject> = (differences[folder] ?? []).union(subjects).subtracting(
        restored)
      differences[folder] = differing.isEmpty ? nil : differing
    }
    let window = RevertWindow(
      reader: self, history: history, settings: staging.settings, live: live, files: files)
    revision.isWayBack = try await window.admits(revision, in: differences.keys.sorted())
    revision.isUnobserved = isCheckout && !revision.folders.contains(where: staging.isFollowed)
    if let error: Diagnostic = try await passHolds(revision, in: &backlog)
      ?? (revision.passesAtOnce ? nil : revision.exposure)
    {
      return .refused([error])
    }
    chain.differences = differences
    return .valid(revision)
  }

  /// Leaves out a service that waits for its first keys, since it can't be a canary. A prefix stays staged if its
  /// consumers exit during the rollout.
  private func followedPrefixes(under prefix: ConfigPath, during rollout: RolloutRecord?)
    async throws -> Set<String>
  {
    // Staging is the safe assumption, and the rollout then reports a missing permission.
    guard let target: any ConfigTarget = validator?.store.target else {
      return presumedFollowers ?? [prefix.inside]
    }
    do {
      let running: [ConsumerRecord] = try await target.consumers(of: prefix)
      return Set(
        running.filter { $0.accepted != nil }.map(\.prefix)
          + (rollout?.commits.flatMap(\.folders) ?? []))
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      return [prefix.inside]
    }
  }
}

extension ConfigTarget {
  /// Returns the records of the running consumers under a prefix.
  func consumers(of prefix: ConfigPath) async throws -> [ConsumerRecord] {
    let items: [StoredItem] = try await items(under: ReservedKeys.consumers(of: prefix.inside))
    return ConsumerRecord.all(in: items.map { ($0.key, $0.value, $0.lease) })
  }
}
