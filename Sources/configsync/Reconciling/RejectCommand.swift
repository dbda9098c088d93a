import ArgumentParser
import Checkout
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

struct RejectCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reject", abstract: "Reject a commit, so that its changes stay out.",
    discussion: """
      Later commits wait while they contain any of its changes. Revert or fix it, or release it \
      with --undo. If the commit is staged, its rollout fails as with 'rollout abort'.

      Exits with 1 if the commit has already been applied or, with --undo, is not rejected.

      Examples:
        configsync reject 4f9d0c1 --reason 'breaks the load balancer'
        configsync reject --undo 4f9d0c1 --reason 'the load balancer is ready'
      """)

  @Argument(help: "The full commit ID, or any name that resolves to it in the repository.")
  var commit: String
  @Flag(help: "Release a rejected commit, and the later ones that wait for it.")
  var undo: Bool = false
  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var who: OperatorOptions
  @Flag(help: "Allow a source that does not exist in the store yet.") var new = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let name: String = who.name(cluster)
    let (source, id, wasStaged): (String, CommitID, Bool) = try await cluster.withClient { client in
      let source: String = try await who.source(in: client, isNew: new)
      let id: CommitID = try await resolve(in: source, of: client)
      let control = SourceOperator(EtcdConfigTarget(client), clock: .system)
      guard undo else {
        return (source, id, try await control.reject(id, of: source, by: name, reason: who.reason))
      }
      guard try await control.release(id, of: source, by: name, reason: who.reason) else {
        throw CommandFailure(
          .no, "nothing was changed: commit \(id.short) is not rejected in source \(source)")
      }
      if try await client.records().status(of: source)?.reconciler != nil {
        // Otherwise the next poll finds the release.
        _ = await cluster.session(of: client).sync(source)
      }
      return (source, id, false)
    }
    try form.show(["source": source, "commit": id.text, "by": name]) {
      guard !undo else { return print("commit \(id.short) is released in source \(source)") }
      print("commit \(id.short) is rejected, and source \(source) will skip it")
      print(
        (wasStaged ? "its rollout is aborted; " : "")
          + "later commits are held until one reverts or fixes it")
    }
  }

  /// The cluster knows the short ID of a rejected commit, so a release needs no clone.
  private func resolve(in source: String, of client: ConfigClient) async throws -> CommitID {
    if let whole = CommitID(commit) { return whole }
    if undo, commit.count >= HistoryPoint.shortestCommitID,
      case let known = try await client.records().latestRejections(of: source).keys.filter({
        $0.text.hasPrefix(commit)
      }), known.count == 1
    {
      return known[0]
    }
    return try repository.commit(named: commit)
  }
}
