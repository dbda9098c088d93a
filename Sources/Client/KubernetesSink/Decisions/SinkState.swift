import ConfigSyncClient

/// The decisions of one sink: which objects to write, which workloads to restart, and what to report.
///
/// Objects and pod templates carry a stamp that changes with the data. A restart is due exactly while
/// the stamps differ, so a crash neither loses nor repeats one.
struct SinkState: Sendable {
  private let sink: Sink
  /// The version that the objects must have.
  private var current: Version?
  /// The revision whose live keys render to `current`; nil if none is known.
  private var revision: Int64?
  private var holdsCandidate: Bool = false
  /// True until all objects have had `current`. A difference is drift from then on.
  private var isWriting: Bool = true
  private var workloads: [WorkloadProgress]
  private var fallback: SinkFallback
  private var drift: DriftState = .init()

  init(_ sink: Sink) {
    self.sink = sink
    fallback = SinkFallback(of: sink)
    workloads = sink.workloads.map { WorkloadProgress(of: $0, in: sink) }
  }

  /// Returns the data that a failure of a new goal would bring back, for which the goal needs its `wayBack`.
  func fallbackData(for goal: Goal, in snapshot: SinkSnapshot) -> [ObjectData]? {
    guard sink.fallsBack, !goal.isCandidate, goal.revision != fallback.check.revision,
      case .success(let data) = goal.data
    else { return nil }
    var state: SinkState = self
    if current == nil { state.recover(from: snapshot, wanting: data) }
    return state.fallback.good?.data == data ? nil : state.fallback.good?.data
  }

  /// Returns the revisions whose data `plan` needs in the snapshot's `history`.
  func revisionsToRecall(in snapshot: SinkSnapshot) -> [Int64] {
    current == nil
      ? [snapshot.memo.previousRevision, snapshot.memo.rejectedRevision].compactMap(\.self) : []
  }

  /// Compares the cluster with the goal. Times are on any monotonic clock.
  mutating func plan(for goal: Goal, in snapshot: SinkSnapshot, at now: Duration) -> Plan {
    if let obstacle: String = sink.ownershipObstacle(in: snapshot) {
      return Plan(verdict: .blocked(obstacle))
    }
    if current == nil, case .success(let data) = goal.data {
      recover(from: snapshot, wanting: data)
    }
    if current == fallback.good || current == nil && snapshot.memo.previousTemplates.isEmpty {
      for index in workloads.indices { workloads[index].noteBaseline(snapshot.workloads[index]) }
    }
    let before: Version? = current
    // While the goal is out of reach, the current version is still watched and repaired.
    let refusal: Verdict? = pursue(goal, in: snapshot)
    guard var version: Version = current else { return Plan(verdict: refusal ?? .rollingOut) }
    let purpose: Plan.Purpose =
      version != before
      ? .update : noteDrift(from: version, in: snapshot, at: now) ? .repair : .resume
    if drift.needsRestart(in: snapshot, at: now) {
      version.stamp = goal.freshStamp
      if fallback.good == current { fallback.keep(version, at: revision) }
      begin(version)
    }
    var plan: Plan = differences(from: version, in: snapshot)
    plan.purpose = purpose
    if let harm: String = judge(&plan, in: snapshot, at: now),
      let (good, report) = fallback.takeBack(
        version, of: goal, at: revision, because: harm, in: snapshot)
    {
      plan = fallBack(to: good, in: snapshot)
      plan.verdict = .rejected(ConfigRejection(report))
    }
    if case .rejected(var rejection) = refusal, case .stuck(let reason) = plan.verdict {
      rejection.problem = reason + "; " + rejection.problem
      plan.verdict = .rejected(rejection)
    } else {
      plan.verdict = refusal ?? plan.verdict
    }
    plan.memo = fallback.memo(
      beside: current, servingTemplates: workloads.compactMap(\.servingTemplate))
    plan.hasIncompleteWorkload = snapshot.workloads.contains { $0?.isComplete == false }
    plan.crashingPods = snapshot.workloads.flatMap { $0?.pods ?? [] }
      .filter { $0.state == .crashing }.map(\.name).sorted()
    if plan.memo != snapshot.memo, !plan.objects.contains(0) {
      if !plan.hasWrites { plan.purpose = .annotations }
      plan.objects.insert(0, at: 0)
    }
    return plan
  }

  /// Notes that all objects of a plan are written, and which of its workloads.
  mutating func complete(restarting restarted: [Int]) {
    isWriting = current == nil
    for index in restarted { workloads[index].isStamped = true }
  }

  private mutating func begin(_ version: Version) {
    current = version
    isWriting = true
    for index in workloads.indices { workloads[index].restart() }
  }

  /// Learns what an earlier process has written.
  private mutating func recover(from snapshot: SinkSnapshot, wanting data: [ObjectData]) {
    let objects: [LiveObject] = snapshot.objects.compactMap(\.self)
    let isWhole: Bool = objects.count == sink.objects.count && Set(objects.map(\.stamp)).count == 1
    current = fallback.recover(
      from: snapshot,
      finding: isWhole ? Version(data: objects.map(\.data), stamp: objects[0].stamp) : nil,
      wanting: data)
    for case (let index, let workload?) in snapshot.workloads.enumerated() {
      if snapshot.memo.previousTemplates.contains(workload.template) {
        workloads[index].servingTemplate = workload.template
      }
      if snapshot.memo == SinkMemo(), let current, workload.stamp == current.stamp {
        workloads[index].resume(with: workload)
      }
    }
  }

  /// Makes the goal the current version, or returns why it can't be.
  private mutating func pursue(_ goal: Goal, in snapshot: SinkSnapshot) -> Verdict? {
    let data: [ObjectData]
    do { data = try goal.data.get() } catch { return .rejected(error) }
    fallback.noteCheck(of: goal)
    if let reason: String = fallback.rejection(of: data, in: snapshot, isWritten: !isWriting) {
      return .rejected(ConfigRejection(reason))
    }
    if goal.isCandidate, let obstacle: String = sink.evidenceObstacle(in: snapshot) {
      return .blocked(obstacle)
    }
    if data != current?.data {
      begin(Version(data: data, stamp: goal.freshStamp))
      drift = DriftState()
    }
    revision = goal.isCandidate ? nil : goal.revision
    holdsCandidate = goal.isCandidate && data != fallback.good?.data
    if data == fallback.good?.data || !fallback.check.mayReturn { keepCurrent() }
    return nil
  }

  private func differences(from version: Version, in snapshot: SinkSnapshot) -> Plan {
    Plan(
      verdict: .rollingOut, version: version,
      objects: snapshot.objects.indices.filter {
        snapshot.objects[$0]?.data != version.data[$0]
          || snapshot.objects[$0]?.stamp != version.stamp
      },
      workloads: snapshot.workloads.indices.filter {
        snapshot.workloads[$0].map { $0.stamp != version.stamp } ?? false
      })
  }

  /// Rules out a fallback from the current version, unless it is a candidate.
  private mutating func keepCurrent() {
    if !holdsCandidate { fallback.keep(current, at: revision) }
  }

  /// Returns true if another client has changed something that the sink had written.
  private mutating func noteDrift(
    from version: Version, in snapshot: SinkSnapshot, at now: Duration
  ) -> Bool {
    let found: Plan = differences(from: version, in: snapshot)
    if !isWriting, let index: Int = found.objects.first {
      let editsData: Bool = !workloads.isEmpty && snapshot.objects.map { $0?.data } != version.data
      drift.noteRepair(
        of: sink.objects[index].resource, by: snapshot.objects[index]?.otherWriter,
        editsData: editsData, at: now)
      return true
    }
    guard let index: Int = found.workloads.first(where: { workloads[$0].isStamped }) else {
      return false
    }
    drift.noteRepair(
      of: sink.workloads[index], by: snapshot.workloads[index]?.otherWriter, editsData: false,
      at: now)
    return true
  }

  /// Judges each workload by itself, and gives the plan the verdict on all of them.
  ///
  /// - Returns: the reason to take the data back; nil if it stays.
  private mutating func judge(_ plan: inout Plan, in snapshot: SinkSnapshot, at now: Duration)
    -> String?
  {
    // Another restart would only be reverted again.
    if drift.conflict != nil { plan.workloads.removeAll { workloads[$0].isStamped } }
    var times: [Duration] = [drift.doubtEnd].compactMap(\.self)
    var stuck: [String] = []
    var failures: [WorkloadProgress.Failure] = []
    var users: [WorkloadProgress] = []
    for (index, workload) in snapshot.workloads.enumerated() {
      if workload == nil || plan.workloads.contains(index) { workloads[index].restart() }
      guard let workload, workload.stamp == plan.version.stamp else { continue }
      let condition: String = workload.condition.map { " (\($0))" } ?? ""
      switch workloads[index].judge(workload, onTrial: holdsCandidate, at: now) {
      case .done: break
      case .updating(let time): times.append(time)
      case .stuck(let reason): stuck.append(reason + condition)
      case .failing(let failure):
        stuck.append(failure.reason + condition)
        if failure.persistsAt > now { times.append(failure.persistsAt) }
        if sink.isUsed(by: workload) { failures.append(failure) }
      }
      if workload.desired > workload.partition, sink.isUsed(by: workload) {
        users.append(workloads[index])
      }
    }
    if users.contains(where: { $0.settled?.available ?? 0 > 0 })
      || workloads.allSatisfy({ $0.servingTemplate == nil }) || fallback.good == nil
    {
      keepCurrent()
    }
    if !plan.workloads.isEmpty { times.append(now + SinkLimits.pollInterval) }
    plan.wakeTime = times.min()
    // A workload that has just completed its update may be about to settle.
    let mayFallBack: Bool = current != fallback.good && users.allSatisfy { $0.completeSince == nil }
    let harm: String? = failures.first {
      $0.isEvidence && (holdsCandidate ? $0.persistsAt <= now : mayFallBack)
    }?.reason
    if let conflict: String = drift.conflict {
      plan.verdict = .blocked(conflict)
      return nil
    } else if harm != nil || !holdsCandidate && failures.contains(where: { $0.persistsAt <= now }) {
      plan.verdict = .rejected(ConfigRejection(harm ?? stuck.joined(separator: "; ")))
    } else if !stuck.isEmpty {
      plan.verdict = .stuck(stuck.joined(separator: "; "))
    } else if times.isEmpty {
      plan.verdict =
        sink.usageObstacle(for: plan.version.data, in: snapshot).map(Verdict.blocked) ?? .accepted
    }
    return harm
  }

  private mutating func fallBack(to good: Version, in snapshot: SinkSnapshot) -> Plan {
    revision = nil
    holdsCandidate = false
    begin(good)
    for index in workloads.indices { workloads[index].isRecovering = true }
    var plan: Plan = differences(from: good, in: snapshot)
    plan.purpose = .fallback
    return plan
  }
}
