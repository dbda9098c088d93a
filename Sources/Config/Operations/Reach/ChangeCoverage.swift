package import RecordModel
import Records

/// The sources whose keys a commit changes, and the keys that a wait for them leaves out.
package struct ChangeCoverage: Sendable {
  /// The sources whose keys change. The one that the commit was made for comes first.
  let changed: [ReachedSource]
  /// The sources to wait for.
  package let awaited: [ReachedSource]
  /// The changed keys that no awaited source publishes.
  package let uncovered: [ConfigPath]
  private let keys: [ConfigPath]
  private let reach: ReachedSources

  package init(of keys: [ConfigPath], among reach: ReachedSources) {
    self.init(of: keys, among: reach, including: nil)
  }

  /// Does the same, but counts the chosen source as changed, whatever the keys are.
  package init(includingChosen keys: [ConfigPath], among reach: ReachedSources) {
    self.init(of: keys, among: reach, including: reach.chosen?.id)
  }

  private init(
    of keys: [ConfigPath], among reach: ReachedSources, including own: ReachedSource.Identity?
  ) {
    self.keys = keys
    self.reach = reach
    changed = reach.all.filter {
      $0.id == own || $0.status.scope.only.isAll || keys.contains(where: $0.covers)
    }
    awaited = changed.filter { $0.isInCurrentCluster || !reach.group.isNarrowed }
    uncovered = keys.uncovered(by: awaited)
  }

  /// The filters with which reconcilers validate the commit. Those of unseen clusters are unknown, so the whole
  /// repository stands in for them.
  var filters: [KeyFilter] {
    keys.uncovered(by: changed).isEmpty && !changed.isEmpty
      ? changed.map(\.status.scope.only) : [.all]
  }

  /// True if a cluster that the wait should cover may publish the uncovered keys, and can't be asked.
  private var dependsOnUnreachableCluster: Bool {
    !uncovered.isEmpty && (!reach.hasChosenSource || !reach.gaps.isEmpty && !reach.group.isNarrowed)
  }

  /// The warning that names the uncovered keys; nil if there are none, or if no source is known at all.
  package var warning: String? {
    guard !uncovered.isEmpty, !reach.all.isEmpty else { return nil }
    let start: String =
      if reach.peerFailure != nil {
        "the other sources can't be read, so these keys can't be confirmed: "
      } else if reach.group.others.isEmpty || reach.group.isNarrowed {
        "this cluster doesn't publish "
      } else if dependsOnUnreachableCluster {
        "no reachable cluster publishes "
      } else {
        "no cluster in the group publishes "
      }
    return start + shortList(of: uncovered.map(\.text))
  }

  /// Returns the changed keys that none of some sources confirms.
  func keys(unconfirmedBy sources: [ReachedSource]) -> [ConfigPath] { keys.uncovered(by: sources) }

  /// Returns the end of a message that names the sources of a wait; empty if there could be no others.
  func remark(naming sources: [ReachedSource]) -> String {
    guard !sources.isEmpty, reach.all.count > 1 || !reach.hasChosenSource || !uncovered.isEmpty
    else { return "" }
    return " (\(sources.names))"
  }

  /// Returns the command that waits for the same sources.
  func waitCommand(for commit: CommitID) -> String {
    if awaited.count == 1, reach.all.count > 1 { return awaited[0].waitCommand(for: commit) }
    let context: String? = reach.group.isNarrowed ? reach.group.current.context : nil
    return "configsync wait " + commit.short + (context.map { " --context " + $0 } ?? "")
  }
}

extension [ConfigPath] {
  func uncovered(by sources: [ReachedSource]) -> [ConfigPath] {
    filter { key in !sources.contains { $0.covers(key) } }
  }
}
