import ConfigModel

/// The facts about a prefix's instances that outlast their records, for `status`, `wait` and rollouts alike.
package struct Roster: Sendable {
  package typealias Item = (key: [UInt8], value: [UInt8], createRevision: Int64, modRevision: Int64)
  typealias Entry = (instance: RecentInstance, item: Item)

  /// The time for which a program that has run is expected to run again.
  private static let recentSeconds: Int64 = 7 * 86_400

  package let prefix: String
  /// The instances that have stopped reporting without a farewell, sorted by name. They may be dead or cut off.
  package let silent: [RecentInstance]
  /// The names of the running and silent visitors, sorted. No other fact includes them.
  package let visitors: [String]
  /// The failures after which the program has not finished a run, sorted by instance. Readers remove those on earlier keys.
  package var failures: [Failure] = []
  /// True if a relay counts instances without naming them, so that `silent` has none of any relay.
  package let isSampled: Bool
  let entries: [Entry]
  package let runs: ProgramRuns
  /// The records of the instances that count.
  package let running: [ConsumerRecord]

  /// Returns the rosters among the keys of the consumers' folder, sorted by prefix.
  ///
  /// - Parameter consumers: the records among the same keys.
  package static func all(in items: some Sequence<Item>, consumers: some Sequence<ConsumerRecord>)
    -> [Roster]
  {
    let entries: [Entry] = items.compactMap { item in
      RecentInstance(key: item.key, value: item.value).map { ($0, item) }
    }
    guard !entries.isEmpty else { return [] }
    let records: [String: [ConsumerRecord]] = Dictionary(
      grouping: consumers.lazy.filter { $0.hasProcess && $0.isJob != true }, by: \.prefix)
    return Dictionary(grouping: entries, by: \.instance.prefix).sorted { $0.key < $1.key }.map {
      Roster(
        of: $0, entries: $1.sorted { $0.instance.name < $1.instance.name },
        records: records[$0] ?? [])
    }
  }

  private init(of prefix: String, entries all: [Entry], records: [ConsumerRecord]) {
    let guests = Visitors(among: records, entries: all.map(\.instance))
    self.prefix = prefix
    entries = all.filter { !guests.contains($0.instance) }
    runs = ProgramRuns(entries.map { ($0.instance, $0.item.createRevision) })
    running = records.filter { !guests.contains($0) && $0.standing != .stopping }
    visitors = Set(
      records.filter(guests.contains).map(\.instance)
        + all.map(\.instance).filter { $0.state == .running && guests.contains($0) }.map(\.name)
    ).sorted()
    let names = Set(records.lazy.filter { !guests.contains($0) }.map(\.qualifiedName))
    let instances = Set(records.lazy.filter { !guests.contains($0) }.map(\.sharedName))
    let hasUnnamed: Bool = records.contains { $0.instances != nil }
    isSampled = hasUnnamed
    silent = entries.map(\.instance).filter { entry in
      entry.state == .running && !names.contains(entry.qualifiedName)
        && entry.idleIn.map { instances.contains(InstanceName($0, program: entry.program)) } != true
        && !(hasUnnamed && entry.relay != nil)
    }
    failures = entries.compactMap(failure)
  }

  /// Returns the key under which an entry is stored.
  package func key(of instance: RecentInstance) -> String? {
    entries.first { $0.instance == instance }.map { String(decoding: $0.item.key, as: UTF8.self) }
  }

  package var hasRunningInstance: Bool { !running.isEmpty }

  /// Returns true if a program has run on live keys, and has no failure on them that is still on record.
  package func works(_ program: ProgramTag?) -> Bool {
    runs.hasWorked(program)
      && !failures.contains { $0.instance.program == program && !$0.isOnCandidate }
  }

  /// Returns false for a command without a declared name that has never worked. It may be mistyped, so its failure says
  /// nothing about a candidate.
  package func canBlameCandidate(_ program: ProgramTag?, named name: String?) -> Bool {
    program == nil || name != nil || runs.hasWorked(program)
  }

  package func hasCompleted(_ program: ProgramTag?) -> Bool { last(.completed, of: program) != nil }

  /// Returns the last instance of each program that has reached a state.
  package func instances(_ state: RecentInstance.State) -> [RecentInstance] {
    entries.map(\.instance).filter { $0.state == state }
  }

  /// The failures that no acceptance has followed, each with the revision at which the first one was written.
  package var unresolved: [(instance: RecentInstance, since: Int64)] {
    entries.filter { $0.instance.state == .unresolved }.map {
      ($0.instance, $0.item.createRevision)
    }
  }

  /// The instances that have exited after a failure that counts against their candidate.
  package var failedCanaries: [RecentInstance] {
    instances(.rejected).filter(blamesCandidate)
  }

  /// The same, unless their program has since finished a run on a candidate.
  package var failedLastRuns: [RecentInstance] {
    entries.filter { entry in
      entry.instance.state == .rejected && blamesCandidate(entry.instance)
        && last(.tried, of: entry.instance.program)?.item.modRevision ?? 0 < entry.item.modRevision
    }.map(\.instance)
  }

  /// An instance that has returned to the live keys has worked, even if no entry of its program says so.
  func blamesCandidate(_ rejected: RecentInstance) -> Bool {
    rejected.hasRecovered == true
      || canBlameCandidate(rejected.program, named: rejected.programName)
  }

  /// Returns an instance of each program that has run in the last seven days, outside a terminal.
  ///
  /// - Parameter now: seconds since 1970.
  package func recentPrograms(now: Int64) -> [RecentInstance] {
    var seen: Set<ProgramTag?> = []
    return (instances(.ran) + instances(.completed)).filter { entry in
      entry.isInTerminal != true && now &- entry.seen < Self.recentSeconds
        && seen.insert(entry.program).inserted
    }
  }

  func last(_ state: RecentInstance.State, of program: ProgramTag?) -> Entry? {
    entries.filter { $0.instance.state == state && $0.instance.program == program }
      .max { $0.item.modRevision < $1.item.modRevision }
  }
}
