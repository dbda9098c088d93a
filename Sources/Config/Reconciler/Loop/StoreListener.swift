import RecordModel

/// A listener that watches the store for one source: for keys that other clients change, and for
/// requests to sync. Both ring the doorbell.
struct StoreListener: Sendable {
  /// Limit of this reconciler's own revisions that are kept, to recognize other clients' changes.
  private static let rememberedRevisions = 10_000
  /// Pause before a watch that has ended is created again.
  private static let retry = Duration.seconds(1)
  /// The same pause for the type marks, which the reconciler may lack the permission to watch.
  private static let markRetry: Duration = .seconds(15)

  let changes = ForeignChanges(limit: StoreListener.rememberedRevisions)
  let target: any ConfigTarget
  let doorbell: Doorbell
  private let prefixes = AsyncStream.makeStream(
    of: ConfigPath.self, bufferingPolicy: .bufferingNewest(1))
  private let names = AsyncStream.makeStream(
    of: String.self, bufferingPolicy: .bufferingNewest(1))

  func follow(prefix: ConfigPath) { prefixes.continuation.yield(prefix) }

  func follow(source: String) { names.continuation.yield(source) }

  /// Rings the doorbell when a user or a standby reconciler requests a sync.
  func watchRings(on clock: some Clock<Duration>, responder: SyncResponder) async {
    guard let name = await names.stream.first(where: { _ in true }) else { return }
    let writes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    await withDiscardingTaskGroup { group in
      group.addTask {
        // Results are written to the same key. If it can't be read, one poll too many does no harm.
        for await _ in writes.stream where (try? await responder.readRequest(of: name)) ?? true {
          doorbell.ring(.passedOn)
        }
      }
      // A new watch also reports itself, so a request that was made during the pause is found.
      repeat {
        try? await target.watch(under: ReservedKeys.ring(of: name)) { _, _ in
          writes.continuation.yield()
        }
      } while (try? await clock.sleep(for: StoreListener.retry)) != nil && !Task.isCancelled
    }
  }

  /// Rings the doorbell when another client changes keys under the source's prefix. A new prefix ends
  /// the watch of the former one.
  ///
  /// - Parameter isOurs: returns true if one of the keys may belong to the source.
  func watchKeys(
    on clock: some Clock<Duration>, _ isOurs: @escaping @Sendable ([[UInt8]]) -> Bool
  ) async {
    await prefixes.stream.forLatest { prefix in
      async let marks: Void = watchMarks(under: prefix, on: clock)
      await watchKeys(under: prefix, on: clock, isOurs)
      await marks
    }
  }

  /// Rings the doorbell when another client changes type marks. A watch that fails starts no comparison, since
  /// it may be denied permanently; one that succeeds after a failure does.
  private func watchMarks(under prefix: ConfigPath, on clock: some Clock<Duration>) async {
    var hasFailed: Bool = false
    repeat {
      try? await target.watch(under: StoredMarks.range(of: prefix)) { [hasFailed] revision, keys in
        let isOurs: Bool = keys.contains { MarkSubject(markKey: $0)?.belongs(to: prefix) == true }
        guard isOurs || keys.isEmpty && hasFailed else { return }
        changes.add(revision)
        doorbell.ring(.keys)
      }
      hasFailed = true
    } while (try? await clock.sleep(for: StoreListener.markRetry)) != nil && !Task.isCancelled
  }

  private func watchKeys(
    under prefix: ConfigPath, on clock: some Clock<Duration>,
    _ isOurs: @escaping @Sendable ([[UInt8]]) -> Bool
  ) async {
    while !Task.isCancelled {
      // The watch fails if the store can't be reached, has compacted the missed changes, or was restored.
      try? await target.watch(under: prefix.inside) { revision, keys in
        guard isOurs(keys) else { return }
        changes.add(revision)
        doorbell.ring(.keys)
      }
      // Changes may have been missed, so the next run compares all keys.
      changes.startOver()
      do { try await clock.sleep(for: StoreListener.retry) } catch { return }
      doorbell.ring(.keys)
    }
  }
}
