/// Counts a sink's repairs, and finds out whether a pod may have read edited data.
struct DriftState: Sendable {
  /// The competing writer, while the sink repairs too often for restarts to help.
  private(set) var conflict: String?
  private var repairs: (count: Int, last: Duration) = (0, .zero)
  /// The containers that had started when the data was last known to be intact.
  private var cleanRuns: Set<String> = []
  private var wasEdited: Bool = false

  /// The end of the doubt that a repair leaves, since a kubelet reports a container's start with a delay.
  var doubtEnd: Duration? {
    wasEdited || conflict != nil ? repairs.last + SinkLimits.settleTime : nil
  }

  mutating func noteRepair(
    of resource: Resource, by writer: String?, editsData: Bool, at now: Duration
  ) {
    repairs = (now - repairs.last > SinkLimits.repairMemory ? 1 : repairs.count + 1, now)
    wasEdited = wasEdited || editsData
    guard repairs.count > SinkLimits.repairs else { return }
    let name: String = writer.map { "the field manager '\($0)'" } ?? "another client"
    conflict = "\(name) keeps reverting the sink's changes to \(resource)"
  }

  /// Returns true once if a container has started around an edit.
  mutating func needsRestart(in snapshot: SinkSnapshot, at now: Duration) -> Bool {
    let runs = Set(snapshot.workloads.flatMap { $0?.runs ?? [] })
    let isOver: Bool = now >= doubtEnd ?? now
    if isOver { conflict = nil }
    let isTainted: Bool = wasEdited && conflict == nil && !runs.isSubset(of: cleanRuns)
    if isOver || isTainted {
      wasEdited = false
      cleanRuns = runs
    }
    return isTainted
  }
}
