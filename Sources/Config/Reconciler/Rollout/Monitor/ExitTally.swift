import RecordModel

/// Compares the clean exits of canaries with those of other instances.
///
/// A clean exit is how a deployment and an autoscaler stop an instance, but also how a liveness probe
/// ends one that hangs. Only a clear excess among the canaries fails a rollout. Programs that also finish on the live keys don't count,
/// and neither do workers that report a planned exit.
struct ExitTally: Sendable {
  private struct Process: Sendable {
    var name: String
    var isCanary: Bool
    /// True if the process started during the rollout.
    var isNew: Bool
    var program: ProgramTag?
    var isLibrary: Bool = false
    /// Nil for an exit that an earlier monitor has counted.
    var lease: Int64?
  }

  private struct Tally: Sendable {
    var running: [Int64: Process] = [:]
    var exits: [(process: Process, time: Duration)] = []
    /// The number of processes that have started during the rollout.
    var starts: Int = 0
    /// The times at which canaries from before the rollout made a planned exit. A deployment replaces their successors
    /// instead.
    var recycled: [Duration] = []
    /// The greatest number of canaries so far, and their greatest share of the instances.
    var canaries: Int = 0
    var share: Double = 0

    func exited(canaries: Bool) -> [Process] {
      exits.map(\.process).filter { $0.isCanary == canaries }
    }

    /// The exits of canaries that a deployment explains. It replaces each old process once, and may well begin with them.
    var excused: Int {
      let gone: [Process] = exited(canaries: true)
      let old: Int = gone.count { !$0.isNew }
      return min(starts, gone.count, old + recycled.count)
    }

    /// Forgets planned exits. A relay without a running instance reports them only with the next one.
    mutating func forget(_ planned: Set<Int64>) {
      func isPlanned(_ process: Process) -> Bool {
        process.lease.map { planned.contains($0) } ?? false
      }
      recycled += exits.filter { isPlanned($0.process) && $0.process.isCanary && !$0.process.isNew }
        .map(\.time)
      exits.removeAll { isPlanned($0.process) }
    }
  }

  /// The fewest exits that fail a rollout.
  private static let minimumExits: Int = 3
  /// The probability below which an excess is not taken for chance. It is tested after every exit.
  private static let significance: Double = 1e-4
  /// The exits of a prefix that are remembered, for three bakes but at least this long.
  private static let exitLimit: Int = 200
  private static let shortestWindow: Duration = .seconds(600)

  private var tallies: [String: Tally] = [:]
  private var saved: [String: Tally] = [:]

  init() {}

  /// Continues with the counts that any reconciler has saved.
  init(of record: RolloutRecord, at now: Duration) {
    for prefix in record.prefixes {
      let canaries: Int = min(Self.exitLimit, max(0, prefix.exits ?? 0))
      var tally = Tally(starts: prefix.excusedExits ?? 0)
      tally.exits = (0..<canaries + min(Self.exitLimit, max(0, prefix.otherExits ?? 0))).map {
        (Process(name: "", isCanary: $0 < canaries, isNew: $0 >= tally.starts), now)
      }
      saved[prefix.prefix] = tally
    }
  }

  /// Notes an observation, and returns a fault for each prefix whose canaries exit too often.
  mutating func observe(_ census: CanaryCensus, at now: Duration) -> [RolloutFault] {
    let window: Duration = max(Self.shortestWindow, .seconds(3 * census.rollout.bakeSeconds))
    return census.groups.filter { $0.terseRelay == nil }.compactMap { group in
      let last: Tally? = tallies[group.prefix]
      var tally: Tally = last ?? saved[group.prefix] ?? Tally()
      tally.running = [:]
      for instance in group.instances {
        let known: Process? = last?.running[instance.lease]
        if last != nil, known == nil { tally.starts += 1 }
        tally.running[instance.lease] = Process(
          name: instance.name, isCanary: instance.isSelected, isNew: known?.isNew ?? (last != nil),
          program: instance.service.program, isLibrary: instance.record.isLibrary,
          lease: instance.lease)
      }
      let gone = (last?.running ?? [:]).filter { tally.running[$0.key] == nil }.sorted {
        $0.key < $1.key
      }
      tally.exits = (tally.exits.filter { now - $0.time < window } + gone.map { ($0.value, now) })
        .filter { group.finishers[$0.0.program] == nil }
      tally.recycled.removeAll { now - $0 >= window }
      tally.forget(group.plannedExits)
      tally.exits.removeFirst(max(0, tally.exits.count - Self.exitLimit))
      let selected: Int = group.instances.count(where: \.isSelected)
      tally.canaries = max(tally.canaries, selected)
      tally.share = max(tally.share, Double(selected) / Double(max(1, group.instances.count)))
      tallies[group.prefix] = tally
      guard let commit: CommitID = group.commit, !gone.isEmpty, Self.hasExcess(tally) else {
        return nil
      }
      let hasLibrary: Bool = tally.exited(canaries: true).contains(where: \.isLibrary)
      return RolloutFault(
        .crashed, of: commit,
        "\(tally.exited(canaries: true).count) canaries of \(group.prefix) exited or were restarted, "
          + "against \(tally.exited(canaries: false).count) other instances"
          + (hasLibrary ? RolloutFault.jobAdvice : ""))
    }
  }

  /// Returns the canaries that were restarted under their name, unless other instances have exited too.
  func restarted(in group: CanaryCensus.Group) -> [CanaryCensus.Instance] {
    guard let tally: Tally = tallies[group.prefix], tally.exited(canaries: false).isEmpty else {
      return []
    }
    let names = Set(tally.exits.map(\.process.name))
    return group.instances.filter { $0.isSelected && names.contains($0.name) }
  }

  func write(to counts: inout RolloutRecord.Prefix) {
    guard let tally: Tally = tallies[counts.prefix], !tally.exits.isEmpty else { return }
    counts.exits = tally.exited(canaries: true).count
    counts.otherExits = tally.exited(canaries: false).count
    counts.excusedExits = tally.excused
  }

  private static func hasExcess(_ tally: Tally) -> Bool {
    let exited: [Process] = tally.exited(canaries: true)
    let others: Int = tally.exited(canaries: false).count
    let suspicious: Int = exited.count - tally.excused
    guard suspicious >= minimumExits, suspicious > others,
      2 * suspicious > min(tally.canaries, exitLimit)
    else { return false }
    return others == 0 && suspicious > 2 * tally.canaries
      || chance(ofAtLeast: suspicious, in: suspicious + others, each: tally.share) < significance
  }

  /// Returns the upper tail of the binomial distribution.
  private static func chance(ofAtLeast hits: Int, in trials: Int, each chance: Double) -> Double {
    var distribution: [Double] = [1]
    for _ in 0..<trials {
      distribution = zip(distribution + [0], [0] + distribution).map {
        $0 * (1 - chance) + $1 * chance
      }
    }
    return distribution[hits...].reduce(0, +)
  }
}
