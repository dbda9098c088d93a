import ConfigModel

/// The facts about a prefix's instances that outlast their records, for `status`, `wait` and rollouts alike.
package struct Roster: Sendable {
  package typealias Item = (key: [UInt8], value: [UInt8], createRevision: Int64, modRevision: Int64)
  private typealias Entry = (instance: RecentInstance, item: Item)

  /// The latest failure of a program on the live keys.
  package struct Failure: Sendable {
    package let instance: RecentInstance
    /// The revision at which it was written.
    package let revision: Int64
    /// True if the process had started after an earlier failure of its program.
    package let isRepeated: Bool
    /// True if the program is a server that has run with earlier keys, and the prefix has no instance left.
    package fileprivate(set) var isOutage: Bool = false
    /// The record of a consumer with the same keys. Readers add its `commits`.
    package var record: ConsumerRecord
  }

  /// A program has lasted once it has run since its failure for twice as long as before it, and at least for this time.
  private static let lastingSeconds: Int64 = 60

  package let prefix: String
  /// The instances that have stopped reporting without a farewell, sorted by name. They may be dead or cut off.
  package let silent: [RecentInstance]
  /// The failures after which the program has not finished a run, sorted by instance. Readers remove those on earlier keys.
  package var failures: [Failure] = []
  /// True if a relay counts instances without naming them, so that `silent` has none of any relay.
  package let isSampled: Bool
  private let entries: [Entry]
  private let running: [ConsumerRecord]

  /// Returns the rosters among the keys of the consumers' folder, sorted by prefix.
  ///
  /// - Parameter consumers: the records among the same keys.
  package static func all(in items: some Sequence<Item>, consumers: some Sequence<ConsumerRecord>)
    -> [Roster]
  {
    let entries: [Entry] = items.compactMap { item in
      guard RecentInstance.isKey(item.key),
        let found: RecentInstance = try? ReservedKeys.decode(from: item.value),
        found.isStored(at: item.key)
      else { return nil }
      return (found, item)
    }
    guard !entries.isEmpty else { return [] }
    let running: [String: [ConsumerRecord]] = Dictionary(
      grouping: consumers.lazy.filter { $0.hasEnded != true && $0.isJob != true }, by: \.prefix)
    return Dictionary(grouping: entries, by: \.instance.prefix).sorted { $0.key < $1.key }.map {
      Roster(
        of: $0, entries: $1.sorted { $0.instance.name < $1.instance.name },
        running: running[$0] ?? [])
    }
  }

  private init(of prefix: String, entries: [Entry], running: [ConsumerRecord]) {
    self.prefix = prefix
    self.entries = entries
    self.running = running
    let names = Set(running.lazy.map(\.instance))
    let hasUnnamed: Bool = running.contains { $0.instances != nil }
    isSampled = hasUnnamed
    silent = entries.map(\.instance).filter { entry in
      entry.state == .running && !names.contains(entry.name) && !(hasUnnamed && entry.relay != nil)
        && !(entry.isHostName == true
          && running.contains { $0.stableName == entry.name && $0.program == entry.program })
    }
    for entry in entries
    where entry.instance.state == .failed
      && last(.completed, of: entry.instance.program)?.modRevision ?? 0 < entry.item.modRevision
    {
      var record = ConsumerRecord(instance: entry.instance.name, prefix: prefix)
      // An entry of 0.12.0 doesn't name its keys.
      record.accepted =
        entry.instance.position ?? .init(revision: entry.item.modRevision, keys: 0, since: "")
      failures.append(
        Failure(
          instance: entry.instance, revision: entry.item.modRevision,
          isRepeated: entry.instance.startRevision ?? 0 >= entry.item.createRevision, record: record
        ))
    }
  }

  /// Returns the key of an entry. Those of 0.12.0 are in other slots than their names have now.
  package func key(of instance: RecentInstance) -> String? {
    entries.first { $0.instance == instance }.map { String(decoding: $0.item.key, as: UTF8.self) }
  }

  package var hasRunningInstance: Bool { !running.isEmpty }

  /// Returns the failures that cast doubt on the current keys.
  ///
  /// - Parameter now: seconds since 1970.
  package func openFailures(now: Int64) -> [Failure] {
    failures.compactMap { failure in
      let entry: RecentInstance = failure.instance
      guard now &- entry.seen < RecentInstance.lifetimeSeconds else { return nil }
      let run: Int64 =
        entry.seen
        &- (entry.position.flatMap { secondsSince1970(ofTimestamp: $0.since) } ?? entry.since)
      let healthy: [ConsumerRecord] = running.filter(\.isHealthy)
      let peers: [ConsumerRecord] = healthy.filter { $0.program == entry.program }
      let hasLasted: Bool = peers.contains { peer in
        let start: Int64 = peer.accepted.flatMap { secondsSince1970(ofTimestamp: $0.since) } ?? now
        return now &- max(start, entry.seen) > max(Self.lastingSeconds, 2 &* run)
      }
      let changedAt: Int64 = failure.record.commits?.running?.revision ?? .max
      let hasRunBefore: Bool = firstRun(of: entry.program) ?? .max < changedAt
      let isNewcomer: Bool = !hasRunBefore && peers.count < healthy.count
      let isRestarted: Bool = peers.contains { $0.stableName == failure.record.stableName }
      guard !hasLasted, !isNewcomer, failure.isRepeated || !isRestarted && entry.isJob != true
      else { return nil }
      var open: Failure = failure
      open.isOutage = running.isEmpty && hasRunBefore && !hasCompleted(entry.program)
      return open
    }
  }

  /// Returns the revision at which a program first accepted live keys; nil if it is not known to have.
  package func firstRun(of program: ProgramTag?) -> Int64? {
    [last(.ran, of: program), last(.completed, of: program)].compactMap { $0?.createRevision }.min()
  }

  /// Returns true if a program has run on live keys, and has no failure on them that is still on record.
  package func works(_ program: ProgramTag?) -> Bool {
    firstRun(of: program) != nil && !failures.contains { $0.instance.program == program }
  }

  package func hasCompleted(_ program: ProgramTag?) -> Bool { last(.completed, of: program) != nil }

  /// Returns the last instance of each program that has reached a state.
  package func instances(_ state: RecentInstance.State) -> [RecentInstance] {
    entries.map(\.instance).filter { $0.state == state }
  }

  private func last(_ state: RecentInstance.State, of program: ProgramTag?) -> Item? {
    entries.filter { $0.instance.state == state && $0.instance.program == program }.map(\.item)
      .max { $0.modRevision < $1.modRevision }
  }
}
