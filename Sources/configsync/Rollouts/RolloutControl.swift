import Checkout
import ConfigSyncClient
import Daemon
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import StoreModel

/// Carries out an operator's change to the rollout of one source.
struct RolloutControl: Sendable {
  /// The length from which a hexadecimal name is taken for an abbreviated commit ID.
  private static let shortestID: Int = 7
  /// Pause between two reads of a result.
  static let pollInterval: Duration = .milliseconds(100)

  let client: ConfigClient
  let source: String
  let options: RolloutChangeOptions
  /// The time at which the command stops waiting for the reconciler.
  let deadline: ContinuousClock.Instant

  init(client: ConfigClient, source: String, options: RolloutChangeOptions) {
    self.client = client
    self.source = source
    self.options = options
    deadline = .now + options.timeout.duration
  }

  func approve(_ name: String) async throws -> RolloutChange {
    let commit: CommitID = try await resolve(name)
    guard let rollout = try await client.records().rollouts(of: source).current,
      rollout.phase == .approval,
      let listed: RolloutRecord.Commit = rollout.record.commits.first(where: {
        $0.members.contains(commit)
      })
    else { throw try await refusal(of: commit, "is not awaiting approval") }
    // The listed commit is the last with staged changes, so a later one has no others.
    guard listed.members.drop(while: { $0 != listed.commit }).contains(commit) else {
      throw CommandFailure(
        .no,
        "commit \(commit.short) can only go live together with \(listed.commit.short); approve that one to approve both"
      )
    }
    var request: RolloutDecision = decision(.approve, listed.commit)
    request.attempt = rollout.record.attempt
    request.step = rollout.record.step
    try await submit(request, within: options.timeout.duration)
    let step: String = "step \(rollout.record.step) of \(rollout.record.settings.steps.count)"
    var result: RolloutChange = change("approve", commit, "approved \(step) for \(commit.short)")
    result.step = rollout.record.step
    return result
  }

  func skip(_ name: String, withEarlier: Bool) async throws -> RolloutChange {
    let commit: CommitID = try await resolve(name)
    var request: RolloutDecision = decision(.skip, commit)
    request.withEarlier = withEarlier ? true : nil
    try await submit(request, within: options.timeout.duration)
    // Success means that the commit is live, and only its record shows that.
    var wait = CommitWait(
      for: commit.text, in: ClusterGroup(current: options.cluster.session(of: client)), clone: nil,
      until: deadline, progress: WaitProgress { _ in })
    wait.source = source
    guard let revision = try await wait.run().confirmedRevision(of: commit.text) else {
      throw CommandFailure(
        .unknown,
        "the reconciler accepted the skip, but \(commit.short) is not live after \(options.timeout): "
          + "see 'configsync status'")
    }
    var result = change(
      "skip", commit, "skipped the rollout; applied \(commit.short) as revision \(revision)")
    result.revision = revision
    return result
  }

  func abort(_ name: String) async throws -> RolloutChange {
    let commit: CommitID = try await resolve(name)
    let control: SourceOperator = SourceOperator(EtcdConfigTarget(client), clock: .system)
    let (by, reason): (String, String) = (options.operatorName, options.reason ?? "")
    if try await !control.abort(commit, of: source, by: by, reason: reason) {
      switch try await outcome(of: commit) {
      // A queued commit may be staged at any moment, which a rejection allows for.
      case .queued, .staged:
        guard try await control.reject(commit, of: source, by: by, reason: reason) else {
          return change("abort", commit, "rejected \(commit.short) before its rollout started")
        }
      case .unseen, .waiting, .live, .refused, .rolloutFailed, .skipped, .rolledBack, .removed,
        .stopped, .unknown:
        guard try await control.finishAbort(of: commit, in: source) else {
          throw try await refusal(of: commit, "is not staged")
        }
      }
    }
    try await awaitWithdrawal()
    // The abort has succeeded, even if the consumers can't be read.
    for line in (try? await client.strayProcesses(seenBy: options.cluster.operatorName)) ?? [] {
      printError("configsync: " + printableLine(line))
    }
    return change(
      "abort", commit, "aborted the rollout of \(commit.short); the live keys are unchanged")
  }

  func retry(_ name: String?) async throws -> RolloutChange {
    let commit: CommitID = if let name { try await resolve(name) } else { try await latestHeld() }
    try await submit(decision(.retry, commit), within: options.timeout.duration)
    return change(
      "retry", commit,
      "lifted the hold on \(commit.short); follow it with 'configsync rollout status'")
  }

  /// Waits until no canary is selected. Without write permission for candidates, an operator leaves
  /// that to the reconciler.
  private func awaitWithdrawal() async throws {
    repeat {
      guard let rollout = try await client.records().rollouts(of: source).current,
        rollout.phase == .failed
      else { return }
      var remaining: Int = 0
      for followed in rollout.record.prefixes where followed.instances > 0 {
        do {
          remaining += try await client.range(.key(CandidateKeys.selection(for: followed.prefix)))
            .items.count
        } catch let error as ClientError where error.cause == .permissionDenied {
          return printError(
            "configsync: note: this user can't verify that the canaries were released")
        }
      }
      if remaining == 0 { return }
      try await Task.sleep(for: RolloutControl.pollInterval)
    } while .now < deadline
    throw CommandFailure(
      .unknown,
      "the commit is rejected and won't go live, but no reconciler withdrew it within "
        + "\(options.timeout). Canaries keep it until a reconciler runs, an administrator repeats this command, or their selection expires"
    )
  }

  /// Returns the commit that a retry without one is for.
  private func latestHeld() async throws -> CommitID {
    // A fix that was just pushed must be part of the retry.
    if try await client.records().status(of: source)?.reconciler != nil {
      _ = try await client.sync(source, by: options.operatorName, timeout: options.timeout)
    }
    guard let commit = try await client.records().latestHeldCommit(of: source) else {
      throw CommandFailure(.no, "source \(source) has no failed rollout to retry")
    }
    return commit
  }

  func outcome(of commit: CommitID) async throws -> SourceOutcome {
    try await client.records().outcome(of: commit.text, in: source)
  }

  /// Returns the commit that a name stands for. Commits that the store knows need no repository.
  private func resolve(_ name: String) async throws -> CommitID {
    if let whole = CommitID(name) { return whole }
    if name.count >= RolloutControl.shortestID, name.allSatisfy(\.isHexDigit) {
      let found: Set<CommitID> = try await client.records().knownCommits(
        startingWith: name.lowercased(), in: source)
      guard found.count <= 1 else {
        throw CommandFailure(.unknown, "'\(name)' is ambiguous: it matches \(found.count) commits")
      }
      if let known = found.first { return known }
      // Outside a clone, the store's knowledge is the whole answer.
      if let local = try? options.repository.open().resolve(name) { return local }
      throw CommandFailure(.no, "source \(source) has no commit \(name)")
    }
    do {
      return try options.repository.open().resolve(name)
    } catch let error as GitError {
      throw CommandFailure(.unknown, "\(error)")
    }
  }

  /// Returns the error for a commit that is in the wrong state, which names its actual one.
  private func refusal(of commit: CommitID, _ fact: String) async throws -> CommandFailure {
    let state: String =
      switch try await outcome(of: commit) {
      case .live, .stopped, .unknown:
        "it has already been applied. To revert it, run 'configsync rollback \(commit.short)'"
      case .staged(let rollout), .rolloutFailed(let rollout): rollout.description(of: commit)
      case .queued: "it is queued behind the rollout of an earlier commit"
      case .refused: "it was refused or rejected"
      case .skipped: "a later commit replaced it before it went live"
      case .rolledBack(_, _, nil): "it was undone by an emergency rollback"
      case .rolledBack: "it was rolled back"
      case .removed: "it was removed when the branch was rewritten"
      case .unseen, .waiting: "it is not part of a rollout of source \(source)"
      }
    return CommandFailure(.no, printableLine("commit \(commit.short) \(fact): \(state)"))
  }

  private func decision(_ action: RolloutDecision.Action, _ commit: CommitID) -> RolloutDecision {
    RolloutDecision(
      action, commit: commit, by: options.operatorName, reason: options.reason,
      time: Date().formatted(.iso8601))
  }

  private func change(_ action: String, _ commit: CommitID, _ message: String) -> RolloutChange {
    RolloutChange(
      source: source, commit: commit, action: action, by: options.operatorName, message: message)
  }
}
