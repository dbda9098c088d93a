import HostSystem
import NIOConcurrencyHelpers
import RecordModel
import StoreModel
import Synchronization

/// Reads all keys of a prefix, and then follows their changes.
///
/// After any break it reads all keys again instead of resuming the watch. That one path covers compaction, a change of
/// the leader, an expired login, and a restored etcd, which keeps its id while its revisions go back.
struct PrefixFollower: KeySource {
  enum Event: Sendable {
    /// The keys have changed, or were read anew.
    case keys(PrefixReader.Reading)
    /// An attempt to read or watch has failed.
    case interrupted
    /// Several attempts in a row have failed. It comes once until `recovered`.
    case failing(reason: String)
    case recovered
    /// The store has another history, and is behind the last keys.
    case lagging
  }

  let client: ConfigClient
  let settings: ConsumerSettings

  private var reader: PrefixReader { PrefixReader(client: client, settings: settings) }

  /// Reads the live keys for a start: by a linearizable read, or from a relay that can't reach the cluster.
  func load(after copy: ConfigKeys? = nil) async throws -> ConfigKeys {
    var settings: ConsumerSettings = settings
    settings.mayBeCanary = false
    var restores = RestoreGuard()
    let reader = PrefixReader(
      client: client, settings: settings,
      staleness: settings.startsFromStaleKeys ? .accepted : .refused)
    return try await restores.load(with: reader, after: copy).keys
  }

  /// Follows the keys until the task is cancelled.
  func run(after copy: ConfigKeys? = nil, _ tell: @escaping @Sendable (Event) -> Void) async {
    let latest = NIOLockedValueBox<ConfigKeys?>(copy)
    let restores = NIOLockedValueBox(RestoreGuard())
    var isLagging: Bool = false
    let backoff = Mutex<Backoff>(ConsumerLimits.backoff)
    while !Task.isCancelled {
      do {
        let reading: PrefixReader.Reading = try await inChildTask {
          var current: RestoreGuard = restores.withLockedValue { $0 }
          defer { restores.withLockedValue { $0 = current } }
          return try await current.load(with: reader, after: latest.withLockedValue { $0 })
        }
        latest.withLockedValue { $0 = reading.keys }
        if exchange(&isLagging, with: false) {
          backoff.withLock { $0.reset() }
          tell(.recovered)
        }
        tell(.keys(reading))
        try await follow(reading) { changed in
          var updated: PrefixReader.Reading = reading
          updated.keys = changed
          latest.withLockedValue { $0 = changed }
          tell(.keys(updated))
        } created: {
          let before: Int = backoff.withLock { $0.failures }
          backoff.withLock { $0.reset() }
          if before >= ConsumerLimits.failuresUntilAlert { tell(.recovered) }
        }
      } catch {
        guard !Task.isCancelled else { return }
        tell(.interrupted)
        let delay: Duration = backoff.withLock { $0.next() }
        let count: Int = backoff.withLock { $0.failures }
        if error is RestoreWait.Reason, !exchange(&isLagging, with: true) {
          tell(.lagging)
          tell(.failing(reason: "\(error)"))
        } else if count == ConsumerLimits.failuresUntilAlert, !isLagging {
          tell(.failing(reason: "\(error)"))
        }
        // The loop notices a cancellation.
        try? await Task.sleep(for: delay)
      }
    }
  }

  /// Watches all ranges on one stream, and returns when the keys must be read again.
  ///
  /// The ranges have no common order. So events are applied only if all values are in one folder; any other
  /// change, including one of a mark and any change at a canary, is left to `load`.
  private func follow(
    _ loaded: PrefixReader.Reading, changed: @escaping @Sendable (ConfigKeys) -> Void,
    created: @escaping @Sendable () -> Void
  ) async throws {
    let ranges: [ClientRange] =
      loaded.valueRanges + loaded.markRanges + (loaded.staged?.ranges ?? [])
    let isMasked: Bool = loaded.keys.maskedKey != nil
    let isOneFolder: Bool =
      loaded.valueRanges == [.prefix(Array(loaded.keys.prefix.utf8))]
      && loaded.staged?.isSelected != true && !isMasked
    let current: NIOLockedValueBox<ConfigKeys> = NIOLockedValueBox(loaded.keys)
    // The records are below the prefix `/`.
    let isIrrelevant: @Sendable (ClientBatch) -> Bool = { batch in
      batch.events.allSatisfy { $0.key.starts(with: ReservedKeys.prefix.utf8) }
    }
    let cursor = WatchCursor(loaded.keys.revision + 1, of: loaded.keys.cluster)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        try await client.watchOnce(
          ranges[0], and: (Array(ranges.dropFirst()), isIrrelevant), at: cursor, created: created
        ) { batch in
          guard isOneFolder else { return isIrrelevant(batch) }
          let before: ConfigKeys = current.withLockedValue { $0 }
          guard let keys: ConfigKeys = try await applying(batch, to: before) else { return false }
          current.withLockedValue { $0 = keys }
          if batch.events.contains(where: { keys.name(of: $0.key) != nil }) { changed(keys) }
          return true
        }
      }
      if loaded.staged == nil, settings.canaryProfile != nil {
        group.addTask { await reader.waitForCandidateAccess() }
      }
      // No event announces a new role.
      if isMasked { group.addTask { try await Task.sleep(for: ConsumerLimits.maskedRetry) } }
      defer { group.cancelAll() }
      try await group.next()
    }
  }

  /// Returns the keys after a revision; nil if they must be read again.
  ///
  /// An event does not say whether its value is encrypted. So the watch asks for hidden secrets, and leaves them to
  /// `load`, which learns it.
  private func applying(_ batch: ClientBatch, to before: ConfigKeys) async throws -> ConfigKeys? {
    var keys: ConfigKeys = before
    var needsMarks: Bool = !keys.maps.isEmpty
    keys.revision = batch.revision
    let own = batch.events.filter { keys.name(of: $0.key) != nil }
    if !own.isEmpty {
      // After only deletions, the latest put is that of a remaining key, which only a read can tell.
      guard own.contains(where: { $0.kind == .put }) else { return nil }
      keys.lastPut = batch.revision
    }
    for event in batch.events {
      guard let name: ExactText = keys.name(of: event.key) else { continue }
      if event.value.elementsEqual(Plaintext.redacted.utf8) { return nil }
      let isSecret: Bool = settings.isSecret(name: "\(name)", below: keys.prefix)
      let entry: ConfigKeys.Entry = ConfigKeys.Entry(
        event.value, isSecret: isSecret, mark: keys.entries[name]?.mark)
      keys.entries[name] = event.kind == .put ? entry : nil
      // A mark can't change the meaning of an ordinary string, or of a folder without indexes.
      needsMarks =
        needsMarks || entry.bytes.isEmpty || TypeMark.spelled(by: entry.bytes) != .string
        || name.segments.contains { Int($0.description) != nil }
    }
    do {
      if needsMarks { try await reader.readMarks(into: &keys) }
    } catch let error as ClientError where error.cause == .compacted {
      return nil
    }
    return keys.lacksMarks == before.lacksMarks ? keys : nil
  }
}
