import ConfigSyncClient

/// The decisions of one sink: which objects to write, which workloads to restart, and what to report.
///
/// Objects and pod templates carry a stamp that changes with the data. A restart is due exactly while
/// the stamps differ, so a crash neither loses nor repeats one.
struct SinkState: Sendable {
  private let sink: Sink
  /// The version that the objects must have.
  private var current: Version?
  /// The revisions whose live keys render to `current` and `lastGood`; nil if none is known.
  private var revisions: (current: Int64?, lastGood: Int64?)
  private var holdsCandidate: Bool = false
  /// True until all objects have had `current`. A difference is drift from then on.
  private var isWriting: Bool = true
  private var workloads: [WorkloadProgress]
  /// The last live version that must not be taken back.
  private var lastGood: Version?
  /// The data that was taken back. It isn't tried again until the goal changes, or an operator
  /// asks for it.
  private var failure: (data: [ObjectData], revision: Int64?, reason: String)?
  /// The revision up to which `lastGood` has all rollbacks and secret refreshes.
  private var amendedAt: Int64?
  private var drift: DriftState = .init()

  init(_ sink: Sink) {
    self.sink = sink
    workloads = sink.workloads.map { WorkloadProgress(of: $0, in: sink) }
  }

  /// Returns the fallback, if the goal is new and may amend it.
  func fallback(for goal: Goal, in snapshot: SinkSnapshot) -> Fallback? {
    guard !goal.isCandidate, goal.revision != amendedAt, !workloads.isEmpty else { return nil }
    let data: [ObjectData]? = try? goal.data.get()
    var state: SinkState = self
    if current == nil, let data { state.recover(from: snapshot, wanting: data) }
    guard let good: Version = state.lastGood, good.data != data else { return nil }
    return Fallback(data: good.data, revision: state.revisions.lastGood)
  }

  /// Returns the revisions whose data `plan` needs in the snapshot's `history`.
  func revisionsToRecall(for goal: Goal, in snapshot: SinkSnapshot) -> [Int64] {
    guard let current else {
      return [snapshot.memo.previousRevision, snapshot.memo.rejectedRevision].compactMap(\.self)
    }
    guard current == lastGood, case .success(let data) = goal.data, data != current.data,
      data != failure?.data
    else { return [] }
    return [goal.revision - 1]
  }

  /// Compares the cluster with the goal. Times are on any monotonic clock.
  mutating func plan(for goal: Goal, in snapshot: SinkSnapshot, at now: Duration) -> Plan {
    if let obstacle: String = sink.ownershipObstacle(in: snapshot) {
      return Plan(verdict: .blocked(obstacle))
    }
    if current == nil, case .success(let data) = goal.data {
      recover(from: snapshot, wanting: data)
    }
    if current == lastGood || current == nil && snapshot.memo.previousTemplates.isEmpty {
      for index in workloads.indices { workloads[index].noteBaseline(snapshot.workloads[index]) }
    }
    let before: Version? = current
    amendFallback(for: goal)
    // While the goal is out of reach, the current version is still watched and repaired.
    let refusal: Verdict? = pursue(goal, in: snapshot)
    guard var version: Version = current else { return Plan(verdict: refusal ?? .rollingOut) }
    let purpose: Plan.Purpose =
      version != before
      ? .update : noteDrift(from: version, in: snapshot, at: now) ? .repair : .resume
    if drift.needsRestart(in: snapshot, at: now) {
      version.stamp = goal.freshStamp
      if lastGood == current { lastGood = version }
      begin(version)
    }
    var plan: Plan = differences(from: version, in: snapshot)
    plan.purpose = purpose
    judge(&plan, in: snapshot, at: now)
    if case .rejected(let reason) = plan.verdict, let good: Version = lastGood {
      plan = fallBack(to: good, because: reason.problem, in: snapshot, freshStamp: goal.freshStamp)
    }
    if case .rejected(var rejection) = refusal, case .stuck(let reason) = plan.verdict {
      rejection.problem = reason + "; " + rejection.problem
      plan.verdict = .rejected(rejection)
    } else {
      plan.verdict = refusal ?? plan.verdict
    }
    plan.memo = memo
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

  private var memo: SinkMemo {
    guard current != lastGood || failure != nil else { return SinkMemo() }
    return SinkMemo(
      previousRevision: revisions.lastGood,
      previousStamp: revisions.lastGood == nil ? nil : lastGood?.stamp,
      previousTemplates: current == lastGood ? [] : workloads.compactMap(\.servingTemplate),
      rejectedRevision: failure?.revision)
  }

  private mutating func begin(_ version: Version) {
    current = version
    isWriting = true
    for index in workloads.indices { workloads[index].restart() }
  }

  /// Learns what an earlier process has written.
  private mutating func recover(from snapshot: SinkSnapshot, wanting data: [ObjectData]) {
    let memo: SinkMemo = snapshot.memo
    let objects: [LiveObject] = snapshot.objects.compactMap(\.self)
    if objects.count == sink.objects.count, Set(objects.map(\.stamp)).count == 1 {
      let found = Version(data: objects.map(\.data), stamp: objects[0].stamp)
      if found.data == data, found.stamp != nil {
        current = found
      } else if memo.previousTemplates.isEmpty {
        lastGood = found
      }
    }
    for case (let index, let workload?) in snapshot.workloads.enumerated() {
      if memo.previousTemplates.contains(workload.template) {
        workloads[index].servingTemplate = workload.template
      }
      if memo == SinkMemo(), let current, workload.stamp == current.stamp {
        workloads[index].resume(with: workload)
      }
    }
    // After a restore, the revision may have other keys. The goal must not inherit the old stamp.
    if let previous = memo.previousRevision.flatMap({ snapshot.history[$0] }), previous != data {
      // Objects with that stamp have the fallback with its amendments.
      if lastGood == nil || lastGood?.stamp != memo.previousStamp {
        lastGood = Version(data: previous, stamp: memo.previousStamp)
      }
      revisions.lastGood = memo.previousRevision
    }
    if lastGood == nil { lastGood = current }
    guard current == nil, lastGood != nil, let revision: Int64 = memo.rejectedRevision,
      let rejected: [ObjectData] = snapshot.history[revision]
    else { return }
    current = lastGood
    revisions.current = revisions.lastGood
    failure = (
      rejected, revision,
      "a workload did not become ready, so the previous data was restored" + retryHint
    )
  }

  private var retryHint: String {
    ". To try again, run: kubectl -n \(sink.namespace) annotate \(sink.objects[0].resource) "
      + SinkMemo.rejectedAnnotation + "-"
  }

  /// A rollback or a secret refresh reaches the workloads even while other values of the goal can't.
  private mutating func amendFallback(for goal: Goal) {
    if !goal.isCandidate { amendedAt = goal.revision }
    guard let fallback: Fallback = goal.fallback, fallback.data != lastGood?.data else { return }
    let version = Version(data: fallback.data, stamp: String(goal.freshStamp.reversed()))
    if let earlier = failure, fallback.previousGoals.contains(earlier.data),
      case .success(let data) = goal.data
    {
      failure = (data, goal.revision, earlier.reason)
    }
    if failure?.data == fallback.data { failure = nil }
    if current == lastGood {
      begin(version)
      revisions.current = fallback.revision
    }
    lastGood = version
    revisions.lastGood = fallback.revision
  }

  /// Makes the goal the current version, or returns why it can't be.
  private mutating func pursue(_ goal: Goal, in snapshot: SinkSnapshot) -> Verdict? {
    let data: [ObjectData]
    do { data = try goal.data.get() } catch { return .rejected(error) }
    let isRetry: Bool =
      failure?.revision != nil && !isWriting && snapshot.objects[0] != nil
      && snapshot.memo.rejectedRevision == nil
    if let failure, failure.data == data, !isRetry {
      return .rejected(ConfigRejection(failure.reason))
    }
    failure = nil
    if goal.isCandidate, let obstacle: String = sink.evidenceObstacle(in: snapshot) {
      return .blocked(obstacle)
    }
    if data != current?.data {
      // The revision at which the good data was first read may have been compacted long ago.
      if let lastGood, snapshot.history[goal.revision - 1] == lastGood.data {
        revisions.lastGood = goal.revision - 1
      }
      begin(Version(data: data, stamp: goal.freshStamp))
      drift = DriftState()
    }
    revisions.current = goal.isCandidate ? nil : goal.revision
    holdsCandidate = goal.isCandidate && data != lastGood?.data
    if data == lastGood?.data { keepCurrent() }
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
    guard !holdsCandidate else { return }
    revisions.lastGood =
      revisions.current ?? (lastGood?.data == current?.data ? revisions.lastGood : nil)
    lastGood = current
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
  private mutating func judge(_ plan: inout Plan, in snapshot: SinkSnapshot, at now: Duration) {
    // Another restart would only be reverted again.
    if drift.conflict != nil { plan.workloads.removeAll { workloads[$0].isStamped } }
    var times: [Duration] = [drift.doubtEnd].compactMap(\.self)
    var stuck: [String] = []
    var harm: [String] = []
    var users: [WorkloadProgress] = []
    for (index, workload) in snapshot.workloads.enumerated() {
      if workload == nil || plan.workloads.contains(index) { workloads[index].restart() }
      guard let workload, workload.stamp == plan.version.stamp else { continue }
      switch workloads[index].judge(workload, onTrial: holdsCandidate, at: now) {
      case .done: break
      case .updating(let time): times.append(time)
      case .harmed(let reason) where sink.isUsed(by: workload): harm.append(reason)
      case .harmed(let reason), .stuck(let reason): stuck.append(reason)
      }
      if workload.desired > workload.partition, sink.isUsed(by: workload) {
        users.append(workloads[index])
      }
    }
    if users.contains(where: { $0.settled?.available ?? 0 > 0 })
      || workloads.allSatisfy({ $0.servingTemplate == nil }) || lastGood == nil
    {
      keepCurrent()
    }
    if !plan.workloads.isEmpty { times.append(now + SinkLimits.pollInterval) }
    plan.wakeTime = times.min()
    let missing: String? = snapshot.workloads.firstIndex(of: nil).map {
      "\(sink.workloads[$0]) does not exist in the namespace \(sink.namespace)"
    }
    // A workload that has just completed its update may be about to settle.
    let mayFallBack: Bool =
      holdsCandidate || current != lastGood && users.allSatisfy { $0.completeSince == nil }
    if let conflict: String = drift.conflict {
      plan.verdict = .blocked(conflict)
    } else if let reason: String = harm.first, mayFallBack {
      plan.verdict = .rejected(ConfigRejection(reason))
    } else if !harm.isEmpty || !stuck.isEmpty {
      plan.verdict = .stuck((harm + stuck).joined(separator: "; "))
    } else if times.isEmpty {
      plan.verdict =
        (missing ?? sink.usageObstacle(for: plan.version.data, in: snapshot)).map(Verdict.blocked)
        ?? .accepted
    }
  }

  /// The earlier stamp returns a Deployment to its old ReplicaSet, whose pods keep running. If one of them runs with
  /// the failed data, all must restart.
  private mutating func fallBack(
    to good: Version, because reason: String, in snapshot: SinkSnapshot, freshStamp: String
  ) -> Plan {
    let report: String =
      reason + ", so the previous data was restored" + (revisions.current == nil ? "" : retryHint)
    failure = current.map { ($0.data, revisions.current, report) }
    revisions.current = revisions.lastGood
    let all = Workload(stamp: current?.stamp, pods: snapshot.workloads.flatMap { $0?.pods ?? [] })
    let isTainted: Bool =
      all.pods?.contains {
        $0.stamp == good.stamp && [.ready, .unready].contains($0.state) && all.mayHaveNewData($0)
      } == true
    let version = Version(data: good.data, stamp: isTainted ? freshStamp : good.stamp)
    lastGood = version
    holdsCandidate = false
    begin(version)
    for index in workloads.indices { workloads[index].isRecovering = true }
    var plan: Plan = differences(from: version, in: snapshot)
    plan.purpose = .fallback
    plan.verdict = .rejected(ConfigRejection(report))
    return plan
  }
}
