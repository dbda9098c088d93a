import Reconciler
import RecordModel

/// The true course of one attempt of a rollout, as the revisions of the store show it.
struct AttemptHistory {
  /// The instances of one prefix that have had one healthy record since before the attempt began.
  var steady: Set<String> = []
  /// The instances that this step selects, and those that earlier steps selected.
  var selected: Set<String> = []
  var selectedBefore: Set<String> = []
  /// The followed prefixes in which a canary has accepted the candidate.
  var proven: Set<String> = []
  /// True if something has happened after which the reconciler may withdraw the candidate.
  var isDisturbed: Bool = false
  /// Time of this step in which enough canaries had answered, or a reconciler could still think so.
  var healthy: Duration = .zero
  var countedUntil: Duration = .zero
  /// Start of the time without enough answers; nil while there are enough.
  var silentSince: Duration?
}

/// The invariants about the steps of a rollout.
extension RolloutChecks {
  /// Longest time in which a reconciler may miss that canaries are silent. A watch tells it at once,
  /// unless faults delay two polls by as much as still counts.
  private var blindTime: Duration {
    let isSlow: Bool = [.loss, .spikes, .pauses, .partitions].contains(
      where: stage.world.options.has)
    guard !isSlow, stage.speed == 1 else { return .seconds(35) }
    let options: SimulationOptions = stage.world.options
    // Two polls make up to 40 messages.
    return .milliseconds(500)
      + .microseconds(options.has(.delays) ? options.delayMicroseconds * 40 : 0)
  }

  var selections: [(prefix: String, selection: Selection)] {
    ledger.items(under: CandidateKeys.prefix).compactMap { item in
      guard case .selection(let folder) = CandidateKey(item.key) else { return nil }
      return decoded(item).map { (folder.text, $0) }
    }
  }

  private var consumers: [ConsumerRecord] {
    ledger.items(under: ReservedKeys.consumers()).filter { !$0.isMarker }.compactMap(decoded)
  }

  /// Brings `attempt` up to date with a revision, and checks invariants 2, 5 and 6.
  func followAttempt(from previous: RolloutRecord?, changes: [KeyLedger.Change], headHasMoved: Bool)
  {
    countTime()
    let deletesSelection: Bool = changes.contains {
      $0.item == nil && $0.key.last == UInt8(ascii: "/")
    }
    let rejections: [UInt8] = Array(ReservedKeys.rejections(of: RolloutStage.source).utf8)
    if isSuspended || changes.contains(where: { $0.key.starts(with: rejections) })
      || deletesSelection && record != nil
    {
      attempt.isDisturbed = true
    }
    if let previous, previous != record {
      checkTransition(from: previous, headHasMoved: headHasMoved)
    }
    guard let record, record.phase != .failed else { return }
    let consumers: [ConsumerRecord] = consumers
    // An instance may be replaced if it rejects the live keys, or has two records after a crash and a restart.
    let present = Set(
      Dictionary(grouping: consumers, by: \.instance).filter {
        $0.value.count == 1 && $0.value[0].rejected == nil
      }.keys)
    if record.attempt != previous?.attempt {
      attempt = AttemptHistory(steady: present.filter(hasOnePrefix), countedUntil: stage.now)
      stage.count(record.commits.count > 1 ? "batches" : "starts")
    }
    attempt.steady.formIntersection(present)
    let selections: [(prefix: String, selection: Selection)] = selections
    var canaries: Int = 0
    var silent: Set<String> = []
    for consumer in consumers {
      guard let profile: CanaryProfile = consumer.canary,
        selections.contains(where: { $0.prefix == consumer.prefix && $0.selection.selects(profile) }
        )
      else { continue }
      let report: CandidateReport? =
        consumer.candidate?.attempt == record.attempt ? consumer.candidate : nil
      canaries += 1
      attempt.selected.insert(consumer.instance)
      // An instance of several prefixes declines if it would see two commits.
      if report?.verdict ?? .pending == .pending, hasOnePrefix(consumer.instance) {
        silent.insert(consumer.instance)
      }
      if report?.verdict == .accepted { attempt.proven.insert(consumer.prefix) }
    }
    // Canaries that have crashed still count as canaries.
    canaries += ledger.items(under: ReservedKeys.consumers()).count(where: \.isMarker)
    let isSilent: Bool = silent.count > canaries * Int(stage.settings.maxFailedPercent) / 100
    attempt.silentSince = isSilent ? attempt.silentSince ?? stage.now : nil
    for (prefix, selection) in selections { check(selection, of: prefix, at: record.step) }
  }

  /// Checks that canaries have tried a commit that has passed, and that it is harmless.
  func checkProof(
    of commit: RolloutBranch.Commit, after base: RolloutBranch.Commit, in folders: [String]
  ) {
    for folder in folders {
      let hasConsumer: Bool = stage.instances.contains {
        $0.prefixes == [folder] && attempt.steady.contains($0.profile.name)
      }
      guard hasConsumer || stage.settings.withoutConsumers == .hold else { continue }
      for (key, value) in commit.keys(under: folder).sorted(by: { $0.key < $1.key })
      where base.keys[key] != value && RolloutBranch.Defect(value: value) != nil {
        fail(7, "commit \(commit.number + 1) is applied with the value \(value)")
      }
      if !attempt.proven.contains(where: folder.hasPrefix) {
        fail(2, "commit \(commit.number + 1) has passed, and no canary has accepted \(folder)")
      }
    }
  }

  private func hasOnePrefix(_ name: String) -> Bool {
    stage.instances.contains { $0.profile.name == name && $0.prefixes.count == 1 }
  }

  private func countTime() {
    let end: Duration = min(stage.now, attempt.silentSince.map { $0 + blindTime } ?? stage.now)
    attempt.healthy += max(.zero, end - attempt.countedUntil)
    attempt.countedUntil = stage.now
  }

  /// Returns true if a later commit changes a key of the candidate again, which reverts or replaces it.
  private func isSuperseded(_ rollout: RolloutRecord) -> Bool {
    guard let head,
      let staged: RolloutBranch.Commit = rollout.commits.last.flatMap({
        stage.branch.commit($0.commit)
      })
    else { return false }
    let changed: Set<String> = Set(head.keys.keys).union(staged.keys.keys).filter {
      head.keys[$0] != staged.keys[$0]
    }
    return stage.branch.commits.dropFirst(staged.number + 1).contains { later in
      changed.contains { later.keys[$0] != staged.keys[$0] }
    }
  }

  private func checkTransition(from previous: RolloutRecord, headHasMoved: Bool) {
    guard let record, record.attempt == previous.attempt else {
      guard previous.phase != .failed, !headHasMoved, record?.skip == nil else { return }
      stage.count("withdrawals")
      // A skip may be recorded just after its commit was rejected.
      let rejections: String = ReservedKeys.rejections(of: RolloutStage.source)
      let isRejected: Bool = previous.commits.contains {
        previous.skip != nil && ledger.item(rejections + $0.commit.text) != nil
      }
      if !attempt.isDisturbed, !isRejected, !isSuperseded(previous) {
        fail(8, "a rollout is withdrawn without a cause")
      }
      return
    }
    if previous.phase == .failed, record.phase != .failed { fail(2, "a failed rollout continues") }
    if let failure = record.failure, previous.failure == nil {
      stage.count("failures \(failure.signal)")
    }
    guard record.phase != .failed, record.skip == nil, previous.phase != .passed else { return }
    // The fastest clock counts this much in the time that was healthy.
    let countable: Duration =
      attempt.healthy * (1000 + stage.driftPermille) / 1000 + .milliseconds(1)
    if record.step == previous.step, .seconds(record.healthySeconds) > countable {
      fail(6, "\(record.healthySeconds) s are counted in \(attempt.healthy) of health")
    }
    let next: Int = record.phase == .passed ? stage.settings.steps.count + 1 : record.step
    guard next > previous.step else { return }
    let bake: Int = max(
      stage.settings.steps[previous.step - 1].bakeSeconds, stage.instances[0].profile.leaseSeconds)
    let added: Set<String> = attempt.selected.subtracting(attempt.selectedBefore)
    if !added.isDisjoint(with: attempt.steady), countable < .seconds(bake) {
      fail(6, "step \(previous.step) needs \(bake) s, and ends after \(attempt.healthy) of health")
    }
    for step in previous.step..<next { checkApprovals(of: step, in: record) }
    attempt.selectedBefore = attempt.selected
    attempt.healthy = .zero
  }

  private func checkApprovals(of number: Int, in record: RolloutRecord) {
    let step: RolloutSettings.Step = stage.settings.steps[number - 1]
    for listed in record.commits
    where step.approval && listed.folders.contains(where: { $0.hasPrefix(step.under ?? "/") }) {
      stage.count("approvals")
      let isApproved: Bool = decisions.contains {
        $0.action == .approve && $0.commit == listed.commit && $0.attempt == record.attempt
          && $0.step == number
      }
      if !isApproved { fail(2, "step \(number) ends without its approval") }
    }
  }

  /// Checks invariant 5: a selection takes no more instances than the steps so far allow. An instance
  /// that was absent for a while may have been replaced, so only steady ones count.
  private func check(_ selection: Selection, of prefix: String, at number: Int) {
    let steps: [RolloutSettings.Step] = stage.settings.steps.prefix(number).filter {
      prefix.hasPrefix($0.under ?? "/")
    }
    let profiles: [CanaryProfile] = stage.instances.filter { $0.prefixes.contains(prefix) }.map(
      \.profile)
    var allowed: Set<String> = []
    for step in steps {
      let matching: [CanaryProfile] = profiles.filter { $0.has(labels: step.labels) }
      let count: Int = Int((Double(matching.count) * step.percent / 100).rounded(.up))
      let steady: [CanaryProfile] = matching.filter { attempt.steady.contains($0.name) }
      allowed.formUnion(steady.sorted { $0.draw < $1.draw }.prefix(count).map(\.name))
    }
    // Each step may add one canary for each service that shares the prefix.
    let services = Dictionary(grouping: stage.instances.filter { $0.prefixes.contains(prefix) }) {
      Set($0.prefixes)
    }
    for instances in services.values where services.count > 1 {
      let names: [String] = instances.map(\.profile).filter(selection.selects).map(\.name)
      allowed.formUnion(
        names.filter { attempt.steady.contains($0) && !allowed.contains($0) }.prefix(steps.count))
    }
    for profile in profiles
    where selection.selects(profile) && attempt.steady.contains(profile.name)
      && !allowed.contains(profile.name)
    {
      fail(5, "\(profile.name) is selected under \(prefix), and no step up to \(number) takes it")
    }
  }
}
