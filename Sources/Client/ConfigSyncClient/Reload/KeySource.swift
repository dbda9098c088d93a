/// The origin of a consumer's keys: a cluster, or a feed on the same machine.
protocol KeySource: Sendable {
  /// Reads the keys for a start.
  func load(after copy: ConfigKeys?) async throws -> ConfigKeys
  /// Follows the keys until the task is cancelled.
  func run(after copy: ConfigKeys?, _ tell: @escaping @Sendable (PrefixFollower.Event) -> Void)
    async
}

/// Follows `ConsumerSettings.feed`.
struct LocalFollower: KeySource {
  let settings: ConsumerSettings

  func load(after copy: ConfigKeys?) async throws -> ConfigKeys { try await reading(after: 0).keys }

  func run(after copy: ConfigKeys?, _ tell: @escaping @Sendable (PrefixFollower.Event) -> Void)
    async
  {
    var revision: Int64 = copy?.revision ?? 0
    while !Task.isCancelled {
      do {
        let next: PrefixReader.Reading = try await reading(after: revision)
        revision = next.keys.revision
        tell(.keys(next))
      } catch {
        // Only the first version can be invalid. The feed has reported that, and waits for a save from here on.
        revision += 1
      }
    }
  }

  private func reading(after revision: Int64) async throws -> PrefixReader.Reading {
    guard let feed: LocalKeys.Feed = settings.feed else {
      preconditionFailure("a consumer needs a client or a feed")
    }
    return try await feed(revision, settings.scopes).reading(for: settings)
  }
}
