import RecordModel
import Records

/// The signal that fails a rollout.
struct RolloutFault {
  var failure: RolloutRecord.Failure
  var reason: String

  init(_ signal: RolloutRecord.Failure.Signal, of commit: CommitID, _ reason: String) {
    failure = RolloutRecord.Failure(commit: commit, signal: signal)
    self.reason = reason
  }
}

/// A reason why a rollout is not known to be healthy.
struct RolloutDoubt {
  var reason: String
  /// The commit that it concerns; nil for the whole batch.
  var commit: CommitID?
  /// Time for which it is normal. After that, the rollout is reported as stalled.
  var grace: Duration = .zero
  /// False if the commit must stay in its batch, because its verdict is near.
  var mayDefer: Bool = true
}

extension CanaryCensus.Group {
  /// The counts for the record; nil if the prefix has no consumers.
  var counts: RolloutRecord.Prefix? {
    guard let commit, !instances.isEmpty || !losses.isEmpty || roster != nil else { return nil }
    var counts = RolloutRecord.Prefix(prefix: prefix, commit: commit)
    counts.instances = instances.count { $0.profile != nil }
    counts.unsupported = instances.count - counts.instances
    counts.selected = instances.count(where: \.isSelected)
    counts.accepted = instances.count(where: \.hasAccepted)
    counts.rejected = instances.count(where: \.hasRejected)
    if let visitors: [String] = roster?.visitors, !visitors.isEmpty {
      counts.visitors = visitors.prefix(MonitorLimits.namedPrograms).map { oneLine($0, bytes: 100) }
    }
    return counts
  }
}

extension CanaryCensus {
  /// The longest lease of a canary.
  var leaseSeconds: Int {
    groups.lazy.flatMap(\.instances).filter(\.isSelected).map(\.leaseSeconds).max() ?? 0
  }

  /// A failure for each prefix in which more canaries have rejected their retry than `maxFailed` allows.
  ///
  /// Each prefix has its own allowance, so that the canaries of a large service can't outvote those of a small one.
  func rejections(readBy readers: RolloutState.Readers) -> [RolloutFault] {
    groups.compactMap { group in
      let rejecters: [Process] = group.instances.compactMap(\.rejecter)
      guard let commit: CommitID = group.commit, allowance(of: group) < 0,
        let first: Process = rejecters.first
      else { return nil }
      let more: String = rejecters.count > 1 ? " (\(rejecters.count) canaries failed)" : ""
      // The reason may quote a value.
      let cause: String =
        readers == .allTeams
        ? "; see its log" : first.report?.reason.map { ": " + quoted($0) } ?? ""
      return RolloutFault(
        .rejected, of: commit,
        "canary \(quoted(first.name)) of \(group.prefix) rejected the candidate\(more)" + cause)
    }
  }

  /// The reasons why the consumers don't show that the step is healthy.
  var doubts: [RolloutDoubt] {
    // Until then, any other doubt may only come from the missing names.
    if let group: Group = groups.first(where: { $0.terseRelay != nil }) {
      let reason: String =
        "relay \(quoted(group.terseRelay ?? "")) has not named all consumers of \(group.prefix): "
        + "see its log"
      return [RolloutDoubt(reason: reason, commit: group.commit, grace: MonitorLimits.pendingGrace)]
    }
    var doubts: [RolloutDoubt] = rollout.commits.flatMap { commit in
      commit.folders.compactMap { folder in
        (absence(in: folder) ?? gap(in: folder) ?? missingLabels(in: folder)).map {
          RolloutDoubt(reason: $0, commit: commit.commit)
        }
      }
    }
    if rollout.bakeSeconds > 0, !hasCanary, rollout.deferred == nil,
      !groups.filter(isInStep).contains(where: \.isVacant)
    {
      doubts.append(RolloutDoubt(reason: "all canaries of step \(rollout.step) have exited"))
    }
    for group in groups {
      guard let name: String = group.sharedName else { continue }
      doubts.append(
        RolloutDoubt(
          reason: "too many instances of \(group.prefix) share the name \(quoted(name)) to select "
            + "only some: give each a unique --instance", commit: group.commit))
    }
    return doubts + groups.compactMap(silence(in:))
  }

  /// Without an instance that has the step's labels, the next step would give an untested candidate to far more.
  private func missingLabels(in folder: String) -> String? {
    guard !step.labels.isEmpty else { return nil }
    let eligible: [Instance] = groups.filter { step.applies(to: $0.prefix) }.flatMap { group in
      group.instances.filter { $0.folders.contains(folder) && $0.profile != nil }
    }
    guard rollout.settings.withoutConsumers == .hold, !eligible.isEmpty,
      !eligible.contains(where: { $0.has(labels: step.labels) }),
      !knowsLabels || !instances(of: folder).contains(where: \.isSelected)
    else { return nil }
    let labels: String = quoted(
      step.labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ", "))
    guard knowsLabels else {
      return "no running consumer has the labels of step \(rollout.step): \(labels)"
    }
    return "no running consumer of \(folder) has the labels of step \(rollout.step): \(labels); "
      + "start one, or give the prefix its own steps in 'overrides'"
  }

  /// Returns the reasons why the step can't end although its bake is over.
  func doubtsAfterBake(rollCall: Int?) -> [RolloutDoubt] {
    let grace: Duration = .seconds(leaseSeconds) + MonitorLimits.responseGrace
    return groups.compactMap { group in
      let canaries: [Instance] = group.instances.filter { $0.isSelected && !$0.hasRejected }
      let alive: [Instance] = canaries.filter {
        $0.hasAccepted && (rollout.bakeSeconds == 0 || $0.repeats(rollCall))
      }
      guard canaries.count - alive.count > allowance(of: group) else { return nil }
      return RolloutDoubt(
        reason: "\(canaries.count - alive.count) of \(canaries.count) canaries of "
          + "\(group.prefix) have not responded since the bake ended",
        commit: group.commit, grace: grace)
    }
  }

  func instances(of folder: String) -> some Collection<Instance> {
    groups.map(\.instances).joined().lazy.filter { $0.folders.contains(folder) }
  }

  /// Returns the number of further canaries that may fail; negative if too many have.
  func allowance(of group: Group) -> Int {
    let canaries: Int = group.instances.count { $0.isSelected || $0.hasRejected }
    return CanaryCensus.share(rollout.settings.maxFailedPercent, of: canaries, rounded: .down)
      - group.instances.count(where: \.hasRejected)
  }

  /// Returns the reason why no step has a canary for a staged folder; nil if one has, or if none is needed.
  private func gap(in folder: String) -> String? {
    let instances = instances(of: folder)
    guard !instances.contains(where: { reachable.contains($0.id) }) else { return nil }
    let start: String = "no canary for \(folder): "
    if instances.contains(where: { $0.main.ownProfile != nil && torn.contains($0.main.owner) }) {
      return start + "its consumers also follow the changes of another commit of the batch"
    }
    let followed: [Group] = groups.filter { $0.folders.contains(folder) }
    guard rollout.settings.withoutConsumers == .hold,
      followed.isEmpty || !followed.allSatisfy(mayPassWithoutCanary)
    else { return nil }
    if instances.isEmpty { return start + "no running consumer follows its changed keys" }
    if instances.allSatisfy({ $0.profile == nil }) {
      return start + "its consumers are too old for rollouts, or may not read "
        + CandidateKeys.prefix + folder
    }
    return start + "no step's 'under' and 'labels' match its consumers"
  }

  /// A silent canary may have failed, so it uses up the same allowance. At least one canary must accept.
  private func silence(in group: Group) -> RolloutDoubt? {
    let canaries: [Instance] = group.instances.filter(\.isSelected)
    let silent: [Instance] = canaries.filter { !$0.hasAccepted && !$0.hasRejected }
    guard !canaries.isEmpty,
      silent.count > allowance(of: group) || !canaries.contains(where: \.hasAccepted)
    else { return nil }
    var doubt: RolloutDoubt = RolloutDoubt(
      reason: "no canary of \(group.prefix) has accepted the candidate", commit: group.commit,
      grace: MonitorLimits.responseGrace)
    guard let first: Instance = silent.first else { return doubt }
    let cause: String =
      first.rejectsLive
      ? ", which rejects the live keys"
      : first.processes.contains { $0.report?.isRetry == true } ? ", which is retrying it" : ""
    doubt.reason =
      "\(silent.count) of \(canaries.count) canaries of \(group.prefix) have not accepted the "
      + "candidate, such as \(quoted(first.main.name))\(cause)"
    if silent.allSatisfy({ $0.processes.contains { $0.report?.verdict == .pending } }) {
      doubt.grace = MonitorLimits.pendingGrace
    }
    return doubt
  }

  func quoted(_ text: String) -> String { oneLine(text, bytes: MonitorLimits.quotedBytes) }
}
