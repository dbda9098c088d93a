import ConfigModel

/// The recent instances of a prefix. It tells an idle service from a broken one and from an unreachable one,
/// for `status`, `wait` and rollouts alike.
package struct Roster: Sendable {
  package typealias Item = (key: [UInt8], value: [UInt8], createRevision: Int64, modRevision: Int64)

  private struct Entry {
    let instance: RecentInstance
    let start: Int64
    let lastWrite: Int64

    /// - Parameter job: the program that is known to end by itself.
    func mayReplace(_ other: Entry, job: ProgramTag?) -> Bool {
      guard instance.isAdditional != true, other.instance.isPermanent != true,
        start > other.lastWrite,
        instance.name == other.instance.name
          || instance.since >= other.instance.seen &+ Roster.peerSeconds
      else { return false }
      let isSameProgram: Bool = instance.program == other.instance.program
      if [.completed, .tried].contains(instance.state) {
        return isSameProgram && family == other.family
      }
      // A deployment may change the command or the name, but rarely both.
      return isSameProgram || family == other.family && (job == nil || instance.program != job)
    }

    /// The name without a scheduler's suffix.
    private var family: Substring { instance.name.prefix(while: \.isLetter) }
  }

  private struct Identity: Hashable {
    let prefix: String
    let name: String
    let program: ProgramTag?
  }

  /// Instances that start within this time of each other are peers, and don't replace each other.
  private static let peerSeconds: Int64 = 3
  /// An instance that starts within this time of an orderly stop is part of a deployment.
  private static let deploymentSeconds: Int64 = 120
  /// The longest run that counts as a job's.
  private static let longestJobSeconds: Int64 = 600

  package let prefix: String
  /// The instances that stopped reporting without a farewell, and that no later one has replaced; sorted by name.
  package private(set) var vanished: [RecentInstance] = []
  /// The same for instances whose service has failed.
  package private(set) var failed: [RecentInstance] = []
  /// The revision at which the last of those failed; nil if there is none.
  package private(set) var brokenAt: Int64?
  /// The running instances that have replaced none, but would seem to if an earlier one were lost.
  package private(set) var additional: Set<String> = []
  private let instances: [RecentInstance]
  private let present: [RecentInstance]

  /// Returns the rosters among the keys of the consumers' folder, sorted by prefix.
  ///
  /// - Parameter consumers: the records among the same keys.
  package static func all(in items: some Sequence<Item>, consumers: some Sequence<ConsumerRecord>)
    -> [Roster]
  {
    let entries: [Entry] = items.compactMap { item in
      // A service may write into its own folder, so an entry for another prefix does not count.
      guard RecentInstance.isKey(item.key),
        let found: RecentInstance = try? ReservedKeys.decode(from: item.value),
        item.key.elementsEqual(found.key.utf8)
      else { return nil }
      return Entry(
        instance: found, start: found.hasLeft ? item.modRevision : item.createRevision,
        lastWrite: item.modRevision)
    }
    guard !entries.isEmpty else { return [] }
    var processes: [Identity: Set<String>] = [:]
    var terse: Set<String> = []
    let entered = Set(entries.lazy.filter { !$0.instance.hasLeft }.map(\.instance.name))
    for record in consumers where record.hasEnded != true {
      if record.instances == nil {
        let name: String = entered.contains(record.instance) ? record.instance : record.stableName
        processes[Identity(prefix: record.prefix, name: name, program: record.program), default: []]
          .insert(record.instance)
      } else {
        terse.insert(record.prefix)
      }
    }
    return Dictionary(grouping: entries, by: \.instance.prefix).sorted { $0.key < $1.key }.map {
      prefix, entries in
      Roster(of: prefix, entries: entries) {
        processes[Identity(prefix: prefix, name: $0.name, program: $0.program), default: []].count
          >= $0.processes ?? 1 || $0.relay != nil && terse.contains(prefix)
      }
    }
  }

  private init(of prefix: String, entries: [Entry], isRunning: (RecentInstance) -> Bool) {
    self.prefix = prefix
    instances = entries.map(\.instance)
    present = instances.filter { $0.state == .running && isRunning($0) }
    var successors: [Entry] = entries.sorted {
      ($0.start, $0.instance.name) < ($1.start, $1.instance.name)
    }
    let missing: [Entry] = entries.filter { !$0.instance.hasLeft && !isRunning($0.instance) }
    var running: [Entry] = successors.filter { !$0.instance.hasLeft && isRunning($0.instance) }
    let earlier: [Entry] = running
    let job: ProgramTag? = last(.completed)?.program
    if let stopped: RecentInstance = last(.left),
      let index: Int = successors.lastIndex(where: {
        !$0.instance.hasLeft && $0.instance.since > stopped.since
          && ($0.instance.since &- stopped.seen).magnitude <= Self.deploymentSeconds
      })
    {
      successors.remove(at: index)
    }
    for entry in missing.sorted(by: { $0.instance.name < $1.instance.name }) {
      if let index: Int = successors.firstIndex(where: { $0.mayReplace(entry, job: job) }) {
        let successor: Entry = successors.remove(at: index)
        running.removeAll { $0.instance == successor.instance }
      } else if entry.instance.state == .failed {
        failed.append(entry.instance)
        brokenAt = max(brokenAt ?? 0, entry.lastWrite)
      } else {
        vanished.append(entry.instance)
      }
    }
    additional = Set(
      running.filter { entry in (earlier + missing).contains { entry.mayReplace($0, job: job) } }
        .map(\.instance.name))
  }

  /// The time from which a prefix without instances is idle, and not just between two starts; nil if an instance is
  /// unaccounted for, or if none has ever left.
  package var idleSince: Int64? {
    guard vanished.isEmpty, failed.isEmpty else { return nil }
    return instances.filter(\.hasLeft).map { $0.seen &+ Int64($0.leaseSeconds ?? 0) }.max()
  }

  /// The time within which the prefix's programs end by themselves; nil unless one has.
  package var jobSeconds: Int64? {
    last(.completed).flatMap {
      (0...Self.longestJobSeconds).contains($0.runSeconds)
        ? 2 * $0.runSeconds + Self.peerSeconds : nil
    }
  }

  package func hasEntry(named name: String) -> Bool {
    instances.contains { !$0.hasLeft && $0.name == name }
  }

  /// Returns true if a program has ended by itself with a candidate.
  package func hasCompletion(of attempt: Int64) -> Bool { last(.tried)?.attempt == attempt }

  /// Returns true if the last instance that was stopped had this candidate, or recently one that it may have replaced.
  package func hasDeparture(during attempt: Int64, now: Int64) -> Bool {
    guard let stopped: RecentInstance = last(.left), stopped.attempt != nil else { return false }
    return stopped.attempt == attempt
      || now &- stopped.seen < RecentInstance.lifetimeSeconds
        && instances.allSatisfy { $0.seen <= stopped.seen }
  }

  /// Returns true if an instance may be a job that has yet to reach its end.
  package func isMidRun(_ name: String, now: Int64) -> Bool {
    present.contains { $0.name == name && now &- $0.since <= jobSeconds ?? .min }
  }

  /// Returns a job that has run with a candidate for about as long as the last one without it. Nil if an
  /// instance has outlived such a run, since that one can prove a whole bake.
  package func witness(of attempt: Int64, now: Int64) -> String? {
    guard let usual: RecentInstance = last(.completed), let limit: Int64 = jobSeconds,
      let tried: RecentInstance = last(.tried),
      tried.attempt == attempt, tried.runSeconds >= usual.runSeconds / 2,
      present.allSatisfy({ now &- $0.since <= limit })
    else { return nil }
    return tried.name
  }

  private func last(_ state: RecentInstance.State) -> RecentInstance? {
    instances.first { $0.state == state }
  }
}
