import Checkout
package import GitSource
import Reconciler
import RecordModel
import Records
import Synchronization

/// The first part of `wait`: until the sources have a commit, or until the store has a revision.
package final class StoreWait: Sendable {
  /// A message for the user.
  package enum Notice: Equatable, Sendable {
    /// The reason why the wait continues.
    case obstacle(String)
    /// The same, if it is worth a message only once it has outlasted an ordinary poll.
    case delay(String)
    /// The same, if it is worth a message only at the timeout.
    case silence(String)
    case remark(String)
  }

  /// Returns the prefix that the consumers' part of the wait is for; nil if it names no keys yet.
  package typealias ConsumerPrefix = @Sendable () async throws -> String?

  private struct Memory {
    /// The result of the one sync that a source is asked for.
    var syncs: [String: Bool] = [:]
    /// The checkout of `configsync dev`, once the store has a source; the inner value is nil for a real cluster.
    var checkout: FollowedCheckout??
    /// The number of looks, by the label of a source; the current cluster has the empty one.
    var looks: [String: Int] = [:]
    /// The commit that each source had when it was first found to be behind.
    var firstHeads: [String: String] = [:]
  }

  /// The number of the look that searches far back, since a commit that stays unknown may have shared a revision long ago.
  private static let thoroughLook: Int = 5

  /// A revision number, or the start of a commit's ID.
  let name: String
  let source: String?
  let consumers: ConsumerPrefix?
  let clone: GitRepository?
  let tell: @Sendable (Notice) -> Void
  /// Polls are timed in whole seconds, so only one after this time has surely begun after the command.
  private let startTime: String = timestamp(secondsSince1970: ReconcilerClock.system.now() + 1)
  private let memory: Mutex<Memory> = .init(Memory())

  /// - Parameter source: nil for every source of the commit's repository.
  package init(
    for name: String, in source: String? = nil, consumers: ConsumerPrefix? = nil,
    clone: GitRepository?, tell: @escaping @Sendable (Notice) -> Void
  ) {
    self.name = name
    self.source = source
    self.consumers = consumers
    self.clone = clone
    self.tell = tell
  }

  package static func mayBeCommit(_ name: String) -> Bool {
    name.count >= 7 && name.allSatisfy(\.isHexDigit)
  }

  var shortName: Substring { name.prefix(9) }

  /// Returns the commit's fate in the current cluster, and says why it is still open.
  ///
  /// - Throws: `OperationError` if the commit will not go live.
  func look(in session: ClusterSession) async throws -> CommitFate {
    switch try await checkout(in: session.records)?.progress(
      of: name, in: session.records, now: ReconcilerClock.system.now())
    {
    case .served(let applied):
      if clone?.hasRemote == true { tell(.remark("note: the cluster is 'configsync dev'")) }
      return .live(revision: applied)
    case .failed(let reason): throw OperationError(.refused, reason)
    case .waiting(let reason):
      tell(.delay(reason))
      return .pending
    case nil: return try await lookInOrder(in: session)
    }
  }

  /// Returns the tracker of the sources that the flags select.
  ///
  /// - Throws: `OperationError` if they select none.
  func tracker(in records: RecordReader) async throws -> CommitTracker {
    var tracker = CommitTracker(of: name, in: source, records: records, clone: clone)
    guard Self.mayBeCommit(name), let prefix: String = try await consumers?(),
      try await !tracker.narrow(to: prefix),
      // A number may be a revision, which needs no source.
      Int64(name) == nil
    else { return tracker }
    let subject: String =
      source.map { "source \($0) publishes no" }
      ?? "no source of this commit in this cluster publishes"
    throw OperationError(
      .unknown, "\(subject) keys under \(prefix); 'configsync source list' shows their prefixes")
  }

  /// Returns nil unless the commit's source is that of `configsync dev`.
  private func checkout(in records: RecordReader) async throws -> FollowedCheckout? {
    if let known: FollowedCheckout? = memory.withLock({ $0.checkout }) { return known }
    guard Self.mayBeCommit(name) else { return nil }
    let statuses: [SourceStatus] = try await CommitTracker(
      of: name, in: source, records: records, clone: nil
    ).statuses()
    let found: FollowedCheckout? = statuses.lazy.compactMap { [clone] in
      FollowedCheckout(of: $0, clone: clone)
    }.first
    if statuses.contains(where: { $0.head != nil }) {
      memory.withLock { $0.checkout = .some(found) }
    }
    return found
  }

  /// Does the same as `look` for sources whose branches only advance.
  private func lookInOrder(in session: ClusterSession) async throws -> CommitFate {
    let tracker: CommitTracker = try await tracker(in: session.records)
    let fate: CommitFate =
      Self.mayBeCommit(name)
      ? try await tracker.fate(searching: nextSearchLimit()) { await isInSync($0, in: session) }
      : .pending
    switch fate {
    case .live: break
    case .superseded: tell(.remark("the store has later commits than \(shortName)"))
    case .staged, .queued: tell(.obstacle(description(of: fate, in: [])))
    case .undecided(let other):
      let problems: String? = try await session.records.status(of: other)?.currentObstacles
      tell(
        .obstacle(
          "source \(other) follows the same repository and has not applied \(shortName)"
            + (problems.map { ": " + $0 } ?? "") + ". To wait for one source, pass --source"))
    case .pending:
      guard let number = Int64(name), String(number) == name else {
        if let reason = try await absence(from: tracker.statuses(), in: session) {
          tell(.delay(reason))
        }
        break
      }
      tell(.silence("the store has not reached \(name)"))
      if try await number <= session.latestRevision() { return .live(revision: number) }
    case .refused, .rolloutFailed, .withdrawn, .removed, .stopped:
      throw OperationError(.refused, description(of: fate, in: try await tracker.statuses()))
    }
    return fate
  }

  /// Describes a fate for people.
  ///
  /// - Parameter sources: those that may have refused the commit.
  func description(of fate: CommitFate, in sources: [SourceStatus]) -> String {
    func isOwn(_ commit: CommitID) -> Bool { commit.text.hasPrefix(name.lowercased()) }
    switch fate {
    case .live, .superseded: return "\(shortName) is live"
    case .pending, .undecided: return "the store has not reached \(shortName)"
    case .staged(let rollout):
      let id: CommitID? = rollout.record.commits.map(\.commit).first(where: isOwn)
      return "\(shortName) is staged, not live: \(rollout.description(of: id))"
    case .queued: return "\(shortName) is queued behind the rollout of an earlier commit"
    case .rolloutFailed(let rollout): return "\(shortName) is not live: \(rollout.description())"
    case .refused:
      let refusal: RefusedCommit? = sources.flatMap(\.openRefusals).first {
        isOwn($0.record.facts.commit)
      }
      let finding: String? = refusal?.firstFinding
      return "the commit \(shortName) was refused: " + (finding.map { oneLine($0) + "; " } ?? "")
        + "'configsync show \(shortName)' has the details"
        + (refusal?.record.isUnrelated == true
          ? ". The commit doesn't concern the source that refused it: "
            + SourceStatus.narrowingAdvice
          : "")
    case .withdrawn: return "the commit \(shortName) was undone by an emergency rollback"
    case .removed: return "the commit \(shortName) was removed when the branch was rewritten"
    case .stopped(let reason):
      return "the store has a later commit, and its source is stopped: \(oneLine(reason))"
    }
  }

  /// Says what `status` knows about sources that have not seen the commit; nil if it has arrived since the last look.
  func absence(from sources: [SourceStatus], in session: ClusterSession) async throws -> String? {
    guard !sources.contains(where: { $0.head?.commit.text == name }) else { return nil }
    let start: String = "the store has not reached \(shortName): "
    guard !sources.isEmpty else {
      return start
        + "it has no source\(source.map { " '\($0)'" } ?? "") yet; see 'configsync source list'"
    }
    let obstacles: [String] = sources.compactMap(\.currentObstacles)
    guard obstacles.isEmpty else { return start + obstacles.joined(separator: "; ") }
    var states: [String] = []
    for status in sources {
      let poll: String? = try await status.lastPoll(
        now: ReconcilerClock.system.now(), secondsSinceRenewal: session.secondsSinceRenewal)
      states.append(
        "source \(status.name) is at \(status.head?.commit.short ?? "no commit")"
          + advice(for: status, lastPoll: poll))
    }
    return start + states.joined(separator: "; ")
  }

  private func advice(for status: SourceStatus, lastPoll: String?) -> String {
    let branch: String =
      status.branch.flatMap { $0 == "HEAD" ? clone?.defaultBranch : $0 } ?? "its branch"
    let position = BranchPosition(of: name, for: status, in: clone)
    if let step: String = position?.advice, status.reconciler != nil || position?.isUnmerged == true
    {
      return ", and " + step
    }
    if status.reconciler == nil {
      return ", and has no reconciler, so run '\(status.scope.applyCommand(for: status.name))'"
    }
    if position == nil, lastPoll ?? "" > startTime {
      return ". Check that the commit is pushed to \(branch)"
    }
    let head: String = status.head?.commit.text ?? ""
    let hasMoved: Bool = memory.withLock { memory in
      if memory.firstHeads[status.name] == nil { memory.firstHeads[status.name] = head }
      return memory.firstHeads[status.name] != head
    }
    // It may be working through commits that it has fetched.
    return hasMoved
      ? ""
      : ", and waits for its next poll; 'configsync sync --source \(status.name)' polls at once"
  }

  func nextSearchLimit(in label: String = "") -> Int? {
    memory.withLock { memory in
      memory.looks[label, default: 0] += 1
      return memory.looks[label] == Self.thoroughLook ? nil : CommitFate.recentEntries
    }
  }

  private func isInSync(_ other: String, in session: ClusterSession) async -> Bool {
    if let known: Bool = memory.withLock({ $0.syncs[other] }) { return known }
    tell(
      .obstacle(
        "source \(other) follows the same repository and has not applied \(shortName). Outside a clone, only a sync can show whether it has to"
      ))
    // A user who may not ask for a sync keeps waiting.
    let isSynced: Bool = await session.sync(other)?.outcome == .synced
    memory.withLock { $0.syncs[other] = isSynced }
    return isSynced
  }
}

extension SourceStatus {
  fileprivate var currentObstacles: String? { obstacles(now: ReconcilerClock.system.now()) }
}
