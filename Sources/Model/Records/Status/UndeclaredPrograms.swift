import ConfigModel
import RecordModel

extension HealthReport {
  /// A line for each staged prefix with library instances that have declared no program. A rollout takes them for one.
  var undeclaredProgramNotes: [String] {
    let undeclared: [ConsumerRecord] = (consumers ?? []).filter {
      $0.isLibrary == true && $0.programName == nil && $0.counts && isStaged($0.prefix)
    }
    return Dictionary(grouping: undeclared, by: \.prefix).sorted { $0.key < $1.key }.map {
      "no program is declared for \(Self.label(of: $0.value)) of \(oneLine($0.key)): "
        + "set CONFIGSYNC_PROGRAM, so that each program gets a canary"
    }
  }

  private func isStaged(_ prefix: String) -> Bool {
    sources.compactMap(\.headRecord).contains { head in
      head.publishes(ConfigPath(key: prefix + "_"))
        && RolloutSettings(folders: head.staged ?? [], steps: [])
          .stagedFolder(of: Array(prefix.utf8)) != nil
    }
  }
}
