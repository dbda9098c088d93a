import RecordModel
import Records

/// The treatment of a prefix without running instances: it waits for one bake, and then passes as untried.
extension CanaryCensus {
  /// True if the step has to bake: it has a canary, or it is the first in which an instance may start.
  var needsBake: Bool {
    hasCanary
      || rollout.settings.withoutConsumers == .hold
        && groups.contains { isInStep($0) && $0.isVacant && $0.entries.count == 1 }
  }

  func mayPassWithoutCanary(_ group: Group) -> Bool {
    group.isVacant && (rollout.settings.holdsIdle != true || group.isProvenByJobs)
  }

  /// Returns the reason to wait for instances that follow a staged folder, but are not running.
  func absence(in folder: String) -> String? {
    for group in groups
    where group.folders.contains(folder)
      && rollout.settings.steps.contains(where: { $0.applies(to: group.prefix) })
    {
      guard let roster: Roster = group.roster else { continue }
      let start: String = "no canary for \(group.prefix): "
      let running = Set(group.instances.map(\.service.program))
      if let first: RecentInstance = roster.silent.first(where: {
        running.isEmpty || unreachable.contains($0.name)
          || $0.attempt == rollout.attempt && !running.contains($0.program)
      }) {
        return start
          + "\(quoted(first.name)) has stopped reporting, and may still be running; see 'configsync status'"
      }
      guard running.isEmpty else { continue }
      // A job that has only ever failed may succeed with its fix.
      let quitter: RecentInstance? = roster.instances(.tried).first { entry in
        entry.attempt == rollout.attempt && entry.isJob != true
          && group.finishers[entry.program] == nil && roster.works(entry.program)
      }
      let rejecter: RecentInstance? = roster.failedCanaries.first {
        $0.commit == group.commit && group.finishers[$0.program] == nil
      }
      if let last: RecentInstance = quitter ?? rejecter {
        return start
          + "\(quoted(last.name)) has exited on this candidate, and no instance has started since"
      }
    }
    return nil
  }

  /// Returns the staged folders in which no canary has lasted for a bake so far.
  func untried(by evidence: BakeEvidence) -> [String]? {
    let before: [String] =
      rollout.lease == nil ? rollout.commits.flatMap(\.folders).sorted() : rollout.untried ?? []
    let folders: [String] = before.filter { folder in
      !groups.contains {
        $0.folders.contains(folder) && (evidence.hasProof(of: $0) || $0.isProvenByJobs)
      }
    }
    return folders.isEmpty ? nil : folders
  }

  /// See `RolloutRecord.untriedPrograms`.
  ///
  /// - Parameter now: seconds since 1970.
  func untriedPrograms(now: Int64) -> [RolloutRecord.Program]? {
    let before: [RolloutRecord.Program] =
      rollout.lease == nil ? recentPrograms(now: now) : rollout.untriedPrograms ?? []
    let programs: [RolloutRecord.Program] = before.filter { program in
      !groups.contains { group in
        group.folders.contains(program.folder)
          && (group.finishers[program.tag] != nil
            || group.instances.contains { $0.hasAccepted && $0.service.program == program.tag })
      }
    }
    return programs.isEmpty ? nil : programs
  }

  private func recentPrograms(now: Int64) -> [RolloutRecord.Program] {
    rollout.commits.flatMap(\.folders).sorted().flatMap { folder in
      groups.filter { $0.folders.contains(folder) }
        .flatMap { $0.roster?.recentPrograms(now: now) ?? [] }.uniqued(by: \.program)
        .prefix(MonitorLimits.namedPrograms).map {
          RolloutRecord.Program(
            folder: folder, tag: $0.program, name: oneLine($0.label, bytes: 100))
        }
    }
  }
}

extension CanaryCensus.Group {
  /// True if a program has finished on the candidate, and the prefix has had no server, for which it can't vouch.
  fileprivate var isProvenByJobs: Bool {
    guard let roster, !finishers.isEmpty else { return false }
    return roster.instances(.ran).allSatisfy { $0.isJob == true || roster.hasCompleted($0.program) }
  }
}
