import RecordModel
import StoreModel

/// The consumers of a batch at one step: which are selected, and what they report.
///
/// It has no canaries until `select(under:)` is called, since the choice depends on the faults that it shows.
struct CanaryCensus {
  /// A followed prefix that the batch changes.
  struct Group {
    var prefix: String
    /// Nil if the prefix would show several commits.
    var commit: CommitID?
    var isStaged: Bool
    /// True if its commit has left the batch.
    var isDeferred: Bool = false
    /// The instances, those that have run the candidate longest first.
    var instances: [Instance] = []
    /// The canary processes that have outlived their records during this attempt.
    var losses: [FleetReading.Loss] = []
    var log: [ProcessFault] = []
    /// See `ConsumerRecord.unhealthyExits`.
    var unhealthyExits: Set<Int64> = []
    var roster: Roster?
    /// The canaries that were the last of their program to run, and have failed.
    var failedLastRuns: [RecentInstance] = []
    /// See `Selection.skipsTerminals`.
    var skipsTerminals: Bool = false
    /// The programs that have exited with 0 both on the candidate and on the live keys, each with an instance's name.
    var finishers: [ProgramTag?: String] = [:]
    /// The staged folders whose changes the prefix shows.
    var folders: Set<String> = []
    /// A relay that has counted instances without naming them. It names them once it sees a selection.
    var terseRelay: String?
    /// See `CanaryChoice.sharedName`.
    var sharedName: String?
    var stored: Selection?
    /// The entry of each step so far that applies to the prefix.
    var entries: [Selection.Entry] = []
    /// The draws of the canaries with a follower that none of those entries selects.
    var companions: [Draw] = []

    /// True if the prefix has had consumers, and none is running or silent now.
    var isVacant: Bool {
      roster?.silent.isEmpty == true && terseRelay == nil
        && !losses.contains { $0.kind == .silence }
        && !instances.contains { $0.isHealthy || $0.rejectsLive }
    }
  }

  /// The groups, sorted by prefix.
  var groups: [Group] = []
  /// The instances that some step of the rollout can select.
  var reachable: Set<Int64> = []
  /// The processes that would see several commits, and are therefore never selected.
  private(set) var torn: Set<Int64> = []
  /// True if a consumer of the source has the current step's labels.
  private(set) var knowsLabels: Bool = false
  /// The silent instances of services that have no running one. Other services can't vouch for them.
  let unreachable: Set<String>
  let rollout: RolloutRecord
  private let source: String

  /// - Parameters:
  ///   - evidence: has the time since which each canary has run the candidate.
  ///   - onceHealthy: the `healthySoFar` of the previous census.
  init(
    of rollout: RolloutRecord, in seen: RolloutState.Observation, by evidence: BakeEvidence,
    onceHealthy: Set<Int64>
  ) {
    self.rollout = rollout
    source = seen.rollout.source
    let fleet = FleetReading(of: seen.consumers, during: rollout, source: source)
    unreachable = Set(
      fleet.rosters.filter {
        fleet.consumers[$0.key, default: []].isEmpty
          && rollout.settings.stagedFolder(of: $0.key) != nil
      }.flatMap { $0.value.silent.map(\.name) })
    let owners: [Int64: FleetReading.Owner] = fleet.owners(under: rollout.settings)
    var commits: [Int64: CommitID] = [:]
    var found: [(group: Group, processes: [Process])] = []
    for prefix in fleet.prefixes.union(seen.candidate.selections.keys).sorted(by: {
      $0.lexicographicallyPrecedes($1)
    }) {
      let consumers: [(id: Int64, record: ConsumerRecord)] = fleet.consumers[prefix] ?? []
      guard let (group, processes) = group(of: prefix, consumers, owners, seen.candidate) else {
        continue
      }
      found.append((group, processes))
      for (id, record) in consumers where record.instances == nil {
        let owner: Int64 = record.owner(reportingAs: id)
        let other: CommitID? = exchange(&commits[owner], with: group.commit)
        if group.commit == nil || other != nil && other != group.commit { torn.insert(owner) }
      }
    }
    for (var group, processes) in found {
      // The prefix of a deferred commit keeps a selection, which selects no one.
      guard rollout.deferred?.contains(where: { $0.commit == group.commit }) != true else {
        groups.append(
          Group(prefix: group.prefix, commit: group.commit, isStaged: false, isDeferred: true))
        continue
      }
      group.add(processes, except: torn, onceHealthy: onceHealthy, by: evidence)
      group.complete(from: fleet, attempt: rollout.attempt)
      groups.append(group)
    }
    knowsLabels = fleet.consumers.values.joined().contains {
      $0.record.canary?.has(labels: step.labels) == true
    }
  }

  var step: RolloutSettings.Step { rollout.settings.steps[rollout.step - 1] }

  func isInStep(_ group: Group) -> Bool { group.isStaged && step.applies(to: group.prefix) }

  /// True if a prefix to which the current step applies has a canary, of this step or an earlier one.
  var hasCanary: Bool {
    groups.contains { isInStep($0) && $0.instances.contains(where: \.isSelected) }
  }

  /// The running instances that have accepted the live keys at some time.
  var healthySoFar: Set<Int64> {
    Set(groups.lazy.flatMap(\.instances).filter(\.wasHealthy).map(\.id))
  }

  /// Returns the selection of each group.
  ///
  /// A prefix that would show several commits gets an empty selection of the base commit. Its consumers then
  /// decline the selections of their other prefixes, too.
  func selections(ttlSeconds: Int, rollCall: Int) -> [(prefix: String, selection: Selection)] {
    groups.map { group in
      var derived = Selection.Entry(labels: [:], threshold: Draw(0))
      derived.kept = group.companions
      derived.isDerived = true
      var selection: Selection = Selection(
        source: source, attempt: rollout.attempt, commit: group.commit ?? rollout.base,
        step: rollout.step, entries: group.entries + (group.companions.isEmpty ? [] : [derived]),
        ttlSeconds: ttlSeconds)
      selection.rollCall = rollCall == 0 ? nil : rollCall
      selection.skipsTerminals = group.skipsTerminals ? true : nil
      return (group.prefix, selection)
    }
  }

  /// Returns nil if the prefix is outside the source, or if the batch does not change it.
  private func group(
    of prefix: [UInt8], _ consumers: [(id: Int64, record: ConsumerRecord)],
    _ owners: [Int64: FleetReading.Owner], _ candidate: CandidateIndex
  ) -> (Group, [Process])? {
    let key: [UInt8] = Array(CandidateKeys.prefix.utf8) + prefix
    guard CandidateKey(key) == .selection(folder: prefix),
      rollout.candidateSpans.contains(where: { $0.contains(key) })
    else { return nil }
    let changed: Set<CandidateIndex.Area> = candidate.changedAreas(
      under: prefix,
      includesOwnKey: candidate.selections[prefix] != nil
        || consumers.isEmpty || consumers.contains { $0.record.key != nil })
    guard !changed.isEmpty else { return nil }
    let commits: Set<CommitID?> = Set(changed.map(\.commit))
    var group: Group = Group(
      prefix: String(decoding: prefix, as: UTF8.self),
      commit: commits.count == 1 ? commits.first ?? nil : nil,
      isStaged: changed.contains { $0.folder != nil })
    group.folders = Set(changed.compactMap(\.folder))
    group.stored = candidate.selections[prefix]
    // A consumer that doesn't follow the prefix's own key sees only these changes.
    let inside = candidate.changedAreas(under: prefix, includesOwnKey: false)
    let foldersInside: Set<String> = Set(inside.compactMap(\.folder))
    var processes: [Process] = []
    processes.reserveCapacity(consumers.count)
    for (id, record) in consumers {
      guard record.instances == nil else {
        group.terseRelay = record.relay
        continue
      }
      guard record.key != nil || !inside.isEmpty else { continue }
      var process = Process(id: id, of: record)
      let isCurrent: Bool =
        record.candidate?.source == source && record.candidate?.attempt == rollout.attempt
        && record.candidate?.commit == group.commit
      process.report = isCurrent ? record.candidate : nil
      process.folders = record.key == nil ? foldersInside : group.folders
      let owner: FleetReading.Owner? = owners[process.owner]
      process.service.prefixes = owner?.prefixes ?? []
      process.profile?.labels.merge(owner?.labels ?? [:]) { own, _ in own }
      processes.append(process)
    }
    return (group, processes)
  }

  /// Returns a percentage of a count. It is exact for percentages with up to four decimals.
  static func share(_ percent: Double, of count: Int, rounded rule: FloatingPointRoundingRule)
    -> Int
  {
    let millionths: Double = (min(100, max(0, percent)) * 10_000).rounded()
    return Int((millionths * Double(count) / 1_000_000).rounded(rule))
  }
}

extension CanaryCensus.Group {
  /// Combines processes into instances, and sorts those by the start of their bake.
  fileprivate mutating func add(
    _ processes: [CanaryCensus.Process], except torn: Set<Int64>, onceHealthy: Set<Int64>,
    by evidence: BakeEvidence
  ) {
    var places: [Int64: Int] = [:]
    var families: [[CanaryCensus.Process]] = []
    for var process in processes {
      if torn.contains(process.owner) { process.profile = nil }
      let place: Int = places[process.instanceID] ?? families.count
      if place == families.count {
        places[process.instanceID] = place
        families.append([])
      }
      families[place].append(process)
    }
    let all: [CanaryCensus.Instance] = families.map { family in
      var instance = CanaryCensus.Instance(family)
      instance.wasHealthy = instance.isHealthy || onceHealthy.contains(instance.id)
      instance.isOffered = family.contains {
        $0.report != nil || $0.ownProfile.flatMap { stored?.selects($0) } == true
      }
      return instance
    }
    let starts: [Duration] = all.map { evidence.start(of: $0, in: prefix) ?? .seconds(Int32.max) }
    instances = starts.indices.sorted { starts[$0] < starts[$1] }.map { all[$0] }
  }

  /// Adds what markers, the fault log and the roster say about the prefix.
  fileprivate mutating func complete(from fleet: FleetReading, attempt: Int64) {
    let key: [UInt8] = Array(prefix.utf8)
    losses = fleet.losses[key, default: []]
    log = fleet.logs[key, default: []]
    unhealthyExits = fleet.unhealthyExits[key, default: []]
    roster = fleet.rosters[key]
    failedLastRuns = fleet.failedLastRuns(under: key, attempt: attempt)
    skipsTerminals = fleet.visitors.arePossible(under: prefix)
    for entry in roster?.instances(.tried) ?? []
    where entry.attempt == attempt && roster?.hasCompleted(entry.program) == true {
      finishers[entry.program] = entry.name
    }
  }
}
