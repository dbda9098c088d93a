package import Checkout
import RecordModel
import Records

/// The state of a wait after the latest poll of each cluster.
package struct WaitResult: Sendable {
  package enum Ending: Sendable {
    case live
    /// The payload is the source that decides.
    case blocked(SourceReport)
    /// No reachable source confirms some of the changes. The payload is the message.
    case unconfirmed(String)
    /// The payload is the first source that lacks the commit; nil if none has seen it, or if a cluster has yet to respond.
    case pending(SourceReport?)
  }

  package private(set) var ending: Ending = .pending(nil)
  let scope: WaitScope
  /// False while a cluster has neither responded nor failed.
  let isComplete: Bool
  /// The other clusters that have never responded.
  let gaps: [ClusterGroup.Gap]
  /// The current cluster's latest revision; nil if it is unknown.
  let latestRevision: Int64?
  private let names: UnconfirmedKeyNames

  init(
    of wait: CommitWait, readings: [ClusterPoll.Reading], gaps: [ClusterGroup.Gap],
    isComplete: Bool,
    latestRevision: Int64?
  ) {
    self.gaps = gaps
    names = UnconfirmedKeyNames(commit: wait.commit, clone: wait.clone)
    self.isComplete = isComplete
    self.latestRevision = latestRevision
    let reports: [SourceReport] = readings.flatMap(\.reports)
    let prefix: String? = readings.first?.prefix
    scope =
      wait.awaited == nil ? WaitScope(among: reports, under: prefix) : WaitScope(covering: reports)
    // No other source and no further wait can make up for a failure, so it comes first.
    if let blocked: SourceReport = scope.covered.first(where: wait.isBlocked) {
      ending = .blocked(blocked)
    } else if !isComplete {
      return
    } else if let prefix, scope.asked.isEmpty, !reports.isEmpty, Int64(wait.commit) == nil {
      let subject: String =
        wait.source.map { "source \($0) publishes no" }
        ?? "no source of this commit in this cluster publishes"
      ending = .unconfirmed(
        "\(subject) keys under \(prefix); 'configsync source list' shows their prefixes")
    } else if let open: SourceReport = scope.covered.first(where: \.outcome.isPending) {
      // It may still fail, which says more than that other keys are unconfirmed.
      ending = .pending(open)
    } else if !wait.isNarrowed, let doubt: String = doubt {
      ending = .unconfirmed(
        "not confirmed: \(doubt). To wait for only some sources, pass --source or --context")
    } else if !scope.covered.isEmpty || !gaps.isEmpty && wait.awaited != nil {
      ending = .live
    } else if let number = Int64(wait.commit), String(number) == wait.commit,
      number <= latestRevision ?? 0
    {
      ending = .live
    }
  }

  var isFinal: Bool { if case .pending = ending { false } else { true } }

  /// The current cluster's revision with the commit; nil if the wait covers none of its sources.
  private var revision: Int64? {
    scope.covered.filter(\.source.isInCurrentCluster).compactMap(\.outcome.liveRevision).max()
  }

  /// The covered sources for people, if none of them is in the current cluster; otherwise nil.
  package var otherSources: String? {
    revision == nil && !scope.covered.isEmpty ? scope.covered.map(\.source).names : nil
  }

  /// The changes that no source in the question confirms, as a clause; nil if there are none.
  var doubt: String? {
    if !scope.unconfirmedKeys.isEmpty {
      return "no reachable source publishes " + names.list(scope.unconfirmedKeys)
    }
    if !scope.unconfirmedDirectories.isEmpty {
      return "no source that was asked follows the changed directory "
        + shortList(of: scope.unconfirmedDirectories.map { $0.isEmpty ? "." : oneLine($0) })
    }
    return scope.isInDoubt
      ? "the commit concerns none of the sources, and their records don't say which keys it changes"
      : nil
  }

  /// Returns the revision of the current cluster that has a commit, or that is its latest if the commit doesn't concern it.
  ///
  /// - Returns: nil if the time is up.
  /// - Throws: `OperationError` unless the commit is live.
  package func confirmedRevision(of commit: String) throws(OperationError) -> Int64? {
    switch ending {
    case .live: return revision ?? (scope.covered.isEmpty ? Int64(commit) : latestRevision ?? 0)
    case .pending: return nil
    case .unconfirmed(let message): throw OperationError(.unknown, message)
    case .blocked(let report):
      throw OperationError(report.failure, report.introducing(report.explanation(for: commit)))
    }
  }

  /// The notes of a `wait` that has succeeded: the sources that it covered, and what it left out.
  package var remarks: [String] {
    let isPlain: Bool = scope.asked.allSatisfy {
      $0.source.isInCurrentCluster && $0.status.scope.only.isAll
    }
    let lagging: [ReachedSource] = scope.asked.filter { report in
      report.isUnrelated && !report.isOutside && report.outcome.liveRevision == nil
        && report.status.progress.waiting.contains { !$0.isUnrelated }
    }.map(\.source)
    let isSuperseded: Bool = scope.covered.contains {
      $0.status.head?.revision ?? 0 > $0.outcome.liveRevision ?? .max
    }
    return [
      isSuperseded ? "the store has later commits than \(names.commit.prefix(9))" : nil,
      isPlain ? nil : "waited for " + scope.covered.map(\.source).names,
      scope.unconfirmedKeys.isEmpty
        ? nil
        : "warning: the commit also changes keys that were not waited for: "
          + names.list(scope.unconfirmedKeys),
      scope.unconfirmedKeys.isEmpty ? doubt.map { "warning: " + $0 } : nil,
      lagging.isEmpty
        ? nil : "warning: the changes of other commits are not live yet in " + lagging.names,
    ].compactMap(\.self)
  }
}

extension SourceReport {
  /// The kind of failure of a wait that this source has ended.
  var failure: OperationError.Kind { if case .unknown = outcome { .unknown } else { .refused } }
}
