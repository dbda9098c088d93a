import Checkout
package import GitSource
import Reconciler
package import RecordModel
package import Records
import Synchronization

/// The wait for a commit, which all commands share. It only reads records, and `WaitResult` decides when it ends.
package struct CommitWait: Sendable {
  /// Returns the prefix that limits the question; nil if it names no keys yet.
  package typealias Prefix = @Sendable () async throws -> String?

  /// The progress after which a commit that is not live is waited for no longer.
  enum Goal: Equatable {
    case live
    /// The commit is staged or queued.
    case staged
    /// The reconciler has seen the commit, and these files are still live.
    case seen(on: LiveFiles)
  }

  private enum ClusterState {
    case silent
    case read(ClusterPoll.Reading)
    case unreachable(ClusterGroup.Gap)
  }

  /// The latest state of each cluster. Each has a task of its own, so that a slow one delays no other.
  private final class Clusters: Sendable {
    let states: Mutex<[ClusterState]>
    let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(count: Int) { states = Mutex(Array(repeating: .silent, count: count)) }

    func set(_ state: ClusterState, at index: Int) {
      states.withLock { $0[index] = state }
      changes.continuation.yield()
    }
  }

  static let pollInterval: Duration = .milliseconds(250)

  /// The start of a commit's ID, or a revision number.
  let commit: String
  let group: ClusterGroup
  let clone: GitRepository?
  private var deadline: ContinuousClock.Instant
  private(set) var progress: WaitProgress
  /// These limit the question to one source, and to some keys, of the current cluster.
  package var source: String?
  package var prefix: Prefix?
  /// The sources to wait for, if the command has planned the commit. Those of the current cluster are asked to sync.
  var awaited: [ReachedSource]?
  /// The states of a source that end the wait for a commit that they hold.
  var halts: [StateRecord.Kind] = []
  var goal: Goal = .live
  /// Polls are timed in whole seconds, so only one after this time has surely begun after the command.
  private let startTime: String = timestamp(secondsSince1970: ReconcilerClock.system.now() + 1)

  package init(
    for commit: String, in group: ClusterGroup, clone: GitRepository?,
    until deadline: ContinuousClock.Instant, progress: WaitProgress
  ) {
    self.commit = commit
    self.group = group
    self.clone = clone
    self.deadline = deadline
    self.progress = progress
  }

  package static func mayBeCommit(_ name: String) -> Bool {
    name.count >= 7 && name.allSatisfy(\.isHexDigit)
  }

  /// True if the user has limited the question, so that it leaves out the other changed keys.
  var isNarrowed: Bool { group.isNarrowed || source != nil || prefix != nil }

  /// Polls until the result is final or the time is up. Each cluster is read at least once.
  package func run() async throws -> WaitResult {
    let polls: [ClusterPoll] = polls()
    let clusters = Clusters(count: polls.count)
    return try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask {
        defer { clusters.changes.continuation.finish() }
        try await withThrowingTaskGroup(of: Void.self) { inner in
          for (index, poll) in polls.enumerated() {
            inner.addTask { try await follow(poll) { clusters.set($0, at: index) } }
          }
          for try await _ in inner {}
        }
      }
      defer { tasks.cancelAll() }
      var last: WaitResult = result(of: polls.map { _ in .silent }, from: polls)
      for await _ in clusters.changes.stream {
        last = result(of: clusters.states.withLock { $0 }, from: polls)
        if last.isFinal { break }
        describe(last)
      }
      if !last.isFinal { try await tasks.waitForAll() }
      if case .live = last.ending, awaited == nil,
        last.scope.covered.contains(where: \.status.followsCheckout), clone?.hasRemote == true
      {
        progress.note(.remark("note: the cluster is 'configsync dev'"))
      }
      for gap in last.gaps { progress.note(.remark("warning: " + gap.warning)) }
      return last
    }
  }

  /// Reads the records once more, after the wait has succeeded.
  ///
  /// - Returns: false if the cluster doesn't respond.
  /// - Throws: `OperationError` if the commit was rolled back or removed since.
  package func isStillLive() async throws -> Bool {
    var again: CommitWait = self
    again.deadline = .now
    again.progress = WaitProgress { _ in }
    let result: WaitResult = try await again.run()
    if case .blocked = result.ending { _ = try result.confirmedRevision(of: commit) }
    return result.isComplete
  }

  /// Returns the sources that a commit concerns and that lack it, once any source of a cluster has seen it.
  package static func pendingSources(
    of commit: CommitID, in records: RecordReader, clone: GitRepository?
  ) async throws -> [String] {
    let wait = CommitWait(
      for: commit.text, in: ClusterGroup(current: ClusterSession(records: records)), clone: clone,
      until: .now, progress: WaitProgress { _ in })
    return try await wait.run().scope.covered.filter { $0.outcome.appliedRevision == nil }
      .map(\.status.name)
  }

  /// Returns true if a covered source ends the wait without the commit.
  func isBlocked(by report: SourceReport) -> Bool {
    let isSeenEnough = report.status.liveFiles.map(Goal.seen) == goal
    return switch report.outcome {
    case .live: false
    case .unseen: report.state(among: halts) != nil
    case .waiting: report.state(among: halts) != nil || isSeenEnough
    case .staged, .queued: goal == .staged || isSeenEnough
    case .refused, .rolloutFailed, .skipped, .rolledBack, .removed, .stopped, .unknown: true
    }
  }

  private func polls() -> [ClusterPoll] {
    if let awaited {
      return awaited.uniqued(by: \.cluster.context).map { first in
        ClusterPoll(
          wait: self, cluster: first.cluster, isCurrent: first.isInCurrentCluster,
          names: awaited.filter { $0.cluster.context == first.cluster.context }.map(\.status.name))
      }
    }
    // A revision has a meaning only in its cluster.
    let isCommit: Bool =
      Self.mayBeCommit(commit) && (Int64(commit) == nil || (try? clone?.resolve(commit)) != nil)
    return [
      ClusterPoll(wait: self, cluster: group.current, isCurrent: true, names: source.map { [$0] })
    ]
      + (isNarrowed || !isCommit ? [] : group.others).map {
        ClusterPoll(wait: self, cluster: $0, isCurrent: false, names: nil)
      }
  }

  private func follow(_ poll: ClusterPoll, report: @escaping @Sendable (ClusterState) -> Void)
    async throws
  {
    do {
      try await poll.cluster.follow { session in
        guard poll.isCurrent else { return try await repeating(poll, in: session, report: report) }
        try await progress.watching(session) {
          var synced: ClusterPoll = poll
          // A user who may not ask for a sync waits for the next poll.
          for name in awaited == nil ? [] : poll.names ?? [] where await session.sync(name) != nil {
            synced.synced.insert(name)
          }
          try await repeating(synced, in: session, report: report)
        }
      }
    } catch  where !poll.isCurrent {
      try Task.checkCancellation()
      report(.unreachable(.init(context: poll.cluster.context, error: error)))
    }
  }

  /// - Throws: the first error of another cluster that has never responded, and any lasting one of the current cluster.
  private func repeating(
    _ first: ClusterPoll, in session: ClusterSession, report: (ClusterState) -> Void
  ) async throws {
    var poll: ClusterPoll = first
    while true {
      do {
        poll =
          poll.isCurrent
          ? try await poll.next(in: session)
          : try await group.ask(session) { [poll] in try await poll.next(in: $0) }
        if let reading: ClusterPoll.Reading = poll.last { report(.read(reading)) }
      } catch  where poll.isCurrent ? session.isTransient(error) : poll.last != nil {
        try Task.checkCancellation()
        progress.note(.silence("\(error)"))
      }
      if .now >= deadline { return }
      try await Task.sleep(for: Self.pollInterval)
    }
  }

  private func result(of states: [ClusterState], from polls: [ClusterPoll]) -> WaitResult {
    var readings: [ClusterPoll.Reading] = []
    var gaps: [ClusterGroup.Gap] = []
    var latest: Int64?
    for (state, poll) in zip(states, polls) {
      switch state {
      case .silent: continue
      case .unreachable(let gap): gaps.append(gap)
      case .read(let reading):
        readings.append(reading)
        if poll.isCurrent { latest = reading.revision }
      }
    }
    return WaitResult(
      of: self, readings: readings, gaps: gaps,
      isComplete: readings.count + gaps.count == polls.count, latestRevision: latest)
  }

  /// Tells the user why the wait continues.
  private func describe(_ result: WaitResult) {
    guard case .pending(let open) = result.ending else { return }
    let short: Substring = commit.prefix(9)
    guard let open else {
      if Int64(commit) != nil {
        return progress.note(.silence("the store has not reached \(commit)"))
      }
      guard result.scope.covered.isEmpty, result.isComplete else { return }
      let known: [SourceReport] = result.scope.asked.filter(\.origin.isInClone)
      return progress.note(.delay(absence(from: known.isEmpty ? result.scope.asked : known)))
    }
    let isApplied: Bool = result.scope.covered.contains { $0.outcome.liveRevision != nil }
    if open.reason == nil, [.unseen, .waiting].contains(open.outcome) {
      guard isApplied, awaited == nil, open.source.isInCurrentCluster else {
        return progress.note(.delay(absence(from: [open])))
      }
      return progress.note(
        .delay(
          "source \(open.status.name) follows the same repository and has not applied \(short)"
            + (open.obstacles.map { ": " + $0 } ?? "") + ". To wait for one source, pass --source"))
    }
    let message: String = open.introducing(open.explanation(for: commit))
    progress.note(open.outcome == .waiting ? .delay(message) : .obstacle(message))
  }

  private func absence(from reports: [SourceReport]) -> String {
    let start: String = "the store has not reached \(commit.prefix(9)): "
    guard !reports.isEmpty else {
      return start
        + "it has no source\(source.map { " '\($0)'" } ?? "") yet; see 'configsync source list'"
        + (source == nil || group.others.isEmpty
          ? "" : ". For another cluster's source, add its --context")
    }
    // Before the quiet period has ended, nobody reads the advice, for which Git may have to run.
    let clone: GitRepository? = progress.isQuiet && .now + .seconds(1) < deadline ? nil : clone
    return start
      + reports.map {
        $0.source.addressing(
          $0.obstacles ?? $0.advice(about: commit, clone: clone, since: startTime))
      }.joined(separator: "; ")
  }
}
