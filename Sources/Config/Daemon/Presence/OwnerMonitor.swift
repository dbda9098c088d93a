import GitSource
import Logging
import Reconciler
import RecordModel

/// Keeps the members of the live commit's teams current, and reports the names in `owners` that no longer resolve.
struct OwnerMonitor: Sendable {
  /// The shortest time between two checks of a name.
  private static let period: Duration = .seconds(60)
  /// The time that each name adds to that, which bounds the rate of requests.
  private static let spacing: Duration = .seconds(6)
  /// Limit of the names that a reconciler's record lists.
  private static let reportedNames: Int = 10

  let presence: SourcePresence
  let logger: Logger

  /// Runs until the task is cancelled.
  func run(_ provider: ReviewProvider?) async {
    guard let provider else { return }
    var checked: (names: Set<Account>, at: ContinuousClock.Instant) = ([], .now)
    var resumesAt = ContinuousClock.now
    while (try? await Task.sleep(for: Self.spacing)) != nil {
      let names: Set<Account> =
        presence.current.condition.isActive ? provider.cache.facts.liveNames : []
      let due = checked.at + max(Self.period, Self.spacing * names.count)
      if .now > resumesAt, names != checked.names || .now > due {
        checked = (names, .now)
        do {
          try await provider.resolve(names.sorted())
        } catch {
          // An outage says nothing about a name. A commit that waits because of it reports it.
          resumesAt = .now + (ForgeClient.pauseOfAllRequests(after: error) ?? .zero)
        }
      }
      let unknown: [String] = names.isEmpty ? [] : provider.cache.facts.unresolvedNames
      let listed: [String] = unknown.prefix(Self.reportedNames).map { oneLine($0) }
      guard presence.update({ exchange(&$0.unknownOwners, with: listed) }) != listed else {
        continue
      }
      presence.changes.continuation.yield()
      for text in listed { logger.error("can't resolve an owner", metadata: ["owner": "\(text)"]) }
    }
  }
}
