import Checkout
import GitSource
import Reconciler
import RecordModel
import Records

extension SourceReport {
  var obstacles: String? { status.obstacles(now: ReconcilerClock.system.now()) }

  /// Names the source in a message, unless there can be no other.
  func introducing(_ message: String) -> String {
    let isOnly: Bool = source.isInCurrentCluster && status.scope.only.isAll
    return (isOnly ? "" : "source \(source.label): ") + source.addressing(message)
  }

  /// Describes the outcome for people.
  ///
  /// - Parameters:
  ///   - commit: the start of the commit's ID.
  ///   - subject: the commit's name in the message; nil for its short ID.
  func explanation(for commit: String, called subject: String? = nil) -> String {
    if let reason { return reason }
    let short: Substring = commit.prefix(9)
    let name: String = subject ?? String(short)
    let noun: String = subject ?? "the commit \(short)"
    func isOwn(_ id: CommitID) -> Bool { id.text.hasPrefix(commit.lowercased()) }
    switch outcome {
    case .live: return "\(name) is live"
    case .unseen, .waiting:
      return "the store has not reached \(name)" + (obstacles.map { ": " + $0 } ?? "")
    case .staged(let rollout):
      let id: CommitID? = rollout.record.commits.map(\.commit).first(where: isOwn)
      return "\(name) is staged, not live: \(rollout.description(of: id))"
    case .queued: return "\(name) is queued behind the rollout of an earlier commit"
    case .rolloutFailed(let rollout): return "\(name) is not live: \(rollout.description())"
    case .refused:
      let finding: String? = status.openRefusals.first { isOwn($0.record.facts.commit) }?
        .firstFinding
      return "\(noun) was refused: " + (finding.map { oneLine($0) + "; " } ?? "")
        + "'configsync show \(short)' has the details"
        + (isUnrelated
          ? ". The commit doesn't concern the source that refused it: "
            + SourceStatus.narrowingAdvice
          : "")
    case .skipped(let revision, let keys):
      return "\(noun) was skipped: a later commit changed \(Self.list(keys)) before it went live; "
        + "'configsync show \(revision)' has the details"
    case .rolledBack(_, let keys, let revert):
      return "\(noun) was "
        + (revert.map { "rolled back by \($0.short)" } ?? "undone by an emergency rollback")
        + (keys.isEmpty ? "" : " in " + Self.list(keys))
    case .removed: return "\(noun) was removed when the branch was rewritten"
    case .stopped(_, let reason):
      return "the store has a later commit, and its source is stopped: \(oneLine(reason))"
    case .unknown(let revision):
      return "not confirmed: \(noun) shares revision \(revision) with a later one, and the record "
        + "doesn't say whether all its values went live; 'configsync show \(revision)' has the details"
    }
  }

  /// Says what a source that has not seen a commit is waiting for.
  ///
  /// - Parameter start: the time after which a poll has surely begun after the command, in the format of RFC 3339.
  func advice(about commit: String, clone: GitRepository?, since start: String) -> String {
    let state: String = "source \(source.label) is at \(status.head?.commit.short ?? "no commit")"
    let position = BranchPosition(of: commit, for: status, in: clone)
    if let step: String = position?.advice, status.reconciler != nil || position?.isUnmerged == true
    {
      return state + ", and " + step
    }
    if status.reconciler == nil {
      return state
        + ", and has no reconciler, so run '\(status.scope.applyCommand(for: status.name))'"
    }
    if position == nil, lastPoll ?? "" > start {
      let branch: String? = status.branch == "HEAD" ? clone?.defaultBranch : status.branch
      return state
        + ". Check that the commit is pushed to \(branch ?? "its branch"); a squash or a rebase gives it another ID"
    }
    return state
      + ", and waits for its next poll; 'configsync sync --source \(status.name)' polls at once"
  }

  private static func list(_ keys: [String]) -> String { shortList(of: keys.map { oneLine($0) }) }
}
