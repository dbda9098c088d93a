import ConfigModel
import RecordModel

/// The meaning of a prefix without running instances: idle, broken or unreachable.
extension CanaryCensus {
  /// Returns true if all instances have left in an orderly way, and the candidate can't be the reason.
  func mayBeIdle(_ group: Group) -> Bool {
    guard group.instances.isEmpty, !group.isBroken,
      let roster: Roster = group.roster, roster.idleSince != nil,
      rollout.settings.holdsIdle != true
    else { return false }
    if roster.hasCompletion(of: rollout.attempt) {
      return roster.witness(of: rollout.attempt, now: now) != nil
    }
    return group.silent.isEmpty && !roster.hasDeparture(during: rollout.attempt, now: now)
  }

  /// Returns true if the instances have also stayed away for longer than a restart takes.
  func isIdle(_ group: Group) -> Bool { mayBeIdle(group) && group.roster?.idleSince ?? .max <= now }

  /// Returns the reason to wait for instances that follow a staged folder, but are not running.
  func absence(in folder: String) -> RolloutDoubt? {
    for group in groups
    where group.folders.contains(folder)
      && rollout.settings.steps.contains(where: { $0.applies(to: group.prefix) })
    {
      let start: String = "no canary for \(group.prefix): "
      if let first: RecentInstance = group.roster?.vanished.first(where: {
        group.instances.isEmpty || unreachable.contains($0.name)
      }) {
        return RolloutDoubt(
          reason: start
            + "\(quoted(first.name)) has stopped reporting, and may still be running. If it is gone, run: configsync del "
            + Quoting.shell(first.key))
      }
      guard group.instances.isEmpty, instances(of: folder).isEmpty else { continue }
      if group.isBroken, rollout.settings.withoutConsumers == .hold {
        return RolloutDoubt(
          reason: start
            + "its instances fail on the live keys. 'exec' tries the candidate at its next start; otherwise, use 'configsync rollout promote COMMIT --skip --reason TEXT'",
          grace: MonitorLimits.pendingGrace)
      }
      if mayBeIdle(group), !isIdle(group) {
        return RolloutDoubt(
          reason: start + "its last instance has just left, and may return",
          grace: MonitorLimits.pendingGrace)
      }
    }
    return nil
  }

  /// The staged folders in which no instance has accepted the candidate so far.
  var untried: [String]? {
    let before: [String] =
      rollout.lease == nil ? rollout.commits.flatMap(\.folders).sorted() : rollout.untried ?? []
    let folders: [String] = before.filter { !instances(of: $0).contains(where: \.hasAccepted) }
    return folders.isEmpty ? nil : folders
  }

  /// See `RolloutRecord.baselines`.
  var baselines: [String: [String]]? {
    let folders: [String] = rollout.commits.flatMap(\.folders).filter {
      !rollout.settings.checks(for: $0).isEmpty
    }
    guard rollout.lease == nil, !folders.isEmpty else { return rollout.baselines }
    return Dictionary(
      folders.map {
        ($0, Array(Set(instances(of: $0).map(\.name)).sorted().prefix(MonitorLimits.namedCanaries)))
      }
    ) { $1 }
  }
}
