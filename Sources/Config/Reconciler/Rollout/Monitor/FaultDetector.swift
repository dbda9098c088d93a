import RecordModel

/// A fault of a process that had the candidate.
struct CanaryFault {
  let kind: ProcessFault.Kind
  let process: Int64
  let name: String
  var program: ProgramTag?
  /// See `FaultRecord.Setback.isUnexplained`.
  var isUnexplained: Bool = false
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
  /// Those faults; nil before the first observation.
  private var known: Set<Report>?
  private(set) var previous: [CanaryCensus.Instance] = []
  /// The instances that have ended on the live keys since the observation before, each with the process that shows that.
  private(set) var liveExits: [(instance: CanaryCensus.Instance, process: Int64)] = []

  init(after count: Int) { self.count = count }

  mutating func observe(_ group: CanaryCensus.Group, attempt: Int64) -> [CanaryFault] {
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
    liveExits = previous.filter { !$0.isOffered }.compactMap { instance in
      instance.ended(beside: running).first.map { (instance, $0.id) }
    }
    let all: [CanaryCensus.Instance] = new.isEmpty ? [] : previous + group.instances
    return new.map { attributed($0, among: all) }
      + previous.compactMap { cleanExit(of: $0, in: group, beside: running, except: explained) }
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
    // A process that also rejects the live keys says nothing about the candidate.
    for process in group.instances.lazy.flatMap(\.processes)
    where process.report?.isRetry == true
      && (process.isHealthy
        || known?.contains(Report(process: process.id, kind: .rejection)) == true)
    {
      faults.append(CanaryFault(kind: .rejection, process: process.id, name: process.name))
    }
    return faults
  }

  /// A process may have started and ended between two observations, so that only its name tells its instance.
  private func attributed(_ fault: CanaryFault, among instances: [CanaryCensus.Instance])
    -> CanaryFault
  {
    let name: String = ConsumerRecord(instance: fault.name, prefix: "").stableName
    guard
      let instance: CanaryCensus.Instance = instances.first(where: {
        $0.processes.contains { $0.id == fault.process }
      })
        ?? instances.first(where: {
          [name, fault.name].contains($0.name) && $0.service.program == fault.program
        })
    else { return fault }
    var result: CanaryFault = fault
    result.instance = instance
    result.program = instance.service.program
    if fault.kind == .silence { result.isUnexplained = instance.main.isLibrary }
    return result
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
  fileprivate func ended(beside running: Set<Int64>) -> [CanaryCensus.Process] {
    let gone: [CanaryCensus.Process] = processes.filter { !running.contains($0.id) }
    return gone.count == processes.count ? gone : gone.filter { !$0.isWorker }
  }
}
