import RecordModel
import Records

/// The instances that one step selects among the consumers of one prefix.
struct CanaryChoice {
  private(set) var entry: Selection.Entry
  /// A name that so many instances share that the step can't keep to its share; it then selects no more.
  private(set) var sharedName: String?

  /// - Parameters:
  ///   - matching: the instances with the step's labels, those that have run the candidate longest first.
  ///   - previous: the step's stored entry.
  ///   - leftOut: the instances that kept failing before the rollout.
  init(
    for step: RolloutSettings.Step, among matching: [CanaryCensus.Instance],
    after previous: Selection.Entry?, without leftOut: Set<Draw> = [],
    namesakes: Namesakes = Namesakes()
  ) {
    entry = Selection.Entry(labels: step.labels, threshold: previous?.threshold ?? Draw(0))
    // An instance that fails only after its selection is not replaced: the candidate may be the cause.
    let unhealthy: [CanaryCensus.Instance] = matching.filter { instance in
      instance.rejectsLive && (!instance.wasHealthy || !instance.isSelected(by: previous))
    }
    // If all are unhealthy, the candidate may be their fix.
    let rejecting: [Draw] = unhealthy.count == matching.count ? [] : unhealthy.draws
    // A service must not go untried because it has only instances that are left out.
    let needed: [Draw] = (leftOut.isEmpty ? [] : matching.services + [matching]).map(\.draws)
      .filter { leftOut.union(rejecting).isSuperset(of: $0) }.flatMap(\.self)
    let excluded = Set(
      leftOut.subtracting(needed).union(rejecting).sorted().prefix(MonitorLimits.listedDraws))
    // The programs that share a name count once, since they are selected together.
    let draws: Set<Draw> = Set(matching.draws).subtracting(excluded)
    if step.percent >= 100 {
      entry.threshold = .max
    } else if !draws.isEmpty {
      fit(
        step.percent, of: draws, running: matching.filter(\.isOffered).draws,
        after: previous)
    }
    entry.excluded = Self.list(excluded.filter { $0 <= entry.threshold })
    let selected: [CanaryCensus.Instance] = matching.filter { $0.isSelected(by: entry) }
    let all: Int = matching.map(namesakes.serverCount).reduce(0, +)
    guard
      selected.map(namesakes.serverCount).reduce(0, +)
        > 2 * CanaryCensus.share(step.percent, of: all, rounded: .up),
      let name: String = selected.filter({ namesakes.serverCount(of: $0) > 2 }).map(\.name).min()
    else {
      represent(matching.services, among: draws, after: previous)
      return
    }
    sharedName = name
    entry = previous ?? Selection.Entry(labels: step.labels, threshold: Draw(0))
  }

  /// Gives each service a canary. A value that suits one service may crash another, or be hidden by its other prefixes.
  private mutating func represent(
    _ services: [[CanaryCensus.Instance]], among draws: Set<Draw>, after previous: Selection.Entry?
  ) {
    let chosen: [Draw] = services.compactMap { instances in
      let eligible: [Draw] = instances.draws.filter(
        draws.contains)
      let hasCanary: Bool = instances.contains { $0.isSelected(by: entry) }
      return previous?.representatives?.first(where: eligible.contains)
        ?? (hasCanary ? nil : eligible.min())
    }
    entry.representatives = Self.list(Set(chosen.sorted().prefix(MonitorLimits.listedDraws)))
  }

  /// Selects a share of the draws, rounded up.
  ///
  /// The selection stays while it has enough instances, and at most a tenth more (but at least one). Beyond
  /// that, the latest canaries are released, so that a growing fleet does not shorten the bake.
  private mutating func fit(
    _ percent: Double, of draws: Set<Draw>, running: [Draw], after previous: Selection.Entry?
  ) {
    let wanted: Int = max(1, CanaryCensus.share(percent, of: draws.count, rounded: .up))
    var kept: Set<Draw> = draws.intersection(running).intersection(previous?.kept ?? [])
    let current: Set<Draw> = draws.filter { $0 <= entry.threshold }.union(kept)
    if previous == nil || !(0...max(1, wanted / 10)).contains(current.count - wanted) {
      if current.count > wanted {
        kept = Set(running.filter(current.contains).prefix(min(wanted, MonitorLimits.listedDraws)))
      }
      entry.threshold = draws.subtracting(kept).sorted().prefix(wanted - kept.count).last ?? Draw(0)
    }
    entry.kept = Self.list(kept.filter { $0 > entry.threshold })
  }

  private static func list(_ draws: Set<Draw>) -> [Draw]? { draws.isEmpty ? nil : draws.sorted() }
}

extension [CanaryCensus.Instance] {
  /// The instances of each service, in no order; none if all are of one service.
  var services: [[CanaryCensus.Instance]] {
    guard contains(where: { $0.service != first?.service }) else { return [] }
    return [[CanaryCensus.Instance]](Dictionary(grouping: self, by: \.service).values)
  }

  fileprivate var draws: [Draw] { compactMap(\.profile?.draw) }
}
