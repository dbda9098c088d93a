import RecordModel
import Records

/// The instances that each health check measures.
extension CanaryCensus {
  /// Returns a request of each check for each staged prefix that has a selected instance.
  ///
  /// Only instances that run the candidate are named as canaries. The baseline has all unselected instances,
  /// even older ones.
  func requests(of checks: [String: RolloutCheck]) -> [CheckRequest] {
    measuredFolders.flatMap { folder in
      rollout.settings.checks(for: folder).map { name in
        let programs: [String]? = checks[name]?.programs
        let covered: [Instance] = instances(of: folder, running: programs)
        let canaries: Set<String> = Set(covered.filter(\.hasAccepted).compactMap(\.profile?.name))
        let baseline: Set<String> = Set(covered.filter { !$0.isSelected }.map(\.name))
        var request = CheckRequest(
          name: name, folder: folder, canaries: canaries.sorted(), baseline: baseline.sorted())
        request.added = covered.filter { $0.hasAccepted && $0.isAdded }.map(\.name)
          .uniqued(by: \.self)
        request.startedAt = rollout.startedAt
        request.former = rollout.baselines?[Self.baselineKey(of: folder, running: programs)] ?? []
        request.coversAllPrograms = programs == nil
        return request
      }
    }
  }

  /// Returns a doubt for each check whose programs match no canary of a staged prefix that has some.
  func unmatched(among checks: [String: RolloutCheck]) -> [RolloutDoubt] {
    measuredFolders.flatMap { folder in
      rollout.settings.checks(for: folder).compactMap { name -> RolloutDoubt? in
        guard let programs: [String] = checks[name]?.programs,
          !instances(of: folder, running: programs).contains(where: \.isSelected)
        else { return nil }
        let found: [String] = Set(
          instances(of: folder).filter(\.isSelected).map { $0.service.name ?? "one without a name" }
        ).sorted()
        return RolloutDoubt(
          reason:
            "check '\(name)' covers the programs \(quoted(programs.joined(separator: ", "))), "
            + "but the canaries of \(folder) run \(quoted(found.joined(separator: ", "))): "
            + "correct the check's 'programs', or CONFIGSYNC_PROGRAM",
          commit: rollout.commit(changing: Array(folder.utf8))?.commit)
      }
    }
  }

  /// See `RolloutRecord.baselines`.
  func baselines(for checks: [String: RolloutCheck]) -> [String: [String]]? {
    guard rollout.lease == nil else { return rollout.baselines }
    var baselines: [String: [String]] = [:]
    for folder in rollout.commits.flatMap(\.folders) {
      for programs in rollout.settings.checks(for: folder).map({ checks[$0]?.programs }) {
        let names: [String] = Set(instances(of: folder, running: programs).map(\.name)).sorted()
        baselines[Self.baselineKey(of: folder, running: programs)] = Array(
          names.prefix(MonitorLimits.namedCanaries))
      }
    }
    return baselines.isEmpty ? rollout.baselines : baselines
  }

  private var measuredFolders: [String] {
    guard !rollout.settings.allChecks.isEmpty else { return [] }
    return rollout.commits.flatMap(\.folders).filter {
      instances(of: $0).contains(where: \.isSelected)
    }
  }

  /// - Parameter programs: declared names; nil for all instances.
  private func instances(of folder: String, running programs: [String]?) -> [Instance] {
    instances(of: folder).filter { instance in
      programs.map { $0.contains(instance.service.name ?? "") } ?? true
    }
  }

  private static func baselineKey(of folder: String, running programs: [String]?) -> String {
    ([folder] + (programs ?? [])).joined(separator: " ")
  }
}
