import ConfigSyncClient
import HostSystem
import Logging
import RecordModel
import Records
import StoreModel
import Synchronization

/// Follows a source's rollout record for the log, notifications and metrics.
///
/// Operators write the record, too, and a failed one may be replaced at once. Only a watch sees every version.
struct RolloutWatcher: Sendable {
  let client: ConfigClient
  let logger: Logger

  /// Passes on the current records and then each new version, until the task is cancelled.
  func run(source: String, changed: @escaping @Sendable (SourceRollouts) -> Void) async {
    var backoff: Backoff = Backoff(initial: .milliseconds(100), maximum: .seconds(5))
    repeat {
      do {
        try await watch(source: source, changed: changed)
      } catch {
        logger.debug("failed to watch the rollout; retrying", metadata: ["error": "\(error)"])
      }
    } while (try? await backoff.wait()) != nil && !Task.isCancelled
  }

  private func watch(source: String, changed: @escaping @Sendable (SourceRollouts) -> Void)
    async throws
  {
    var first: SourceRollouts = SourceRollouts(of: source)
    let range: ClientRange = .prefix(Array(first.keyPrefix.utf8))
    let stored: ClientRangeResult = try await client.range(range)
    for item in stored.items { first.update(key: item.key, value: item.value) }
    changed(first)
    let current: Mutex<SourceRollouts> = Mutex(first)
    try await client.watch(range, from: stored.revision + 1) { batch in
      let next: SourceRollouts = current.withLock { rollouts in
        for event in batch.events {
          rollouts.update(key: event.key, value: event.kind == .put ? event.value : nil)
        }
        return rollouts
      }
      changed(next)
      return true
    }
  }
}
