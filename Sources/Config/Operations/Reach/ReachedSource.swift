import Checkout
import RecordModel
package import Records

/// A source that a commit reaches, and the cluster that has it.
package struct ReachedSource: Sendable {
  struct Identity: Hashable {
    let context: String?
    let source: String
  }

  package let status: SourceStatus
  let cluster: any ClusterConnection
  let isInCurrentCluster: Bool

  var id: Identity { Identity(context: cluster.context, source: status.name) }

  /// The source's name for people, with its context if that is not the current one.
  package var label: String { isInCurrentCluster ? status.name : qualifiedName }

  fileprivate var qualifiedName: String {
    status.name + (cluster.context.map { " in context \($0)" } ?? "")
  }

  /// Returns true if the source publishes a key. Without a filter, it answers for all keys of its files.
  func covers(_ key: ConfigPath) -> Bool { status.scope.only.isAll || status.publishes(key) }

  /// Makes the commands in a message about this source name it and its cluster.
  func addressing(_ message: String) -> String {
    PrintedCommands(source: status.name, context: cluster.context).completing(message)
  }

  /// Returns the command that waits for a commit in only this source.
  func waitCommand(for commit: CommitID) -> String {
    "configsync wait \(commit.short) --source \(status.name)"
      + (cluster.context.map { " --context " + $0 } ?? "")
  }
}

extension [ReachedSource] {
  /// The names for people, such as "sources a, b". If one is in another cluster, each has its context.
  var names: String {
    let isLocal: Bool = allSatisfy(\.isInCurrentCluster)
    return (count == 1 ? "source " : "sources ")
      + shortList(of: map { isLocal ? $0.status.name : $0.qualifiedName })
  }
}
