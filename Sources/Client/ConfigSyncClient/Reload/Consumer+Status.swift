import NIOConcurrencyHelpers
import RecordModel

extension Consumer {
  /// Returns the status of the keys in use. Their commit is looked up on the first call for each revision.
  func status(at revision: Int64, using shared: ConfigClient?) async -> ConfigStatus {
    let candidate: CommitID? = trial.withLockedValue {
      $0.accepted?.isCandidate == true ? $0.canary?.given?.selection.commit : nil
    }
    let commit: CommitID? =
      if let candidate { candidate } else { await liveCommit(using: shared) }
    return ConfigStatus(
      revision: revision, commit: commit?.text, lastContact: monitor.history.lastContact,
      lastRejection: monitor.history.lastRejection, isCanary: candidate != nil)
  }

  private func liveCommit(using shared: ConfigClient?) async -> CommitID? {
    let revision: Int64 = state.withLockedValue { $0.record.accepted?.revision ?? 0 }
    if let known = knownCommit.withLockedValue({ $0 }), known.revision == revision {
      return known.commit
    }
    guard settings.feed == nil, monitor.history.isReachable else { return nil }
    var commit: CommitID?
    do {
      commit = try await settings.withClient(shared) {
        try await $0.commit(ofKeysUnder: self.monitor.prefix, at: revision)
      }
    } catch {
      // Another error may be temporary, so the next call tries again.
      guard (error as? ClientError)?.kind == .refused else { return nil }
    }
    knownCommit.withLockedValue { $0 = (revision, commit) }
    return commit
  }
}
