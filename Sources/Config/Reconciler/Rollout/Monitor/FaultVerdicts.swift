import RecordModel
import Records

/// The `FaultVerdict` of each prefix of a batch.
struct FaultVerdicts {
  private var verdicts: [String: FaultVerdict] = [:]

  init() {}

  /// Continues with what any reconciler has saved.
  init(of record: RolloutRecord) {
    for prefix in record.prefixes {
      verdicts[prefix.prefix] = FaultVerdict(continuing: prefix.faults)
    }
  }

  private(set) subscript(group: CanaryCensus.Group) -> FaultVerdict {
    get { verdicts[group.prefix] ?? FaultVerdict(continuing: nil) }
    set { verdicts[group.prefix] = newValue }
  }

  /// The IDs of the canaries that are down.
  var downInstances: [Int64] {
    verdicts.values.flatMap(\.down.casualties).map { Int64(bitPattern: $0.id.value) }
  }

  /// Notes an observation, selects the canaries of its census, and returns the failures of the rollout.
  ///
  /// - Parameter now: seconds since 1970.
  mutating func observe(_ census: inout CanaryCensus, evidence: inout BakeEvidence, at now: Int64)
    -> [RolloutFault]
  {
    // The faults of a commit that has left the batch say nothing about the remaining ones.
    for group in census.groups where group.isDeferred { verdicts[group.prefix] = nil }
    // The instances that a relay has not named would seem to have exited.
    let failures: [RolloutFault] = census.groups.filter { $0.terseRelay == nil }.compactMap {
      self[$0].observe($0, of: census.rollout, evidence: &evidence, at: now)
    }
    census.select(under: self)
    for group in census.groups where group.terseRelay == nil {
      self[group].exits.noteSelection(group, step: census.rollout.step)
    }
    return failures
  }

  mutating func noteProofs(in census: CanaryCensus, by evidence: BakeEvidence) {
    for group in census.groups where evidence.hasProof(of: group) { self[group].noteProof() }
  }

  /// Returns the doubts during a pause, which explains all others, or else these doubts. They are normal for a while
  /// after a fault.
  func explaining(_ doubts: [RolloutDoubt], in census: CanaryCensus) -> [RolloutDoubt] {
    let pauses: [RolloutDoubt] = census.groups.filter { self[$0].isPaused }.map { group in
      RolloutDoubt(
        reason: (self[group].setback.map { $0.text(in: group.prefix) + "; " } ?? "")
          + "the canaries are back on the live keys for at least "
          + "\(MonitorLimits.pauseLeases * self[group].ttl)s, to see whether that stops",
        commit: group.commit, mayDefer: false)
    }
    guard pauses.isEmpty else { return pauses }
    return doubts.map { doubt in
      var patient: RolloutDoubt = doubt
      for group in census.groups
      where !self[group].down.isEmpty && (doubt.commit == nil || doubt.commit == group.commit) {
        patient.grace = max(patient.grace, .seconds(self[group].ttl) + MonitorLimits.responseGrace)
      }
      return patient
    }
  }

  /// Returns the reasons why the step can't end although its bake is over.
  func doubtsAfterBake(in census: CanaryCensus) -> [RolloutDoubt] {
    census.groups.compactMap { group in
      let verdict: FaultVerdict = self[group]
      let down: [String] = verdict.down.unreplaced(in: group).map(\.instance)
      let lastRuns: [(name: String, program: ProgramTag?)] =
        group.failedLastRuns.map { ($0.name, $0.program) }
        + (verdict.setback.map { [($0.instance, $0.program)] } ?? [])
      let failed: (name: String, program: ProgramTag?)? = lastRuns.first { run in
        !group.instances.contains { $0.isSelected && $0.service.program == run.program }
      }
      let reason: String? =
        if down.count > verdict.tolerated(in: group, of: census.rollout) {
          "canary \(census.quoted(down.joined(separator: ", "))) of \(group.prefix) is down after a fault, "
            + "and no instance has taken its place"
        } else {
          failed.map {
            "\(census.quoted($0.name)) of \(group.prefix) has exited on this candidate, "
              + "and its program has not run with it since"
          }
        }
      return reason.map { RolloutDoubt(reason: $0, commit: group.commit) }
    }
  }

  /// See `RolloutRecord.unstarted`.
  func unstarted(in census: CanaryCensus) -> [RolloutRecord.Program]? {
    let programs: [RolloutRecord.Program] = census.rollout.commits.flatMap(\.folders).sorted()
      .flatMap { folder in
        census.groups.flatMap { group in
          let verdict: FaultVerdict = self[group]
          return group.instances.filter {
            $0.isSelected && $0.folders.contains(folder) && !verdict.hasStarted($0.service.program)
              && group.finishers[$0.service.program] == nil
          }
        }
        .map { (tag: $0.service.program, name: $0.service.name ?? $0.name) }
        .sorted { ($0.name, $0.tag.order) < ($1.name, $1.tag.order) }.uniqued(by: \.tag)
        .prefix(MonitorLimits.namedPrograms).map {
          RolloutRecord.Program(folder: folder, tag: $0.tag, name: oneLine($0.name, bytes: 100))
        }
      }
    return programs.isEmpty ? nil : programs
  }
}

extension FaultRecord.Setback {
  fileprivate func text(in prefix: String) -> String {
    let event: String =
      switch kind {
      case .crash: "crashed"
      case .silence: "crashed or lost contact with the cluster"
      case .unhealthy: "timed out, exceeded a memory limit or left a task unfinished"
      case .stop: "exited or was restarted"
      case .rejection: "rejected the candidate"
      }
    return "canaries of \(prefix) keep failing: last, canary \(instance) \(event)"
  }
}

extension RolloutFault {
  /// Creates the failure after a pause in which the live keys were healthy.
  init(after setback: FaultRecord.Setback, in prefix: String, of commit: CommitID) {
    let advice: String =
      "; if the program is a job, set CONFIGSYNC_ONCE=1, and if it is frozen between calls or scales to zero, "
      + "CONFIGSYNC_NO_RECORD=1"
    self.init(
      setback.kind == .rejection ? .rejected : .crashed, of: commit,
      setback.text(in: prefix) + ", which is not usual on the live keys"
        + (setback.isUnexplained ? advice : ""))
  }
}
