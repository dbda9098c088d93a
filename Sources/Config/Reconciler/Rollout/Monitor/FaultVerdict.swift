import RecordModel

/// Decides whether the faults of one prefix's canaries are the candidate's doing. Times are in seconds since 1970.
///
/// No single event fails a commit. Faults must exceed what is usual, must repeat, and must stop on the live keys.
struct FaultVerdict {
  private struct Recent {
    let instance: Int64
    let category: FaultCategory
    let time: Int64
    let isUnusual: Bool
  }

  private(set) var down: DownCanaries
  var exits = CleanExits()
  private(set) var namesakes = Namesakes()
  /// The canaries' longest record TTL, as last seen.
  private(set) var ttl: Int64 = MonitorLimits.defaultLeaseSeconds
  private var saved: FaultRecord
  private var detector: FaultDetector
  private var live = LiveFaults()
  private var isMeasured: Bool
  /// The faults of the last bake length, since the last setback.
  private var recent: [Recent] = []
  /// The time of the last setback, and the processes that had the candidate then.
  private var lastSetback: (time: Int64, processes: Set<Int64>)?

  init(continuing record: FaultRecord?) {
    saved = record ?? FaultRecord()
    down = DownCanaries(of: saved)
    detector = FaultDetector(after: saved.reported)
    isMeasured = saved.usual != nil || saved.leftOut != nil
  }

  var leftOut: Set<Draw> { Set(saved.leftOut ?? []) }
  var isPaused: Bool { saved.pausedUntil != nil }
  var setback: FaultRecord.Setback? { saved.lastSetback }

  /// The state for the rollout's record; nil if there is nothing to save.
  var record: FaultRecord? {
    var record: FaultRecord = saved
    record.reported = detector.count
    record.down = down.isEmpty ? nil : down.casualties
    record.firstAbsence = down.firstAbsence
    return record == FaultRecord() ? nil : record
  }

  func hasStarted(_ program: ProgramTag?) -> Bool { saved.started?.contains(program) == true }

  /// Notes an observation, restarts the bake if it must, and returns the failure of the rollout, if any.
  mutating func observe(
    _ group: CanaryCensus.Group, of rollout: RolloutRecord, evidence: inout BakeEvidence,
    at now: Int64
  ) -> RolloutFault? {
    if !isMeasured { measure(group, of: rollout, at: now) }
    let before: [CanaryCensus.Instance] = detector.previous
    ttl = (before + group.instances).filter(\.isOffered).map { Int64($0.leaseSeconds) }.max() ?? ttl
    let faults: [CanaryFault] = detector.observe(group, attempt: rollout.attempt, ttl: ttl, at: now)
    down.observe(group, ttl: ttl, at: now)
    namesakes.observe(group, at: now)
    live.observe(group, after: before, at: now)
    // The canaries' faults during a pause are those that have caused it, noticed late.
    if let end: Int64 = saved.pausedUntil {
      return now < end ? nil : endPause(of: group, in: rollout, at: now)
    }
    noteStarts(in: group)
    let unusual: [CanaryFault] = weigh(faults, in: group, of: rollout, at: now)
    // A canary within `maxFailed` costs the others nothing, but proves nothing itself.
    for fault in unusual { evidence.restart(instance: fault.instanceID, in: group.prefix) }
    let tolerated: Int = tolerated(in: group, of: rollout)
    let isTolerated: Bool =
      unusual.isEmpty || Set(recent.filter(\.isUnusual).map(\.instance)).count <= tolerated
    let setbacks: [CanaryFault] =
      isTolerated ? [] : unusual.filter { !exits.takeFirst($0, ttl: ttl, at: now) }
    if let fault: CanaryFault = setbacks.first(where: { !followsSetback($0, at: now) }) {
      noteSetback(fault, among: before + group.instances, of: rollout, at: now)
    }
    let hasRestarted: Bool = exits.takeRestart(among: Set(group.instances.map(\.id)))
    // A replacement needs a whole bake, too.
    let absence: Int? = down.takeAbsence(beyond: tolerated, at: now)
    if !setbacks.isEmpty || absence != nil || hasRestarted {
      evidence.restart(group, afterSetback: !setbacks.isEmpty || absence != nil)
    }
    if saved.setbacks >= MonitorLimits.setbacks || absence == 2 && saved.lastSetback != nil {
      saved.pausedUntil = now + MonitorLimits.pauseLeases * ttl
      saved.firstPause = saved.firstPause ?? now
    }
    return nil
  }

  /// Notes that the canaries have had a whole bake, which settles all earlier faults.
  mutating func noteProof() {
    forgetSetbacks()
    saved.comparedSince = nil
    saved.firstPause = nil
    saved.hasRetried = nil
  }

  /// Returns the number of canaries that `maxFailed` allows to fail.
  func tolerated(in group: CanaryCensus.Group, of rollout: RolloutRecord) -> Int {
    CanaryCensus.share(
      rollout.settings.maxFailedPercent, of: group.instances.count(where: \.isOffered) + down.lost,
      rounded: .down)
  }

  // MARK: - The candidate

  /// Counts new faults against the allowance, and returns those beyond it.
  private mutating func weigh(
    _ faults: [CanaryFault], in group: CanaryCensus.Group, of rollout: RolloutRecord, at now: Int64
  ) -> [CanaryFault] {
    guard !faults.isEmpty else { return [] }
    recent.removeAll { now - $0.time >= Int64(rollout.bakeSeconds) }
    var counts: [FaultCategory: Int] = Dictionary(grouping: recent, by: \.category).mapValues(
      \.count)
    let canaries: [ProgramTag?: Set<Int64>] = Dictionary(
      grouping: group.instances.filter(\.isOffered), by: \.service.program
    ).mapValues { Set($0.map(\.id)) }
    defer { recent.removeFirst(max(0, recent.count - MonitorLimits.recentFaults)) }
    return faults.filter { fault in
      // For a program that also finishes on the live keys, a clean exit is success.
      guard fault.kind != .stop || group.finishers[fault.program] == nil else { return false }
      let category = FaultCategory(program: fault.program, kind: fault.kind)
      let running: Set<Int64> = canaries[fault.program] ?? []
      let size: Int = running.count + (running.contains(fault.instanceID) ? 0 : 1)
      let allowance: Double =
        MonitorLimits.allowanceFactor * usual(category, in: Int64(rollout.bakeSeconds * size))
      counts[category, default: 0] += 1
      let isUnusual: Bool = counts[category, default: 0] > Int(allowance.rounded())
      recent.append(
        Recent(instance: fault.instanceID, category: category, time: now, isUnusual: isUnusual))
      // Even after a usual fault, the canary's place must not go to one instance after another.
      down.add(fault, isSuspicious: isUnusual, in: group, at: now)
      return isUnusual
    }
  }

  /// A single cause may end all processes that have the candidate, but the store shows their ends at different times.
  private func followsSetback(_ fault: CanaryFault, at now: Int64) -> Bool {
    guard let lastSetback else { return false }
    return now - lastSetback.time <= ttl && lastSetback.processes.contains(fault.process)
  }

  private mutating func noteSetback(
    _ fault: CanaryFault, among instances: [CanaryCensus.Instance], of rollout: RolloutRecord,
    at now: Int64
  ) {
    if saved.setbacks == 0 {
      // The other instances may have been hit first.
      saved.comparedSince = max(saved.comparedSince ?? .min, now - Int64(rollout.bakeSeconds))
    }
    saved.setbacks += 1
    saved.started = nil
    saved.lastSetback = .init(
      instance: oneLine(fault.name, bytes: MonitorLimits.quotedBytes), program: fault.program,
      kind: fault.kind, isUnexplained: fault.isUnexplained)
    lastSetback = (now, Set(instances.flatMap(\.processes).filter { $0.report != nil }.map(\.id)))
    recent = []
  }

  private mutating func forgetSetbacks() {
    saved.setbacks = 0
    saved.lastSetback = nil
    exits.forgetFirstExits()
    down.forget()
  }

  private mutating func noteStarts(in group: CanaryCensus.Group) {
    let programs: [ProgramTag?] = group.instances.lazy.flatMap(\.processes).filter {
      $0.hasAccepted && $0.startedOn == group.commit
    }.map(\.service.program)
    guard !programs.isEmpty else { return }
    saved.started = Set(programs + (saved.started ?? [])).sorted { $0.order < $1.order }
  }

  // MARK: - The live keys

  private mutating func measure(
    _ group: CanaryCensus.Group, of rollout: RolloutRecord, at now: Int64
  ) {
    let start: Int64 = secondsSince1970(ofTimestamp: rollout.startedAt) ?? now
    let history = FaultHistory(of: group, before: start, in: rollout)
    saved.usual = history.usual.isEmpty ? nil : history.usual
    saved.leftOut = history.leftOut.isEmpty ? nil : history.leftOut.sorted()
    isMeasured = true
  }

  /// Returns the number of faults that are usual on the live keys.
  ///
  /// - Parameter seconds: the sum of the instances' running times.
  private func usual(_ category: FaultCategory, in seconds: Int64) -> Double {
    let rate: FaultRecord.Rate? = saved.usual?.first {
      $0.kind == category.kind && $0.program == category.program
    }
    return (rate?.perHour ?? 0) * Double(seconds) / 3_600
  }

  /// Returns the failure unless the live keys have had the same trouble. Once that is over, it starts another try.
  private mutating func endPause(
    of group: CanaryCensus.Group, in rollout: RolloutRecord, at now: Int64
  ) -> RolloutFault? {
    if let commit: CommitID = group.commit, let last: FaultRecord.Setback = saved.lastSetback {
      let start: Int64 = max(
        saved.comparedSince ?? now, secondsSince1970(ofTimestamp: rollout.startedAt) ?? .min)
      let shared: (excess: Int, draws: Set<Draw?>) = liveFaults(
        like: last, in: group, from: start, to: now)
      // A pause that was extended has no setbacks left to explain.
      guard saved.setbacks == 0 || shared.excess >= MonitorLimits.sharedFaults else {
        return RolloutFault(after: last, in: group.prefix, of: commit)
      }
      guard now - (saved.firstPause ?? now) < Int64(rollout.settings.timeoutSeconds) else {
        return RolloutFault(
          .inconclusive, of: commit,
          "inconclusive after \(rollout.settings.timeoutSeconds)s: instances of \(group.prefix) "
            + "keep failing both on the candidate and on the live keys")
      }
      let isFirst: Bool = saved.hasRetried != true
      saved.setbacks = 0
      saved.hasRetried = true
      // A sick host would fail each try. If the next canary fails too, selecting a third would only spread the trouble.
      if isFirst, shared.draws.count == 1, let sick: Draw = shared.draws.first ?? nil,
        group.instances.contains(where: {
          $0.service.program == last.program && $0.profile?.draw != sick
        })
      {
        saved.leftOut = leftOut.union([sick]).sorted()
      } else if liveFaults(like: last, in: group, from: now - 2 * ttl, to: now).excess > 0 {
        saved.pausedUntil = now + ttl
        return nil
      }
    }
    forgetSetbacks()
    saved.pausedUntil = nil
    saved.comparedSince = now
    recent = []
    return nil
  }

  /// Returns how many more faults like a setback the live keys have had than usual, and the draws of their instances.
  private func liveFaults(
    like setback: FaultRecord.Setback, in group: CanaryCensus.Group, from start: Int64,
    to end: Int64
  ) -> (excess: Int, draws: Set<Draw?>) {
    let draws: [Draw?] = live.faults(like: setback, in: group, since: start, without: leftOut)
    let instances: Int = group.instances.count { $0.service.program == setback.program }
    let expected: Double = usual(
      FaultCategory(program: setback.program, kind: setback.liveKind),
      in: (end - start) * Int64(instances))
    return (draws.count - Int(expected.rounded()), Set(draws))
  }
}
