package import RecordModel

/// The instances that poll a relay over HTTP, and their entries in its `ReportTable`. Times are on any monotonic clock.
///
/// A library sends the ID of its process. For other clients, a candidate's ETag carries one. Either way, a canary
/// keeps its identity at any relay, and loses it when it restarts.
package struct PollTable: Sendable {
  private struct Tracked: Sendable {
    var instance: PollingInstance
    let reporter: ReportTable.Reporter
    var heardAt: Duration = .zero
    /// The request that speaks for the instance. An earlier one may still be open after a broken connection.
    var request: UInt64 = 0
    /// The arrival of the first request and of that one, and the rollout attempt that it found.
    let startedAt: Duration
    var arrival: (time: Duration, attempt: Int64?) = (.zero, nil)
    var hasLeft: Bool = false
    var traits = InstanceTraits()
    var markers: (sent: [TrialMarker], version: UInt64)?
  }

  /// The key that the processes of one instance share.
  private struct Family: Hashable, Sendable {
    let user: String
    let subject: ExactText
    let draw: Draw
    let program: String?

    init(_ name: Name, _ tracked: Tracked) {
      user = name.user
      subject = name.subject
      draw = tracked.instance.canary.profile.draw
      program = tracked.traits.program
    }
  }

  /// The longest time for which the record of a canary outlasts its last request, if that was a rejection.
  private static let lastWords: Duration = .seconds(15)

  /// The longest time by which a poll is expected to arrive after a sign-off that was sent later.
  private static let reordering: Duration = .seconds(2)

  private let lifetime: Duration
  private let capacity: Int
  private var instances: [Name: Tracked] = [:]
  /// The workers that their parent has signed off, each with the time of its last request.
  private var coveredByParent: [Name: Duration] = [:]
  /// The ID of the latest worker with each name, by which its parent signs it off.
  private var workers: [Name: Int64] = [:]
  /// The processes of each instance. Some may have left.
  private var families: [Family: Set<Name>] = [:]
  private var sequence: UInt64 = 0
  package private(set) var isClosed: Bool = false

  /// - Parameter capacity: the number of reporters beyond which new instances are refused.
  package init(lifetime: Duration, capacity: Int) {
    self.lifetime = lifetime
    self.capacity = capacity
  }

  /// Updates the record of a request's instance, and returns the version that it must have. Call it again
  /// whenever a waiting request wakes.
  ///
  /// - Parameter confirmed: the version of the reports up to which the store has all markers.
  package mutating func choose<Content: PollContent>(
    from content: Content, for request: Request, reports: inout ReportTable, confirmed: UInt64,
    at now: Duration
  ) throws(Refusal) -> (version: Result<Content.Version, Content.Problem>, terms: Terms) {
    guard !isClosed else { throw .closed }
    guard instances[request.name]?.request ?? 0 <= request.number else { throw .superseded }
    if isOvertaken(request, at: now) { throw .superseded }
    var tracked: Tracked = continued(by: request, reports: &reports, at: now)
    guard reports.count < capacity || reports.contains(tracked.reporter) else { throw .full }
    if let markers = tracked.markers, markers.version <= confirmed {
      tracked.instance.confirmMarkers()
    }
    tracked.instance.adopt(request.traits, id: tracked.reporter.id)
    tracked.traits = request.traits
    families[Family(request.name, tracked), default: []].insert(request.name)
    if request.traits.process?.isWorker == true {
      workers[request.name.withoutProcess] = request.name.process
    }
    let isNew: Bool = exchange(&tracked.request, with: request.number) != request.number
    let attempt: Int64? = content.staged?.selection?.attempt
    if isNew { tracked.arrival = (now, attempt) }
    let version = tracked.instance.choose(from: content, for: request, isNew: isNew, at: now)
    let report: ConsumerReport = tracked.instance.report
    file(report, from: tracked.reporter, in: &reports, lasting: lifetime, at: now)
    if case .success(let sent) = version, sent.id != request.verdict.seen {
      reports.noteDelivery(to: tracked.reporter)
    }
    if report.markers != tracked.markers?.sent {
      tracked.markers = report.markers.isEmpty ? nil : (report.markers, reports.version)
    }
    tracked.heardAt = now
    instances[request.name] = tracked
    return (version, terms(for: tracked, request, during: attempt))
  }

  /// Takes the last request of an instance, with its verdict on the last response.
  package mutating func leave(
    after request: Request, from content: (some PollContent)?, as farewell: ReportTable.Farewell,
    reports: inout ReportTable, at now: Duration
  ) {
    if let own: Request = requestOfWorker(signedOffBy: request) {
      return end(after: own, as: farewell, reports: &reports, at: now)
    }
    if let content, request.verdict.seen != nil, instances[request.name]?.hasLeft != true {
      // A refusal leaves the last record as it is.
      _ = try? choose(from: content, for: request, reports: &reports, confirmed: 0, at: now)
    }
    if request.traits.outcome != nil, request.traits.parent == request.name.instance {
      signOffChildren(of: request, reports: &reports)
    }
    end(after: request, as: farewell, reports: &reports, at: now)
  }

  private mutating func end(
    after request: Request, as farewell: ReportTable.Farewell, reports: inout ReportTable,
    at now: Duration
  ) {
    guard var tracked: Tracked = instances[request.name], !tracked.hasLeft else { return }
    tracked.instance.adopt(request.traits, id: tracked.reporter.id)
    let fault: ProcessFault.Kind? = fault(of: tracked, leavingBy: request, as: farewell)
    if tracked.instance.canary.report?.verdict == .rejected {
      file(
        tracked.instance.report, from: tracked.reporter, in: &reports,
        lasting: min(lifetime, Self.lastWords), at: now)
    } else if tracked.instance.canary.given != nil {
      let hasRejected: Bool =
        request.verdict.using != request.verdict.seen
        && request.verdict.seen == tracked.instance.sentCandidate
      file(
        tracked.instance.report, from: tracked.reporter, in: &reports, lasting: lifetime, at: now)
      reports.remove(
        tracked.reporter, after: hasRejected ? .crash : farewell, as: hasRejected ? nil : fault)
    } else {
      leaveLiveKeys(tracked, after: request, as: fault, reports: &reports, at: now)
    }
    // The entry stays, so that a request that is still open can't bring the instance back.
    instances[request.name]?.request = request.number
    instances[request.name]?.hasLeft = true
  }

  /// Forgets the instances that have fallen silent.
  package mutating func forgetSilentInstances(at now: Duration) {
    instances = instances.filter { now - $0.value.heardAt < lifetime }
    families = families.mapValues { $0.filter { instances[$0]?.hasLeft == false } }
      .filter { !$0.value.isEmpty }
    workers = workers.filter { instances[$0.key.with(process: $0.value)] != nil }
    coveredByParent = coveredByParent.filter { now - $0.value < lifetime }
  }

  package mutating func noteRestore() {
    for index in instances.indices { instances.values[index].instance.noteRestore() }
  }

  /// Prepares the last summary. Canaries stay in it, since they may continue elsewhere. One that is still
  /// connected loses its marker: it may be about to exit too, and could not say so any more.
  package mutating func close(
    openRequests: Set<UInt64>, as farewell: ReportTable.Farewell = .handover,
    reports: inout ReportTable, at now: Duration
  ) {
    isClosed = true
    for tracked in instances.values where !tracked.hasLeft {
      if tracked.instance.canary.given == nil {
        reports.remove(tracked.reporter, after: farewell)
      } else if openRequests.contains(tracked.request) {
        file(
          ConsumerReport(records: tracked.instance.report.records), from: tracked.reporter,
          in: &reports, lasting: lifetime, at: now)
      }
    }
  }

  /// Files an exit against the live keys, even if the instance was about to get a candidate.
  private mutating func leaveLiveKeys(
    _ tracked: Tracked, after request: Request, as fault: ProcessFault.Kind?,
    reports: inout ReportTable, at now: Duration
  ) {
    var records: [ConsumerRecord] = tracked.instance.report.records
    if records[0].candidate?.hasFailed != true { records[0].candidate = nil }
    let traits: InstanceTraits = request.traits
    file(
      ConsumerReport(records: records), from: tracked.reporter, in: &reports, lasting: lifetime,
      at: now)
    let farewell: ReportTable.Farewell =
      switch traits.outcome {
      case .error where tracked.instance.hasKnownKeys: .crash
      case .clean where traits.isJob: .completion
      default: .exit
      }
    reports.remove(tracked.reporter, after: farewell, as: fault)
  }

  /// Returns the fault that a sign-off is, where the record doesn't show it.
  private func fault(
    of tracked: Tracked, leavingBy request: Request, as farewell: ReportTable.Farewell
  ) -> ProcessFault.Kind? {
    if farewell == .crash { return .crash }
    if request.traits.isUnhealthy { return .unhealthy }
    // If only its workers follow the keys, a server stops with the last of them.
    let hasOthers: Bool = families[Family(request.name, tracked), default: []].contains {
      $0 != request.name && instances[$0]?.hasLeft == false
    }
    return tracked.instance.isWorker && !hasOthers && !request.traits.isJob ? .stop : nil
  }

  /// Removes the workers of a parent that signs off, since some servers end them without their exit handlers. One that
  /// survives registers again with its next poll. A rejection of a candidate stays, as does any reported crash.
  private mutating func signOffChildren(of request: Request, reports: inout ReportTable) {
    let parent: Name = request.name
    let children: [Name: Tracked] = instances.filter { name, tracked in
      tracked.traits.mayBeChild(of: request.traits) && name.instance != parent.instance
        && name.user == parent.user
        && name.subject == parent.subject && !tracked.hasLeft
        && tracked.instance.canary.report?.verdict != .rejected
    }
    for (name, child) in children {
      reports.remove(child.reporter, after: .exit)
      instances[name] = nil
      coveredByParent[name] = child.heardAt
    }
  }

  /// A sign-off can overtake its instance's last poll, which has another connection. A restart has no ETag.
  private func isOvertaken(_ request: Request, at now: Duration) -> Bool {
    // A parent signs off a worker without its ID.
    let isWorker: Bool = request.traits.process?.isWorker == true
    guard request.verdict.seen != nil,
      let known: Tracked = instances[request.name]
        ?? (isWorker ? instances[request.name.withoutProcess] : nil)
    else { return false }
    return known.hasLeft && now - known.heardAt < Self.reordering
  }

  /// Returns a parent's sign-off as if its worker had sent it; nil if it is for no worker with an ID.
  private func requestOfWorker(signedOffBy request: Request) -> Request? {
    guard request.name.process == nil, request.traits.parent != nil,
      let id: Int64 = workers[request.name],
      let worker: Tracked = instances[request.name.with(process: id)]
    else { return nil }
    var own: Request = request
    own.traits.process = worker.traits.process
    own.verdict = PollingInstance.Verdict()
    return own
  }

  /// Returns the instance that a request continues, or a new one.
  private mutating func continued(by request: Request, reports: inout ReportTable, at now: Duration)
    -> Tracked
  {
    let hasID: Bool = request.name.process != nil
    let process: Int64 = hasID ? request.unusedProcess : request.process ?? request.unusedProcess
    if coveredByParent.removeValue(forKey: request.name) != nil
      || hasID && instances[request.name]?.hasLeft == true
    {
      reports.readmit(ReportTable.Reporter(user: request.name.user, id: process))
    }
    if let known: Tracked = instances.removeValue(forKey: request.name), !known.hasLeft {
      let hasRestarted: Bool =
        !hasID && known.request != request.number && request.verdict.seen == nil
      let hasMoved: Bool = request.process != nil && process != known.reporter.id
      if !hasRestarted, !hasMoved, now - known.heardAt <= lifetime,
        known.instance.canary.profile == request.profile
      {
        return known
      }
      // The previous process has not signed off. A client that has no version yet looks like a restart with each request.
      let isLost: Bool =
        !hasMoved
        && (known.instance.canary.given != nil || hasRestarted && known.instance.hasAcceptedKeys)
      if process != known.reporter.id {
        reports.remove(known.reporter, after: isLost ? .silence : .handover)
      }
    }
    return Tracked(
      instance: PollingInstance(
        name: request.name.instance, prefix: request.name.subject.description,
        profile: request.profile),
      reporter: ReportTable.Reporter(user: request.name.user, id: process), startedAt: now)
  }

  private func terms(for tracked: Tracked, _ request: Request, during attempt: Int64?) -> Terms {
    let canary: CanaryState = tracked.instance.canary
    var terms = Terms()
    if let given: CanaryState.Trial = canary.given, !canary.overlay.isEmpty {
      terms.candidate = (given.selection.commit, tracked.reporter.id)
      terms.longestWait = tracked.instance.owesRollCall ? .zero : lifetime / 3
    } else {
      terms.awaitedReports = canary.given == nil ? tracked.markers?.version : nil
      terms.leavesCandidate =
        canary.given != nil && request.process != nil
        && request.verdict.seen == tracked.instance.sentCandidate
    }
    // A waiting request names only the prefixes that its process followed when it was sent.
    if request.name.process != nil, attempt != nil, terms.longestWait == nil {
      if tracked.arrival.attempt != attempt {
        terms.longestWait = .zero
      } else if tracked.arrival.time - tracked.startedAt < lifetime {
        terms.longestWait = lifetime / 3
      }
    }
    if let retry: Duration = canary.retryTime.map({ max(.zero, $0 - tracked.arrival.time) }) {
      terms.longestWait = min(retry, terms.longestWait ?? retry)
    }
    return terms
  }

  private mutating func file(
    _ report: ConsumerReport, from reporter: ReportTable.Reporter, in reports: inout ReportTable,
    lasting lifetime: Duration, at now: Duration
  ) {
    sequence += 1
    reports.take(report, number: sequence, from: reporter, lifetime: lifetime, at: now)
  }
}
