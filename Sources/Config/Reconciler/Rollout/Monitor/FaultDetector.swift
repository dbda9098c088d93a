import RecordModel

/// A fault of a process that had the candidate.
struct CanaryFault {
  let kind: ProcessFault.Kind
  let process: Int64
  let name: String
  var program: ProgramTag?
  /// See `FaultRecord.Setback.isUnexplained`.
  var isUnexplained: Bool = false
  /// True if the process had reloaded the candidate at most one record TTL earlier.
  var followsReload: Bool = false
  /// Nil if no observation has shown the instance, as for a job.
  var instance: CanaryCensus.Instance?

  /// A number that all faults of the instance share.
  var instanceID: Int64 { instance?.id ?? .hash(of: [name]) }
}

/// Finds the faults that one prefix's canaries have had since the previous observation.
///
/// Markers report crashes and silence, since they outlast their process and are never overwritten. A clean exit leaves
/// none, so it shows as a process that is gone.
struct FaultDetector {
  private struct Report: Hashable {
    let process: Int64
    let kind: ProcessFault.Kind
  }

  /// The number of faults that the store showed at the last observation, by this or an earlier reconciler.
  private(set) var count: Int
  /// The reports of those faults; nil before the first observation.
  private var known: Set<Report>?
  private(set) var previous: [CanaryCensus.Instance] = []
  /// The times at which running processes have recently reloaded the candidate.
  private var reloads: [Int64: Int64] = [:]

  init(after count: Int) { self.count = count }

  /// - Parameter ttl: the canaries' record TTL in seconds.
  mutating func observe(_ group: CanaryCensus.Group, attempt: Int64, ttl: Int64, at now: Int64)
    -> [CanaryFault]
  {
    var reports: Set<Report> = []
    let reported: [CanaryFault] = reportedFaults(in: group, attempt: attempt).filter {
      reports.insert(Report(process: $0.process, kind: $0.kind)).inserted
    }
    let new: [CanaryFault] =
      known.map { known in
        reported.filter { !known.contains(Report(process: $0.process, kind: $0.kind)) }
      } ?? Array(reported.dropFirst(count))
    let explained = Set(reports.map(\.process))
    defer {
      known = reports
      count = reports.count
      previous = group.instances
    }
    let running = Set(group.instances.lazy.flatMap(\.processes).map(\.id))
    let faults: [CanaryFault] = attributed(new, in: group, ttl: ttl, at: now)
    noteReloads(in: group, ttl: ttl, at: now)
    return faults
      + previous.compactMap { cleanExit(of: $0, in: group, beside: running, except: explained) }
  }

  private mutating func noteReloads(in group: CanaryCensus.Group, ttl: Int64, at now: Int64) {
    reloads = reloads.filter { now - $0.value <= 2 * ttl }
    let waiting = Set(previous.lazy.flatMap(\.processes).filter { !$0.hasAccepted }.map(\.id))
    for process in group.instances.lazy.flatMap(\.processes)
    where process.hasAccepted && waiting.contains(process.id) {
      reloads[process.id] = now
    }
  }

  private func reportedFaults(in group: CanaryCensus.Group, attempt: Int64) -> [CanaryFault] {
    let logged: [ProcessFault] = group.log.filter { $0.attempt == attempt }
    let programs: [Int64: ProgramTag?] = Dictionary(logged.map { ($0.id, $0.program) }) { $1 }
    var faults: [CanaryFault] = group.losses.map {
      CanaryFault(
        kind: $0.kind, process: $0.id, name: $0.name, program: programs[$0.id] ?? $0.program,
        isUnexplained: $0.isUnexplained)
    }
    faults += logged.filter { $0.kind == .unhealthy || $0.kind == .rejection }.map {
      CanaryFault(kind: $0.kind, process: $0.id, name: $0.name, program: $0.program)
    }
    // A canary that can't start again on any keys was running well until the rollout restarted it.
    faults += group.log.filter {
      $0.failedAttempt == attempt && group.roster?.runs.hasWorked($0.program) == true
    }.map { CanaryFault(kind: .crash, process: $0.id, name: $0.name, program: $0.program) }
    // A running process that also rejects the live keys says nothing about the candidate.
    for process in group.instances.lazy.flatMap(\.processes)
    where process.report?.isRetry == true
      && (process.isHealthy && (process.report?.reason != nil || process.hasAccepted)
        || known?.contains(Report(process: process.id, kind: .rejection)) == true)
    {
      faults.append(CanaryFault(kind: .rejection, process: process.id, name: process.name))
    }
    return faults
  }

  /// A process may have started and ended between two observations, so that only its name tells its instance.
  private func attributed(
    _ faults: [CanaryFault], in group: CanaryCensus.Group, ttl: Int64, at now: Int64
  ) -> [CanaryFault] {
    guard !faults.isEmpty else { return [] }
    var byProcess: [Int64: (CanaryCensus.Instance, CanaryCensus.Process)] = [:]
    var byName: [InstanceName: CanaryCensus.Instance] = [:]
    for instance in group.instances + previous {
      byName[InstanceName(instance.name, program: instance.service.program)] = instance
      for process in instance.processes { byProcess[process.id] = (instance, process) }
    }
    return faults.map { fault in
      let names: [String] = [
        fault.name, ConsumerRecord(instance: fault.name, prefix: "").stableName,
      ]
      var result: CanaryFault = fault
      result.instance =
        byProcess[fault.process]?.0
        ?? names.lazy.compactMap { byName[InstanceName($0, program: fault.program)] }.first
      guard let instance: CanaryCensus.Instance = result.instance else { return fault }
      result.program = instance.service.program
      if fault.kind == .silence { result.isUnexplained = instance.main.isLibrary }
      if let process = byProcess[fault.process]?.1, process.startedOn != group.commit {
        // A library that has not answered has failed in its reload. Silence shows one TTL late.
        let reload: Int64? =
          reloads[process.id] ?? (process.isLibrary && !process.hasAccepted ? now : nil)
        result.followsReload =
          reload.map { now - $0 <= (fault.kind == .silence ? 2 : 1) * ttl } == true
      }
      return result
    }
  }

  private func cleanExit(
    of instance: CanaryCensus.Instance, in group: CanaryCensus.Group, beside running: Set<Int64>,
    except explained: Set<Int64>
  ) -> CanaryFault? {
    let gone: [CanaryCensus.Process] = instance.processes.filter {
      $0.hasAccepted && !running.contains($0.id)
    }
    let unhealthy: CanaryCensus.Process? = gone.first { group.unhealthyExits.contains($0.id) }
    guard !gone.contains(where: { explained.contains($0.id) }),
      let process: CanaryCensus.Process = unhealthy
        ?? instance.ended(beside: running).first(where: \.hasAccepted)
    else { return nil }
    return CanaryFault(
      kind: unhealthy == nil ? .stop : .unhealthy, process: process.id, name: process.name,
      program: instance.service.program, isUnexplained: unhealthy == nil && process.isLibrary,
      instance: instance)
  }
}

extension CanaryCensus.Instance {
  /// Returns the processes that are gone. A server replaces its workers as a matter of routine, so those count only
  /// once no process is left.
  func ended(beside running: Set<Int64>) -> [CanaryCensus.Process] {
    let gone: [CanaryCensus.Process] = processes.filter { !running.contains($0.id) }
    return gone.count == processes.count ? gone : gone.filter { !$0.isWorker }
  }
}
