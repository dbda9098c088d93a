import ConfigSyncClient
import GitSource
import Operations
import RecordModel
import Records

extension WaitCommand {
  /// Returns the prefix that `--consumers` stands for; nil without the flag, or if a relative name matches no key.
  func consumerPrefix(in client: ConfigClient) async throws -> String? {
    guard let consumers, !consumers.hasPrefix("/") else { return consumers }
    return try await KeyArgument(consumers).selection(in: client)?.prefix
  }

  /// Returns the tracker of the sources that the flags select.
  ///
  /// - Throws: `CommandFailure` if they select none.
  func tracker(of commit: String, in client: ConfigClient, clone: GitRepository?) async throws
    -> CommitTracker
  {
    var tracker = CommitTracker(of: commit, in: source, records: client.records(), clone: clone)
    guard mayBeCommit, let prefix: String = try await consumerPrefix(in: client),
      try await !tracker.narrow(to: ConfigKeys.folder(prefix)),
      // A number may be a revision, which needs no source.
      Int64(commit) == nil
    else { return tracker }
    let subject: String =
      source.map { "source \($0) publishes no" }
      ?? "no source of this commit in this cluster publishes"
    throw CommandFailure(
      .unknown,
      printableLine(
        "\(subject) keys under \(prefix); 'configsync source list' shows their prefixes"))
  }
}
