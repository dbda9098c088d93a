import RecordModel

/// Decides whether the faults of one prefix's canaries are the candidate's doing. Times are in seconds since 1970.
///
/// No single event fails a commit. Faults must exceed what is usual, must repeat, and must stop on the live keys.
struct FaultVerdict {
  private struct Recent {
    let instance: Int64
    let program: ProgramTag?
    let kind: ProcessFault.Kind
    let time: Int64
    let isUnusual: Bool
  }

  private(set) var down: DownCanaries
  private var saved: FaultRecord
  private var detector: FaultDetector
  private var isMeasured: Bool
  /// The canaries' longest record TTL, as last seen.
  private(set) var ttl: Int64 = MonitorLimits.defaultLeaseSeconds
  /// The faults of the last bake length, since the last setback.
  private var recent: [Recent] = []
  /// The recent exits on the live keys. A killed sidecar can't log its fault, and neither does a consumer of 0.15.0.
  private var liveExits: [(process: Int64, program: ProgramTag?, time: Int64)] = []
  /// The time of the last setback, and the processes that had the candidate then.
  private var lastSetback: (time: Int64, processes: Set<Int64>)?
  /// The time of each canary's first clean exit since the last whole bake.
  private var firstExits: [Int64: Int64] = [:]
  /// The canaries whose first clean exit will be a restart if they return.
  private var stopped: Set<Int64> = []
  /// The instances that this step has left on the live keys, and so may select in place of a canary.
  private var reserves: (step: Int, instances: Set<Int64>) = (0, [])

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
    let faults: [CanaryFault] = detector.observe(group, attempt: rollout.attempt)
    if let longest: Int = (before + group.instances).filter(\.isOffered).map(\.leaseSeconds).max() {
      ttl = Int64(longest)
    }
    down.observe(group, ttl: ttl, at: now)
    for (instance, process) in detector.liveExits
    where instance.profile.map({ saved.leftOut?.contains($0.draw) }) != true {
      liveExits.append((process, instance.service.program, now))
    }
    liveExits.removeFirst(max(0, liveExits.count - MonitorLimits.recentFaults))
    // The faults during a pause are those that have caused it, noticed late.
    if let end: Int64 = saved.pausedUntil {
      return now < end ? nil : endPause(of: group, in: rollout, at: now)
    }
    if !stopped.isDisjoint(with: group.instances.lazy.map(\.id)) {
      stopped.subtract(group.instances.lazy.map(\.id))
      evidence.restart(group)
    }
    noteStarts(in: group)
    recent.removeAll { now - $0.time >= Int64(rollout.bakeSeconds) }
    let setbacks: [CanaryFault] = faults.filter {
      weigh($0, in: group, of: rollout, evidence: &evidence, at: now)
    }
    if let fault: CanaryFault = setbacks.first(where: { !followsSetback($0, at: now) }) {
      noteSetback(fault, among: before + group.instances, of: rollout, at: now)
    }
    let hasStayedAway: Bool = down.hasRepeated(beyond: tolerated(in: group, of: rollout), at: now)
    if saved.setbacks >= MonitorLimits.setbacks || hasStayedAway && saved.lastSetback != nil {
      saved.pausedUntil = now + MonitorLimits.pauseLeases * ttl
      saved.firstPause = saved.firstPause ?? now
    }
    return nil
  }

  /// Notes the instances that the census has not selected.
  mutating func noteSelection(_ group: CanaryCensus.Group, step: Int) {
    if reserves.step != step || isPaused { reserves = (step, []) }
    guard !group.entries.isEmpty else { return }
    reserves.instances = Set(
      group.instances.filter { !$0.isSelected || reserves.instances.contains($0.id) }.map(\.id))
  }

  /// Notes that the canaries have had a whole bake, which settles all earlier faults.
  mutating func noteProof() {
    forgetSetbacks()
    saved.comparedSince = nil
    saved.firstPause = nil
  }

  /// Returns the number of canaries that `maxFailed` allows to fail.
  func tolerated(in group: CanaryCensus.Group, of rollout: RolloutRecord) -> Int {
    CanaryCensus.share(
      rollout.settings.maxFailedPercent,
      of: group.instances.count(where: \.isOffered) + down.casualties.count, rounded: .down)
  }

  // MARK: - Faults

  /// Restarts the bakes that a fault has spoiled.
  ///
  /// - Returns: true if the fault is a setback, unless it belongs to the previous one.
  private mutating func weigh(
    _ fault: CanaryFault, in group: CanaryCensus.Group, of rollout: RolloutRecord,
    evidence: inout BakeEvidence, at now: Int64
  ) -> Bool {
    // For a program that also finishes on the live keys, a clean exit is success.
    guard fault.kind != .stop || group.finishers[fault.program] == nil else { return false }
    let canaries: Int = group.instances.count {
      $0.isOffered && $0.service.program == fault.program && $0.id != fault.instanceID
    }
    let allowance: Double =
      MonitorLimits.allowanceFactor
      * usual(fault.kind, of: fault.program, in: Int64(rollout.bakeSeconds * (canaries + 1)))
    let isUnusual: Bool =
      recent.count { $0.kind == fault.kind && $0.program == fault.program }
      >= Int(allowance.rounded())
    recent.append(
      Recent(
        instance: fault.instanceID, program: fault.program, kind: fault.kind, time: now,
        isUnusual: isUnusual))
    recent.removeFirst(max(0, recent.count - MonitorLimits.recentFaults))
    // Even after a usual fault, the canary's place must not go to one instance after another.
    down.add(fault, isSuspicious: isUnusual, in: group, at: now)
    guard isUnusual else { return false }
    // A canary within `maxFailed` costs the others nothing, but proves nothing itself.
    evidence.restart(instance: fault.instanceID, in: group.prefix)
    guard Set(recent.filter(\.isUnusual).map(\.instance)).count > tolerated(in: group, of: rollout)
    else { return false }
    let isFirstExit: Bool = takeFirstExit(fault, at: now)
    // A canary that leaves for good, as in a scale-in, has not restarted.
    if isFirstExit, !group.instances.contains(where: { $0.id == fault.instanceID }) {
      if stopped.count < MonitorLimits.recentFaults { stopped.insert(fault.instanceID) }
    } else {
      evidence.restart(group, afterSetback: !isFirstExit)
    }
    return !isFirstExit
  }

  /// Returns true for a canary's first clean exit, which is what a deployment looks like. An instance that has taken a
  /// canary's place has none, or a value that stops each canary would reach them all.
  private mutating func takeFirstExit(_ fault: CanaryFault, at now: Int64) -> Bool {
    guard fault.kind == .stop || fault.kind == .unhealthy,
      !reserves.instances.contains(fault.instanceID),
      firstExits.count < MonitorLimits.recentFaults
    else { return false }
    let first: Int64 = firstExits[fault.instanceID] ?? now
    firstExits[fault.instanceID] = first
    // The processes of a server exit one after another.
    return now - first < ttl
  }

  /// One cause may end all processes that have the candidate, but the store shows their ends at different times.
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
    firstExits = [:]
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
  private func usual(_ kind: ProcessFault.Kind, of program: ProgramTag?, in seconds: Int64)
    -> Double
  {
    let rate: FaultRecord.Rate? = saved.usual?.first { $0.kind == kind && $0.program == program }
    return (rate?.perHour ?? 0) * Double(seconds) / 3_600
  }

  /// Starts another try if the live keys have had the same trouble, and otherwise returns the failure.
  private mutating func endPause(
    of group: CanaryCensus.Group, in rollout: RolloutRecord, at now: Int64
  ) -> RolloutFault? {
    guard let commit: CommitID = group.commit, let last: FaultRecord.Setback = saved.lastSetback
    else { return resume(at: now) }
    let since: Int64 = max(
      saved.comparedSince ?? now, secondsSince1970(ofTimestamp: rollout.startedAt) ?? .min)
    // A process that rejects the live keys too doesn't last.
    let kind: ProcessFault.Kind = last.kind == .rejection ? .crash : last.kind
    let leftOut: Set<Draw> = leftOut
    let logged = Set(group.log.map(\.id))
    let faults: Int =
      group.log.count {
        $0.attempt == nil && $0.kind == kind && $0.program == last.program && $0.time >= since
          && $0.draw.map(leftOut.contains) != true
      }
      + liveExits.count {
        !logged.contains($0.process) && $0.program == last.program && $0.time >= since
      }
    let instances: Int = group.instances.count { $0.service.program == last.program }
    let expected: Double = usual(kind, of: last.program, in: (now - since) * Int64(instances))
    guard faults >= Int(expected.rounded()) + MonitorLimits.sharedFaults else {
      return RolloutFault(after: last, in: group.prefix, of: commit)
    }
    guard now - (saved.firstPause ?? now) < Int64(rollout.settings.timeoutSeconds) else {
      return RolloutFault(
        .inconclusive, of: commit,
        "inconclusive after \(rollout.settings.timeoutSeconds)s: instances of \(group.prefix) "
          + "keep failing both on the candidate and on the live keys")
    }
    return resume(at: now)
  }

  private mutating func resume(at now: Int64) -> RolloutFault? {
    forgetSetbacks()
    saved.pausedUntil = nil
    saved.comparedSince = now
    recent = []
    stopped = []
    return nil
  }
}
