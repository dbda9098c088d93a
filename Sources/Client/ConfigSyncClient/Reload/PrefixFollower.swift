import ConfigModel
import HostSystem
import Synchronization

/// Reads all keys of a prefix, and then follows their changes.
///
/// After any break it reads all keys again instead of resuming the watch. That one path covers compaction, a change of
/// the leader, an expired login, and a restored etcd, which keeps its id while its revisions go back.
struct PrefixFollower: Sendable {
  enum Event: Sendable {
    /// The keys have changed, or were read anew.
    case keys(ConfigKeys)
    /// Several attempts in a row have failed. It comes once until `recovered`.
    case failing(reason: String)
    case recovered
  }

  let client: ConfigClient
  let settings: ConsumerSettings

  private var range: ClientRange { .prefix(Array(ConfigKeys.folder(settings.prefix).utf8)) }

  /// Reads the keys by a linearizable read, so that they are never older than those before.
  func load() async throws -> ConfigKeys {
    var found = try await client.range(range, secrets: .marked)
    if !found.items.allSatisfy(\.isReadable) {
      // This read moves on to a member that has the master key, or fails with the reason.
      _ = try await client.range(range, secrets: .opened)
      found = try await client.range(range, secrets: .marked)
    }
    var keys = ConfigKeys(prefix: settings.prefix, revision: found.revision)
    keys.cluster = found.cluster
    for item in found.items {
      guard let name = keys.name(of: item.key) else { continue }
      guard item.isReadable else { throw ClientError(.unreachable, "a secret can't be decrypted") }
      keys.entries[name] = .init(item.value, isSecret: item.secrecy != .plain || isSecret(name))
    }
    return keys
  }

  /// Follows the keys until the task is cancelled.
  func run(_ tell: @escaping @Sendable (Event) -> Void) async {
    let backoff = Mutex<Backoff>(ConsumerLimits.backoff)
    while !Task.isCancelled {
      do {
        let keys = try await load()
        tell(.keys(keys))
        try await follow(keys) { changed in
          tell(.keys(changed))
        } created: {
          let before: Int = backoff.withLock { $0.failures }
          backoff.withLock { $0.reset() }
          if before >= ConsumerLimits.failuresUntilAlert { tell(.recovered) }
        }
      } catch {
        guard !Task.isCancelled else { return }
        let delay: Duration = backoff.withLock { $0.next() }
        let count: Int = backoff.withLock { $0.failures }
        if count == ConsumerLimits.failuresUntilAlert { tell(.failing(reason: "\(error)")) }
        // The loop notices a cancellation.
        try? await Task.sleep(for: delay)
      }
    }
  }

  /// Watches the keys until a secret changes.
  ///
  /// An event does not say whether its value is encrypted. So the watch asks for hidden secrets, and leaves them to
  /// `load`, which learns it.
  private func follow(
    _ loaded: ConfigKeys, changed: @escaping @Sendable (ConfigKeys) -> Void,
    created: @escaping @Sendable () -> Void
  ) async throws {
    let current = Mutex(loaded)
    let cursor = WatchCursor(loaded.revision + 1, of: loaded.cluster)
    try await client.watchOnce(range, at: cursor, created: created) { batch in
      var (keys, isChanged) = (current.withLock { $0 }, false)
      keys.revision = batch.revision
      for event in batch.events {
        guard let name = keys.name(of: event.key) else { continue }
        if event.value.elementsEqual(Plaintext.redacted.utf8) { return false }
        keys.entries[name] = event.kind == .put ? .init(event.value, isSecret: isSecret(name)) : nil
        isChanged = true
      }
      current.withLock { [keys] in $0 = keys }
      if isChanged { changed(keys) }
      return true
    }
  }

  private func isSecret(_ name: ExactText) -> Bool {
    settings.secrets.contains {
      ConfigKeys.name(name.description, below: settings.prefix, isIn: $0)
    }
  }
}
