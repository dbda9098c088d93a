import ConfigSyncClient
import Daemon
import Reconciler
import RecordModel
import Records

extension ClusterOptions {
  /// Asks before a source that `--source` names gets the commits of another branch. Without that flag, the
  /// reconciler refuses them.
  func confirmBranch(of source: GitConfigSource, named name: String?, in client: ConfigClient)
    async throws
  {
    // Pipelines apply detached commits, which leave the source on its branch.
    guard let name, source.branch != nil || Confirmation.canAsk else { return }
    let recorded: String? = try await client.records().status(of: name)?.headRecord?.branch
    guard let follows: String = source.otherBranch(than: recorded) else { return }
    let current: String = follows == "HEAD" ? "the default branch" : "the branch '\(follows)'"
    let effect: String =
      source.branch.map { "switches it to '\($0)'" }
      ?? "applies a commit that may not be on that branch"
    try Confirmation(
      warning: "source \(name) of \(label) follows \(current), and this \(effect)",
      question: "Publish these commits"
    ).ask()
  }
}
