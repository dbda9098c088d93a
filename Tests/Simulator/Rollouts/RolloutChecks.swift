import Reconciler
import RecordModel

/// The invariants of rollouts, which are checked after every revision. They compare the store with
/// the branch and with the true time, and share no decision with the reconciler.
///
/// 1. The live keys are those of the head.
/// 2. A staged commit is applied only as a way back, by a recorded skip, or after a canary has
///    accepted it and an operator has given every approval.
/// 3. No commit is both rejected and applied.
/// 4. An instance always has its prefixes as of one commit.
/// 5. A selection takes no more instances than the steps so far allow.
/// 6. The counted bake time never exceeds the healthy time, allowing for drift.
/// 7. A value that every consumer rejects or crashes on, or that fails a check, never passes.
/// 8. A rollout is withdrawn only for a cause. After the faults every rollout ends, and no
///    candidate or marker outlives it.
// Unchecked: a simulation runs in one thread.
final class RolloutChecks: @unchecked Sendable {
  typealias Keys = RolloutBranch.Keys

  /// Revisions after the faults beyond which processes are taken to undo each other's writes.
  private static let revisionLimit: Int = 2000

  unowned let stage: RolloutStage
  /// Gets a line for each revision and each fault; nil unless a seed is replayed.
  var log: ((String) -> Void)?
  private(set) var head: RolloutBranch.Commit?
  private(set) var record: RolloutRecord?
  private(set) var isSuspended: Bool = false
  /// The facts about the rollout of `record`.
  var attempt: AttemptHistory = AttemptHistory()
  /// All decisions that the operator has written.
  private(set) var decisions: [RolloutDecision] = []
  /// The states of each staged folder that a way back may restore.
  private var formerStates: [String: [Keys]] = [:]
  private var revisionsAfterFaults: Int = 0
  private var cache: [[UInt8]: (revision: Int64, content: Any)] = [:]

  init(_ stage: RolloutStage) { self.stage = stage }

  var ledger: KeyLedger { stage.ledger }

  func fail(_ invariant: Int, _ reason: String) {
    stage.world.fail("rollout invariant \(invariant): \(reason)")
  }

  func decoded<Content: Decodable>(_ item: StoredItem) -> Content? {
    if let known = cache[item.key], known.revision == item.modRevision {
      return known.content as? Content
    }
    guard let content: Content = try? ReservedKeys.decode(from: item.value) else {
      stage.world.fail("\(item.key.text) can't be decoded")
      return nil
    }
    cache[item.key] = (item.modRevision, content)
    return content
  }

  /// Checks a revision that the ledger has just applied.
  func observe(_ changes: [KeyLedger.Change]) {
    for change in changes {
      stage.world.mix(UInt64(change.key.count << 20 + (change.item?.value.count ?? 0)))
      log?("r\(ledger.revision) \(change.key.text) = \(change.item?.value.text ?? "(deleted)")")
    }
    if stage.world.isHealing { revisionsAfterFaults += 1 }
    if revisionsAfterFaults > RolloutChecks.revisionLimit { fail(8, "the writes never end") }
    let source: String = RolloutStage.source
    let previous: RolloutRecord? = record
    record = ledger.item(ReservedKeys.rollout(of: source)).flatMap(decoded)
    let suspension: SuspensionRecord? = ledger.item(ReservedKeys.suspension(of: source)).flatMap(
      decoded)
    isSuspended = suspension?.isSuspended == true
    if let decision: RolloutDecision = ledger.item(ReservedKeys.decision(of: source)).flatMap(
      decoded),
      decision.answer == nil, decision != decisions.last
    {
      decisions.append(decision)
    }
    let before: RolloutBranch.Commit? = head
    head = ledger.item(ReservedKeys.head(of: source)).flatMap { CommitID($0.value.text) }
      .flatMap(stage.branch.commit)
    if let before, let head, head.id != before.id {
      checkApplication(of: head, after: before, previous)
    }
    let keys: [String] = changes.map(\.key.text)
    if head?.id != before?.id || keys.contains(where: { !$0.hasPrefix(ReservedKeys.prefix) }) {
      checkLiveKeys()
      checkCandidate()
    }
    checkRejections(among: keys)
    followAttempt(from: previous, changes: changes, headHasMoved: head?.id != before?.id)
  }

  /// Checks invariant 4 for keys that an instance gives to its service.
  ///
  /// - Parameter trial: nil for the live keys.
  func loaded(_ keys: Keys, by instance: SimulatedInstance, trial: Selection?) {
    log?("\(instance.profile.name) loads \(keys.sortedText)")
    if trial != nil { stage.count("trials") }
    let oldest: Int = trial.flatMap { stage.branch.commit($0.commit) }?.number ?? 0
    let isOfOneCommit: Bool = stage.branch.commits.contains { commit in
      commit.number >= oldest
        && keys == commit.keys.filter { instance.prefixes.contains(where: $0.key.hasPrefix) }
    }
    if !isOfOneCommit { fail(4, "\(instance.profile.name) has a mixture of commits") }
  }

  /// The reason why invariant 8 does not hold yet; nil once it does.
  var unfinished: String? {
    if let record, record.phase != .failed {
      return "a rollout stays \(record.phase) at step \(record.step)"
    }
    let tip: CommitID = stage.branch.tip.id
    let isRefused: Bool =
      ledger.item(ReservedKeys.refusals(of: RolloutStage.source) + tip.text) != nil
    guard head?.id == tip || isRefused else { return "the last commit is neither live nor refused" }
    let left: [StoredItem] =
      ledger.items(under: CandidateKeys.prefix)
      + ledger.items(under: ReservedKeys.consumers()).filter(\.isMarker)
    return left.first.map { "\($0.key.text) outlives its rollout" }
  }

  /// Returns the staged folders in which two commits differ.
  func stagedFolders(from base: RolloutBranch.Commit, to commit: RolloutBranch.Commit) -> [String] {
    RolloutBranch.stagedFolders.filter { base.keys(under: $0) != commit.keys(under: $0) }
  }

  private var liveKeys: Keys {
    let items: [StoredItem] = RolloutBranch.folders.flatMap(ledger.items(under:))
    return Keys(uniqueKeysWithValues: items.map { ($0.key.text, $0.value.text) })
  }

  private func checkLiveKeys() {
    if liveKeys != head?.keys ?? [:] { fail(1, "the live keys are not those of the head") }
  }

  private func checkRejections(among keys: [String]) {
    let applied: String = ReservedKeys.commits(of: RolloutStage.source)
    let rejected: String = ReservedKeys.rejections(of: RolloutStage.source)
    for key in keys where key.hasPrefix(applied) || key.hasPrefix(rejected) {
      let id: Substring = key.suffix(40)
      if ledger.item(applied + id) != nil, ledger.item(rejected + id) != nil {
        fail(3, "commit \(id.suffix(2)) is both rejected and applied")
      }
    }
  }

  /// Checks invariant 4 for any instance that might read now, and that no candidate lacks a rollout.
  private func checkCandidate() {
    var overlaid: Keys = liveKeys
    let items: [StoredItem] = ledger.items(under: CandidateKeys.prefix)
    for item in items {
      guard case .change(let key) = CandidateKey(item.key) else { continue }
      overlaid[key.text] =
        if case .put(let value, _) = CandidateChange(stored: item.value) { value.text } else { nil }
    }
    for (prefix, selection) in selections where !selection.entries.isEmpty {
      let seen: Keys = overlaid.filter { $0.key.hasPrefix(prefix) }
      // A skip may apply later commits while the selection still exists.
      let selected: RolloutBranch.Commit? = stage.branch.commit(selection.commit)
      let wanted: RolloutBranch.Commit? =
        head?.number ?? 0 > selected?.number ?? 0 ? head : selected
      if seen != wanted?.keys(under: prefix) {
        fail(4, "the candidate of \(prefix) is not the commit of its selection")
      }
      if selection.attempt != record?.attempt { fail(8, "a selection outlives its rollout") }
    }
    if !items.isEmpty, record == nil || record?.phase == .failed {
      fail(8, "a candidate outlives its rollout")
    }
  }

  /// Checks invariants 2 and 7 for a commit that has gone live.
  private func checkApplication(
    of commit: RolloutBranch.Commit, after base: RolloutBranch.Commit, _ rollout: RolloutRecord?
  ) {
    let name: String = "commit \(commit.number + 1)"
    guard commit.isValid, commit.number > base.number, !isSuspended else {
      return fail(2, "\(name) is applied although it is invalid, old or suspended")
    }
    let folders: [String] = stagedFolders(from: base, to: commit)
    let key: String = ReservedKeys.commits(of: RolloutStage.source) + commit.id.text
    let result: RolloutOutcome.Result? = (ledger.item(key).flatMap(decoded) as CommitRecord?)?
      .rollout?.result
    defer {
      for folder in folders where result != .reverted {
        formerStates[folder, default: []].append(base.keys(under: folder))
      }
    }
    guard base.hasRollout, !folders.isEmpty else { return }
    stage.count("commits \(result?.rawValue ?? "")")
    switch result {
    case nil: fail(2, "\(name) bypasses the gate")
    case .reverted:
      if !folders.allSatisfy({ formerStates[$0]?.contains(commit.keys(under: $0)) == true }) {
        fail(2, "\(name) is taken for a way back")
      }
    case .skipped:
      if !decisions.contains(where: { skips($0, commit, after: base) }) {
        fail(2, "\(name) is skipped without a decision")
      }
    case .passed:
      guard let rollout, rollout.phase == .passed, rollout.skip == nil,
        let listed = rollout.commits.first(where: { $0.commit == commit.id }),
        Set(folders).isSubset(of: listed.folders)
      else { return fail(2, "\(name) is applied without having passed") }
      checkProof(of: commit, after: base, in: folders)
    }
  }

  private func skips(
    _ decision: RolloutDecision, _ commit: RolloutBranch.Commit, after base: RolloutBranch.Commit
  ) -> Bool {
    guard decision.action == .skip, let named = stage.branch.commit(decision.commit) else {
      return false
    }
    return named.id == commit.id || named.number > commit.number && decision.withEarlier == true
  }
}

extension StoredItem {
  var isMarker: Bool { key.reversed().starts(with: TrialMarker.suffix.utf8.reversed()) }
}
