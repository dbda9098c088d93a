import RecordModel

/// Turns the ends of a server's processes into exits of the server.
///
/// A server's own end counts once, however many workers it had. An unhealthy exit of a worker counts too, but only
/// once that worker has been replaced: in an orderly shutdown, all workers may report one.
struct WatchedServer: Sendable {
  struct Exit: Sendable {
    let name: String
    let isCanary: Bool
    /// False if a deployment or a reload may explain it, because the process has run since before the rollout.
    let isNew: Bool
    var program: ProgramTag?
    var isLibrary: Bool = false
    /// True for the timeout, the memory limit or the unfinished task of a worker.
    var isUnhealthy: Bool = false
    /// The followers whose sign-offs may still turn out to be planned; nil if the exit is certain.
    var unexplained: Set<Int64>?
  }

  /// The departed workers of a server whose sign-off is awaited. Older ones are forgotten.
  private static let departureLimit: Int = 200

  private let isNew: Bool
  private var sample: CanaryCensus.Instance
  private(set) var isCanary: Bool = false
  private var own: Set<Int64> = []
  private var workers: Set<Int64> = []
  /// The workers from before the rollout, each of which a reload may replace once.
  private var veterans: Set<Int64>?
  /// The number of those that were recycled. A reload may replace their successors instead.
  private var recycledVeterans: Int = 0
  /// The number of workers at which none is waiting for its replacement.
  private var fullSize: Int = 0
  private var departed: [Int64] = []
  /// The workers that have reported an unhealthy exit, and have not been replaced.
  private var unhealthy: [Int64] = []
  /// True if the server's exit has been counted, although some of its workers still run.
  private var hasEnded: Bool = false
  /// True if a worker has reported an unhealthy exit in the last observation.
  private(set) var isShaken: Bool = false

  var size: Int { own.count + workers.count }

  init(_ first: CanaryCensus.Instance, isNew: Bool) {
    sample = first
    self.isNew = isNew
    veterans = isNew ? [] : nil
  }

  /// Notes the server's running processes, and returns its new exits.
  mutating func observe(_ processes: [CanaryCensus.Instance], in group: CanaryCensus.Group)
    -> [Exit]
  {
    if let first: CanaryCensus.Instance = processes.first {
      sample = first
      isCanary = processes.contains(where: \.isSelected)
    }
    let formerOwn: Set<Int64> = exchange(
      &own, with: Set(processes.filter { !$0.isWorker }.map(\.reporter)))
    let gone: Set<Int64> = exchange(
      &workers, with: Set(processes.filter(\.isWorker).map(\.reporter))
    ).subtracting(workers)
    veterans = veterans ?? workers
    var exits: [Exit] = replacedWorkers(after: gone, in: group)
    if !own.isEmpty { hasEnded = false }
    let hasLostOwn: Bool = own.isEmpty && !formerOwn.isEmpty
    guard !hasEnded, hasLostOwn || processes.isEmpty else { return exits }
    hasEnded = true
    var last: Exit = exit(isNew: isNew)
    if unhealthy.isEmpty { last.unexplained = hasLostOwn ? formerOwn : gone }
    exits.append(last)
    return exits
  }

  private mutating func replacedWorkers(after gone: Set<Int64>, in group: CanaryCensus.Group)
    -> [Exit]
  {
    let all: [Int64] = departed + gone.sorted()
    let reported: [Int64] = all.filter(group.unhealthyExits.contains)
    departed = all.filter { !group.plannedExits.contains($0) && !group.unhealthyExits.contains($0) }
      .suffix(Self.departureLimit)
    isShaken = !reported.isEmpty
    let planned: [Int64] = all.filter(group.plannedExits.contains)
    fullSize = max(workers.count, fullSize - planned.count)
    recycledVeterans += veterans?.intersection(planned).count ?? 0
    unhealthy += reported
    let replaced: [Int64] = unhealthy.dropLast(fullSize - workers.count)
    unhealthy.removeFirst(replaced.count)
    return replaced.map { worker in
      var result: Exit = exit(isNew: !excuse(worker))
      result.isUnhealthy = true
      return result
    }
  }

  /// Returns true if a reload may explain a worker's replacement.
  private mutating func excuse(_ worker: Int64) -> Bool {
    if veterans?.contains(worker) == true { return true }
    guard recycledVeterans > 0 else { return false }
    recycledVeterans -= 1
    return true
  }

  private func exit(isNew: Bool) -> Exit {
    Exit(
      name: sample.name, isCanary: isCanary, isNew: isNew, program: sample.service.program,
      isLibrary: sample.record.isLibrary)
  }
}
