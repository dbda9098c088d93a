import ConfigSyncClient
import RecordModel
import Synchronization

/// Asks the cluster which commit a live version is of, once for all requests that share the version.
final class CommitFinder: Sendable {
  enum Lookup: Sendable {
    case notStarted
    /// The task ends with the lookup, or after `RelayLimits.commitWait`.
    case running(Task<Void, Never>)
    case done(CommitID?)
  }

  private let client: ConfigClient
  private let keeper: ReplicaKeeper
  /// The time until which nothing is looked up, since the last attempt has failed.
  private let pausedUntil = Mutex<ContinuousClock.Instant>(.now)

  init(client: ConfigClient, keeper: ReplicaKeeper) {
    self.client = client
    self.keeper = keeper
  }

  /// Returns nil if the commit is unknown, or not known soon enough to send the keys without a delay.
  ///
  /// - Parameter subject: a prefix with a final slash, or a single key.
  func commit(of version: PrefixContent.Version, for subject: String, at revision: Int64) async
    -> CommitID?
  {
    let mayStart: Bool = keeper.isOnline && pausedUntil.withLock { $0 <= .now }
    let lookup: Lookup = version.commit.withLock { lookup in
      if case .notStarted = lookup, mayStart {
        lookup = .running(start(for: version, of: subject, at: revision))
      }
      return lookup
    }
    if case .running(let wait) = lookup { await wait.value }
    guard case .done(let commit) = version.commit.withLock({ $0 }) else { return nil }
    return commit
  }

  /// The lookup belongs to no request, since the first one may end before it. The client's timeouts bound it.
  private func start(for version: PrefixContent.Version, of subject: String, at revision: Int64)
    -> Task<Void, Never>
  {
    // The sleep ends early when the lookup cancels it.
    let wait = Task { _ = try? await Task.sleep(for: RelayLimits.commitWait) }
    Task {
      defer { wait.cancel() }
      let folder: String = ConfigKeys.folder(subject)
      do {
        let commit: CommitID? = try await client.commit(
          ofKeysUnder: folder, key: folder == subject ? nil : subject, at: revision)
        version.commit.withLock { $0 = .done(commit) }
      } catch {
        // A relay needs no permission to read the records of sources.
        let isRefused: Bool = (error as? ClientError)?.kind == .refused
        pausedUntil.withLock {
          $0 = .now + (isRefused ? RelayLimits.commitRefusalPause : RelayLimits.commitErrorPause)
        }
        version.commit.withLock { $0 = .notStarted }
      }
    }
    return wait
  }
}
