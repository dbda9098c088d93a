import RecordModel
import Records

/// The proof, for each prefix, that a canary of each program has run the candidate for a step's whole bake.
///
/// The canary's bake continues across restarts, unless a fault restarts it. It must be one that the step added, if it
/// added any, must then answer a roll call, and must have been measured by every check. Durations are the step's healthy time.
struct BakeEvidence: Sendable {
  private struct Canary: Hashable, Sendable {
    let prefix: String
    let id: Int64
  }

  /// The start of each canary's bake, moved by the time in which it did not run the candidate, and when it last did.
  private var runs: [Canary: (start: Duration, lastSeen: Duration)] = [:]
  /// The starts in the record, by each canary's `anchor`. A restart since then may have been a fault.
  private var saved: [Canary: Duration] = [:]
  /// For each canary whose bake is over: the monotonic time of that, and the roll call to answer.
  private var ends: [Canary: (time: Duration, rollCall: Int)] = [:]
  /// The canary that has proven each prefix.
  private var witnesses: [String: String] = [:]
  /// The programs of each prefix that have had a canary in this step, and when each was last seen running. Their need
  /// for proof outlasts them by one bake.
  private var expected: [String: [ProgramTag?: Duration]] = [:]

  /// The time of the last observation, and for each prefix of the last one before a setback.
  private var latest: Duration = .zero
  private var setbacks: [String: Duration] = [:]

  init() {}

  /// Continues with the evidence that any reconciler has saved.
  init(of record: RolloutRecord) {
    for prefix in record.prefixes {
      // 1a9946b kept no evidence, but a step that awaits approval has baked.
      let isTrusted: Bool = record.elapsedSeconds == nil && record.phase == .approval
      witnesses[prefix.prefix] = prefix.provenBy ?? (isTrusted ? "an earlier release" : nil)
      for program in prefix.programs ?? [] {
        expected[prefix.prefix, default: [:]][program] = .seconds(record.elapsedSeconds ?? 0)
      }
      for canary in prefix.canaries ?? [] {
        guard let anchor = Int64(canary.process) else { continue }
        saved[Canary(prefix: prefix.prefix, id: anchor)] = .seconds(canary.since)
      }
      setbacks[prefix.prefix] = prefix.restartedAt.map { .seconds($0) }
    }
  }

  /// The latest end of a bake that still needs a roll call and readings; nil if there is none.
  var latestEnd: (time: Duration, rollCall: Int)? { ends.values.max { $0.time < $1.time } }

  /// The earliest roll call that followed the end of a bake; nil if none has ended.
  var firstRollCall: Int? { ends.values.map(\.rollCall).min() }

  func start(of instance: CanaryCensus.Instance, in prefix: String) -> Duration? {
    runs[Canary(prefix: prefix, id: instance.id)]?.start
      ?? saved[Canary(prefix: prefix, id: instance.anchor)]
  }

  /// Returns the time of a prefix's last setback; zero if it has had none.
  func lastSetback(of group: CanaryCensus.Group) -> Duration { setbacks[group.prefix] ?? .zero }

  /// - Parameter rollCall: the highest number in the stored selections.
  mutating func observe(
    _ census: CanaryCensus, healthy: Duration, bake: Duration, rollCall: Int, at time: Duration
  ) {
    var finished: [Canary: (time: Duration, rollCall: Int)] = [:]
    runs = runs.filter { healthy - $0.value.lastSeen <= bake || $0.value.lastSeen == latest }
    for group in census.groups {
      var programs: [ProgramTag?: Duration] = expected[group.prefix] ?? [:]
      for instance in group.instances
      where programs[instance.service.program] != nil
        || group.isStaged && (census.isInStep(group) ? instance.isSelected : instance.isAdded)
      {
        programs[instance.service.program] = healthy
      }
      programs = programs.filter { healthy - $0.value <= bake }
      expected[group.prefix] = programs.isEmpty ? nil : programs
      for instance in group.instances {
        let canary = Canary(prefix: group.prefix, id: instance.id)
        // A canary that has returned to the live keys starts over.
        if !instance.isSelected
          || instance.processes.contains(where: { $0.report?.hasFailed == true })
        {
          runs[canary] = nil
        }
        guard instance.hasAccepted else { continue }
        var start: Duration = start(of: instance, in: group.prefix) ?? healthy
        if let last: Duration = runs[canary]?.lastSeen, last < latest { start += healthy - last }
        runs[canary] = (start, healthy)
        guard needsProof(group), healthy - start >= bake else { continue }
        finished[canary] = ends[canary] ?? (time, rollCall &+ 1)
      }
    }
    saved = [:]
    ends = finished
    latest = healthy
  }

  /// Notes the prefixes that are proven. Call it only while nothing casts doubt on the step.
  ///
  /// - Parameter isMeasured: returns whether every check has a reading from a monotonic time or later.
  mutating func conclude(_ census: CanaryCensus, bake: Duration, isMeasured: (Duration) -> Bool) {
    for group in census.groups where needsProof(group) && latest - lastSetback(of: group) >= bake {
      func hasProof(_ canary: CanaryCensus.Instance) -> Bool {
        group.finishers[canary.service.program] != nil
          || ends[Canary(prefix: group.prefix, id: canary.id)].map {
            canary.repeats($0.rollCall) && isMeasured($0.time)
          } == true
      }
      let proven = Set(group.instances.filter(hasProof).map(\.service.program)).union(
        group.finishers.keys)
      guard expected[group.prefix, default: [:]].keys.allSatisfy(proven.contains),
        group.instances.services.allSatisfy({
          !$0.contains(where: \.isSelected) || $0.contains(where: hasProof)
        })
      else { continue }
      let witness: String? =
        group.witnesses.isEmpty
        ? group.finishers.values.min() : group.witnesses.first(where: hasProof)?.main.name
      witnesses[group.prefix] = witness.map { oneLine($0, bytes: 100) }
    }
  }

  /// Discards the bake of a prefix.
  mutating func restart(_ group: CanaryCensus.Group, afterSetback: Bool = false) {
    witnesses[group.prefix] = nil
    if afterSetback { setbacks[group.prefix] = latest }
    runs = runs.filter { $0.key.prefix != group.prefix }
    saved = saved.filter { $0.key.prefix != group.prefix }
    ends = ends.filter { $0.key.prefix != group.prefix }
  }

  /// Discards the bake of one canary.
  mutating func restart(instance: Int64, in prefix: String) {
    runs[Canary(prefix: prefix, id: instance)] = nil
    ends[Canary(prefix: prefix, id: instance)] = nil
  }

  func hasProof(of group: CanaryCensus.Group) -> Bool { witnesses[group.prefix] != nil }

  func needsProof(_ group: CanaryCensus.Group) -> Bool {
    group.isStaged && expected[group.prefix] != nil && witnesses[group.prefix] == nil
  }

  /// Returns the shortest bake among the longest-running canaries of the unproven prefixes.
  func progress(in census: CanaryCensus, healthy: Duration) -> Duration {
    let latest: Duration? = census.groups.filter(needsProof).map { group in
      group.witnesses.compactMap { start(of: $0, in: group.prefix) }.min() ?? healthy
    }.max()
    return max(.zero, healthy - (latest ?? .zero))
  }

  func write(to counts: inout RolloutRecord.Prefix, of group: CanaryCensus.Group, limit: Int) {
    guard expected[group.prefix] != nil || hasProof(of: group) else { return }
    counts.programs = expected[group.prefix]?.keys.sorted { $0.order < $1.order }
    counts.restartedAt = setbacks[group.prefix].map { Int($0.components.seconds) }
    counts.provenBy = witnesses[group.prefix]
    counts.canaries = group.witnesses.prefix(limit).compactMap { canary in
      start(of: canary, in: group.prefix).map {
        RolloutRecord.Canary(
          instance: oneLine(canary.main.name, bytes: 100), process: String(canary.anchor),
          since: Int(($0 / .seconds(1)).rounded(.up)))
      }
    }
  }
}

extension CanaryCensus.Instance {
  /// An ID that changes with a restart of the instance, as far as its records show that.
  fileprivate var anchor: Int64 { processes.filter { !$0.isWorker }.map(\.id).min() ?? id }
}

extension CanaryCensus.Group {
  /// The running canaries that can prove the step: those that it added or, after the fleet has
  /// shrunk to the earlier steps' canaries, those that it selects too, or else all.
  fileprivate var witnesses: [CanaryCensus.Instance] {
    if instances.contains(where: \.isAdded) {
      return instances.filter { $0.isAdded && $0.hasAccepted }
    }
    let own: [CanaryCensus.Instance] = instances.filter { $0.isSelected(by: entries.last) }
    return (own.isEmpty ? instances : own).filter(\.hasAccepted)
  }
}
