/// Follows one workload through an update, and decides whether its trouble is evidence against the data.
struct WorkloadProgress: Sendable {
  enum Standing: Equatable, Sendable {
    case done
    /// The standing can change at this time without a change in the cluster.
    case updating(until: Duration)
    case stuck(String)
    case failing(Failure)
  }

  /// Pods with the current data crash, or don't become ready.
  struct Failure: Equatable, Sendable {
    let reason: String
    /// True if the workload was serving, and nothing but the data has changed.
    var isEvidence: Bool = true
    /// The time from which it is more than a slow start.
    let persistsAt: Duration
  }

  /// The template that served with the last good data; nil if the workload was not serving.
  var servingTemplate: String?
  /// True once the template has had the current stamp. Another stamp is drift from then on.
  var isStamped: Bool = false
  /// True from a fallback until the workload serves again. That outage doesn't make it a broken one.
  var isRecovering: Bool = false
  /// The time since which the update has been complete.
  private(set) var completeSince: Duration?
  /// The workload as it was when the update had stayed complete for `SinkLimits.settleTime`.
  private(set) var settled: Workload?

  private let resource: Resource
  private let namespace: String
  private let readyTimeout: Duration
  /// The slots whose pods failed with the last good data, too.
  private var brokenSlots: Set<String> = []
  private var progress: (readyPods: Int, time: Duration)?
  private var failingSince: [String: Duration] = [:]
  /// The failing pods that have been seen crashing. Between two crashes, a pod only looks unready.
  private var crashed: Set<String> = []
  /// The end of the time in which a canary's pods may restart, and whether one has done so after it was ready.
  private var startup: (end: Duration, hasRestarted: Bool)?

  init(of resource: Resource, in sink: Sink) {
    self.resource = resource
    namespace = sink.namespace
    readyTimeout = sink.readyTimeout
  }

  /// Starts a new update.
  mutating func restart() {
    isStamped = false
    completeSince = nil
    settled = nil
    progress = nil
    failingSince = [:]
    startup = nil
  }

  /// Takes over an update that an earlier process has completed.
  mutating func resume(with workload: Workload) {
    let hasFailingPod: Bool = workload.pods?.contains(where: \.isFailing) ?? !workload.isComplete
    if workload.isObserved, workload.updated >= workload.total, workload.available > 0,
      !hasFailingPod
    {
      settled = workload
    }
  }

  /// Notes how the workload does with the last good data.
  mutating func noteBaseline(_ workload: Workload?) {
    guard let workload else {
      servingTemplate = nil
      return
    }
    guard workload.isObserved, !isRecovering || workload.updatedAndAvailable > 0 else { return }
    isRecovering = false
    let pods: [Pod] = workload.pods ?? []
    brokenSlots = Set(pods.filter(\.isFailing).map(\.slot))
    if workload.updatedAndAvailable > 0 {
      servingTemplate = workload.template
    } else if workload.available == 0
      || workload.template == servingTemplate
        && pods.contains(where: { $0.state == .crashing && $0.stamp == workload.stamp })
    {
      servingTemplate = nil
    }
  }

  /// Returns the standing of a workload that has the current stamp.
  mutating func judge(_ workload: Workload, onTrial: Bool, at now: Duration) -> Standing {
    isStamped = true
    note(workload, at: now)
    let startupEnd: Duration = startup?.end ?? now + startupTime
    startup = startup ?? (startupEnd, false)
    if onTrial, let reason: String = relapse(of: workload) {
      guard now < startupEnd else { return .failing(Failure(reason: reason, persistsAt: now)) }
      startup?.hasRestarted = true
      settled = nil
    }
    if let completeSince, workload.desired > 0, now < completeSince + SinkLimits.settleTime,
      settled == nil || onTrial
    {
      return .updating(until: completeSince + SinkLimits.settleTime)
    }
    if workload.isComplete {
      settled = workload
      if onTrial { servingTemplate = workload.template }
    }
    if onTrial, startup?.hasRestarted == true, now < startupEnd {
      return .updating(until: startupEnd)
    }
    // A Deployment's condition may be left from an earlier update, so the time must have passed, too.
    let limit: Duration = min(readyTimeout, workload.exceededDeadline ?? readyTimeout)
    let deadline: Duration = (progress?.time ?? now) + limit
    // Later failures of live data have other causes, but a candidate is on trial until it is live.
    if workload.isComplete || settled != nil && !onTrial {
      if workload.available == 0,
        let since: Duration = crashed.compactMap({ failingSince[$0] }).min()
      {
        guard settled?.desired == 0 else {
          return .stuck("\(resource) had become ready, but its pods crash now")
        }
        return .failing(
          Failure(
            reason: "the first pods of \(resource) with this data crash", isEvidence: false,
            persistsAt: since + startupTime))
      }
      guard let reason: String = leftover(of: workload) else { return .done }
      return now < deadline && workload.partition == 0 ? .updating(until: deadline) : .stuck(reason)
    }
    return standing(ofIncomplete: workload, onTrial: onTrial, limit: limit, at: now)
  }

  private var startupTime: Duration { min(SinkLimits.startupTime, readyTimeout) }

  /// - Parameter limit: the time for which the update may make no progress.
  private func standing(
    ofIncomplete workload: Workload, onTrial: Bool, limit: Duration, at now: Duration
  ) -> Standing {
    let deadline: Duration = (progress?.time ?? now) + limit
    let overdue: String = "\(resource) did not become ready within \(limit.components.seconds)s"
    guard let pods: [Pod] = workload.pods else {
      if let hold: String = workload.hold { return .stuck("\(resource) \(hold)") }
      guard now >= deadline else { return .updating(until: deadline) }
      return onTrial
        ? .failing(Failure(reason: overdue, persistsAt: now))
        : .stuck(overdue + ", and the sink's Role doesn't let it list pods to find out why")
    }
    let failed: [Pod] = pods.filter { pod in
      failingSince[pod.name].map { crashed.contains(pod.name) || now >= max(deadline, $0 + limit) }
        ?? false
    }
    if !failed.isEmpty {
      let firstCrash: Duration? = crashed.compactMap { failingSince[$0] }.min()
      return .failing(
        Failure(
          reason: firstCrash == nil
            ? overdue : "\(resource) did not become ready, because its new pods crash",
          isEvidence: isEvidence(failed, in: workload, onTrial: onTrial),
          persistsAt: firstCrash.map { $0 + startupTime } ?? now))
    }
    if let reason: String = blocker(of: workload) { return .stuck(reason) }
    let next: Duration? = now < deadline ? deadline : failingSince.values.min().map { $0 + limit }
    let waiting: String =
      pods.first { $0.state == .pending }.map {
        ": pod \($0.name) is waiting for a node, an image or a volume"
      } ?? ""
    return next.map { .updating(until: $0) } ?? .stuck(overdue + waiting)
  }

  private mutating func note(_ workload: Workload, at now: Duration) {
    let new: [Pod]? = workload.pods?.filter { $0.stamp == workload.stamp }
    let ready: Int =
      new?.count { $0.state == .ready } ?? (workload.isObserved ? workload.updatedAndAvailable : 0)
    if ready > progress?.readyPods ?? .min || completeSince != nil && !workload.isComplete {
      progress = (ready, now)
    }
    completeSince = workload.isComplete ? completeSince ?? now : nil
    // Without a readiness probe, a pod is briefly ready between its crashes.
    let failing: [Pod] = (new ?? []).filter {
      $0.isFailing
        || crashed.contains($0.name)
          && completeSince.map { now < $0 + SinkLimits.settleTime } == true
    }
    failingSince = Dictionary(
      failing.map { ($0.name, failingSince[$0.name] ?? now) }, uniquingKeysWith: min)
    crashed = Set(failing.filter { $0.state == .crashing || crashed.contains($0.name) }.map(\.name))
  }

  private func isEvidence(_ failed: [Pod], in workload: Workload, onTrial: Bool) -> Bool {
    guard workload.isObserved, workload.template == servingTemplate else { return false }
    let pods: [Pod] = (workload.pods ?? []).filter { $0.state != .terminating }
    let new: [Pod] = pods.filter { $0.stamp == workload.stamp }
    let old: [Pod] = pods.filter { $0.stamp != workload.stamp && !workload.mayHaveNewData($0) }
    // If pods with the previous data fail as well, the cause is elsewhere, such as in a database.
    if old.contains(where: { $0.state == .unready }), !old.contains(where: { $0.state == .ready }) {
      return false
    }
    // Pods beyond `updated` have another template, such as an image that was rolled back since.
    let count: Int =
      failed.count { !brokenSlots.contains($0.slot) } - max(0, new.count - workload.updated)
    return count > 0 && (onTrial || count >= new.count { $0.state == .ready && $0.restarts == 0 })
  }

  /// Describes a crash after the update had settled. An evicted pod is replaced, and not restarted.
  private func relapse(of workload: Workload) -> String? {
    guard let settled, settled.template == workload.template else { return nil }
    guard let pods: [Pod] = workload.pods else {
      return settled.generation == workload.generation && !workload.isComplete
        ? "a pod of \(resource) has become unavailable" : nil
    }
    let hasCrashed: Bool = pods.contains { pod in
      pod.state != .terminating
        && settled.pods?.contains { $0.name == pod.name && $0.restarts < pod.restarts } == true
    }
    return hasCrashed ? "a pod of \(resource) has crashed" : nil
  }

  /// Describes the pods that still have earlier data after an update.
  private func leftover(of workload: Workload) -> String? {
    let old: Pod? = workload.pods?.first { $0.stamp != workload.stamp }
    if workload.partition > 0,
      old != nil || workload.pods == nil && workload.updated < workload.total
    {
      return
        "\(resource) is updated down to its partition, and the pods below it keep the previous data"
    }
    return old.map { "pod \($0.name) of \(resource) still has the previous data" }
  }

  /// Returns the reason why the controller won't continue without an operator.
  private func blocker(of workload: Workload) -> String? {
    if let hold: String = workload.hold { return "\(resource) \(hold)" }
    guard resource.kind == .statefulSet, workload.isObserved,
      let pod: Pod = workload.pods?.first(where: { $0.stamp != workload.stamp && $0.isFailing })
    else { return nil }
    return
      "\(resource) doesn't replace an unready pod: run 'kubectl -n \(namespace) delete pod \(pod.name)'"
  }
}

extension Workload {
  /// Returns true if a pod of an earlier template has started since the update began. All pods share the objects.
  func mayHaveNewData(_ pod: Pod) -> Bool {
    let start: String? = pods?.filter { $0.stamp == stamp }.map(\.createdAt).min()
    return pod.startedAt.map { $0 >= start ?? "" } ?? false
  }
}
