import RecordModel

/// The proof, for each prefix, that one process has run the candidate for a step's whole bake.
///
/// That process must be one that the step added, if it added any, must then answer a roll call, and must have been
/// measured by every check. Durations are the step's healthy time.
struct BakeEvidence: Sendable {
  /// The start of each running canary's bake, by its lease.
  private(set) var starts: [Int64: Duration] = [:]
  /// For each canary whose bake is over: the monotonic time of that, and the roll call to answer.
  private var ends: [Int64: (time: Duration, rollCall: Int)] = [:]
  /// The canary that has proven each prefix.
  private var witnesses: [String: String] = [:]
  /// The prefixes in which the step has had a canary. Their need for proof outlasts that canary.
  private var expected: Set<String> = []

  /// The time of the last observation, and of the last one before a setback.
  private var latest: Duration = .zero
  private(set) var restartedAt: Duration = .zero

  init() {}

  /// Continues with the evidence that any reconciler has saved.
  init(of record: RolloutRecord) {
    for prefix in record.prefixes {
      // 1a9946b kept no evidence, but a step that awaits approval has baked.
      let isTrusted: Bool = record.elapsedSeconds == nil && record.phase == .approval
      witnesses[prefix.prefix] = prefix.provenBy ?? (isTrusted ? "an earlier release" : nil)
      if prefix.canaries != nil { expected.insert(prefix.prefix) }
      for canary in prefix.canaries ?? [] {
        if let lease = Int64(canary.process) { starts[lease] = .seconds(canary.since) }
      }
    }
  }

  /// The latest end of a bake that still needs a roll call and readings; nil if there is none.
  var latestEnd: (time: Duration, rollCall: Int)? { ends.values.max { $0.time < $1.time } }

  /// - Parameter rollCall: the highest number in the stored selections.
  mutating func observe(
    _ census: CanaryCensus, healthy: Duration, bake: Duration, rollCall: Int, at time: Duration
  ) {
    var running: [Int64: Duration] = [:]
    var finished: [Int64: (time: Duration, rollCall: Int)] = [:]
    for group in census.groups {
      if census.isIdle(group) {
        expected.remove(group.prefix)
      } else if group.isStaged,
        group.instances.contains(where: { census.isInStep(group) ? $0.isSelected : $0.isAdded })
      {
        expected.insert(group.prefix)
      }
      for canary in group.instances where canary.hasAccepted {
        let start: Duration = starts[canary.lease] ?? healthy
        running[canary.lease] = start
        guard needsProof(group), healthy - start >= bake else { continue }
        finished[canary.lease] = ends[canary.lease] ?? (time, rollCall &+ 1)
      }
    }
    starts = running
    ends = finished
    latest = healthy
  }

  /// Notes the prefixes that are proven. Call it only while nothing casts doubt on the step.
  ///
  /// - Parameter isMeasured: returns whether every check has a reading from a monotonic time or later.
  mutating func conclude(_ census: CanaryCensus, exits: ExitTally, isMeasured: (Duration) -> Bool) {
    for group in census.groups where needsProof(group) {
      if let job: String = group.roster?.witness(of: census.rollout.attempt, now: census.now) {
        witnesses[group.prefix] = oneLine(job, bytes: 100)
        continue
      }
      func hasProof(_ canary: CanaryCensus.Instance) -> Bool {
        ends[canary.lease].map { canary.repeats($0.rollCall) && isMeasured($0.time) } == true
          && group.roster?.isMidRun(canary.name, now: census.now) != true
      }
      // A canary that was restarted while no other instance was must prove itself, too.
      guard
        exits.restarted(in: group).count(where: { !hasProof($0) }) <= census.allowance(of: group),
        group.instances.services.allSatisfy({
          !$0.contains(where: \.isSelected) || $0.contains(where: hasProof)
        })
      else { continue }
      witnesses[group.prefix] = group.witnesses.first(where: hasProof).map { Self.name(of: $0) }
    }
  }

  /// Discards the bake of a prefix.
  mutating func restart(_ group: CanaryCensus.Group) {
    witnesses[group.prefix] = nil
    restartedAt = latest
    if group.isStaged { expected.insert(group.prefix) }
    for instance in group.instances { starts[instance.lease] = nil }
  }

  func hasProof(of group: CanaryCensus.Group) -> Bool { witnesses[group.prefix] != nil }

  func needsProof(_ group: CanaryCensus.Group) -> Bool {
    group.isStaged && expected.contains(group.prefix) && witnesses[group.prefix] == nil
  }

  /// Returns the shortest bake among the longest-running canaries of the unproven prefixes.
  func progress(in census: CanaryCensus, healthy: Duration) -> Duration {
    let latest: Duration? = census.groups.filter(needsProof).map { group in
      group.witnesses.compactMap { starts[$0.lease] }.min() ?? healthy
    }.max()
    return max(.zero, healthy - (latest ?? .zero))
  }

  func write(to counts: inout RolloutRecord.Prefix, of group: CanaryCensus.Group, limit: Int) {
    guard expected.contains(group.prefix) else { return }
    counts.provenBy = witnesses[group.prefix]
    counts.canaries = group.witnesses.prefix(limit).compactMap { canary in
      starts[canary.lease].map {
        RolloutRecord.Canary(
          instance: Self.name(of: canary), process: String(canary.lease),
          since: Int(($0 / .seconds(1)).rounded(.up)))
      }
    }
  }

  private static func name(of canary: CanaryCensus.Instance) -> String {
    oneLine(canary.record.instance, bytes: 100)
  }
}

extension CanaryCensus.Group {
  /// The running canaries that can prove the step: those that it added or, after the fleet has
  /// shrunk to the earlier steps' canaries, those that it selects too, or else all.
  fileprivate var witnesses: [CanaryCensus.Instance] {
    if instances.contains(where: \.isAdded) {
      return instances.filter { $0.isAdded && $0.hasAccepted }
    }
    let own: [CanaryCensus.Instance] = instances.filter {
      $0.profile.flatMap { entries.last?.entry.selects($0) } == true
    }
    return (own.isEmpty ? instances : own).filter(\.hasAccepted)
  }
}
