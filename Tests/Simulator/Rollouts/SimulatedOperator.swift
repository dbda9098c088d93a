import Reconciler
import RecordModel
import Records

/// An operator who approves, skips, aborts and retries rollouts, and suspends the source. After the
/// faults, the operator only resumes and approves.
// Unchecked: a simulation runs in one thread.
final class SimulatedOperator: @unchecked Sendable {
  private static let name: String = "olga"

  private let stage: RolloutStage
  private let target: ProcessTarget
  private let commands: SourceOperator
  private var random: SeededRandom

  init(_ stage: RolloutStage) {
    let process: SimulatedProcess = SimulatedProcess(on: stage, name: "operator")
    self.stage = stage
    target = ProcessTarget(process: process, stage: stage)
    commands = SourceOperator(target, clock: process.clock)
    random = SeededRandom(seed: stage.world.options.seed, purpose: "rollout operator")
  }

  func run() async {
    // In some seeds nobody interferes, so that rollouts get to their ends.
    let permille: Int = random.pick(from: [0, 200, 500]) ?? 0
    while (try? await stage.sleep(for: .milliseconds(random.number(in: 200...4000)))) != nil {
      do {
        if !stage.world.isHealing, random.happens(permille: permille) {
          try await interfere()
        } else if stage.checks.isSuspended {
          try await setSuspended(false)
        } else if let record: RolloutRecord = stage.checks.record, record.phase == .approval {
          try await approve(record)
        }
      } catch {
        stage.count("failed commands")
      }
    }
  }

  private func interfere() async throws {
    let waiting: [RolloutBranch.Commit] = stage.branch.commits.filter {
      $0.number >= stage.checks.head?.number ?? 0
    }
    guard let commit: RolloutBranch.Commit = random.pick(from: waiting) else { return }
    switch random.number(in: 1...8) {
    case 1: try await setSuspended(true)
    case 2, 3: try await abort(commit.id)
    case 4, 5, 6:
      let skipped: RolloutBranch.Commit = random.pick(from: Array(waiting.dropFirst())) ?? commit
      var skip: RolloutDecision = decision(.skip, about: skipped.id)
      skip.withEarlier = random.happens(permille: 500)
      try await submit(skip)
    default:
      try await submit(decision(.retry, about: stage.checks.record?.failure?.commit ?? commit.id))
    }
  }

  private func approve(_ record: RolloutRecord) async throws {
    let unapproved: [RolloutRecord.Commit] = record.commits.filter { commit in
      !commit.approvals.contains { $0.step == record.step }
    }
    guard let commit: RolloutRecord.Commit = random.pick(from: unapproved) else { return }
    var approval: RolloutDecision = decision(.approve, about: commit.commit)
    approval.attempt = record.attempt
    approval.step = record.step
    try await submit(approval)
  }

  /// Fails the rollout of a commit, or rejects a commit that is in none.
  private func abort(_ commit: CommitID) async throws {
    let name: String = SimulatedOperator.name
    guard let stored = try await StoredRollout.read(of: RolloutStage.source, from: target),
      stored.record.phase != .failed, stored.record.commits.contains(where: { $0.commit == commit })
    else {
      try await commands.reject(commit, of: RolloutStage.source, by: name, reason: "doubt")
      return try await send([])
    }
    let failure = RolloutRecord.Failure(commit: commit, signal: .aborted, by: name)
    _ = try await target.commit(try stored.failing(failure, reason: "doubt", time: ""))
    try await send([])
  }

  private func setSuspended(_ isSuspended: Bool) async throws {
    try await commands.setSuspended(
      isSuspended, of: RolloutStage.source, by: SimulatedOperator.name, reason: "incident")
    try await send([])
  }

  private func decision(_ action: RolloutDecision.Action, about commit: CommitID) -> RolloutDecision
  {
    RolloutDecision(
      action, commit: commit, by: SimulatedOperator.name, reason: "\(stage.now)", time: "")
  }

  private func submit(_ decision: RolloutDecision) async throws {
    try await send([(ReservedKeys.decision(of: RolloutStage.source), ReservedKeys.encode(decision))]
    )
  }

  /// Writes records together with a request to sync.
  private func send(_ records: [(key: String, value: [UInt8])]) async throws {
    let request: [UInt8] = try ReservedKeys.encode(SyncRecord(requestedAt: "", by: nil))
    let puts = records + [(ReservedKeys.ring(of: RolloutStage.source), request)]
    _ = try await target.commit(
      StoreTransaction(fences: [], puts: puts.map { (Array($0.key.utf8), $0.value) }, deletes: []))
  }
}
