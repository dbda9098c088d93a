import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Records

struct LogCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "log", abstract: "List applied commits, latest first.",
    discussion: """
      Examples:
        configsync log -n 5
        configsync log /production/payments/
      """)

  @Argument(help: "Only list commits that changed a key with this prefix.")
  var prefix: String?
  @Option(help: "Only list commits from this source.")
  var source: String?
  @Option(name: [.long, .customShort("n")], help: "The maximum number of commits to list.")
  var limit = 50
  @OptionGroup var form: OutputOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let (shown, rest) = try await cluster.withReadingClient { [self] client in
      try await commits(in: client)
    }
    try form.show(shown.map { PrintedCommit(revision: $0.revision, $0) }) {
      let rows = shown.map { commit in
        let printed = PrintedCommit(revision: commit.revision, commit)
        let counts = commit.record.counts
        return [String(commit.revision)] + printed.cells
          + ["+\(counts.puts) -\(counts.deletes)", printableLine(printed.subject ?? "")]
      }
      // Most staged commits pass, so only the exceptions get a line.
      let details: [[String]] = shown.map { commit in
        guard let rollout = commit.record.rollout, rollout.result != .passed else { return [] }
        return ["    " + printableLine(rollout.summary)]
      }
      printTable(rows, coloring: 1, color.style(), details: details)
      if let rest { print(rest) }
    }
  }

  /// Returns the commits to print, and a line about the older ones if there are any.
  private func commits(in client: ConfigClient) async throws -> ([AppliedCommit], rest: String?) {
    if let source {
      try await client.checkSource(source, or: "run 'configsync source list' to see all sources")
    }
    guard let prefix else {
      let log: CommitLog = try await client.records().latestCommits(limit, of: source)
      let older: Int = log.total - log.commits.count
      return (log.commits, older > 0 ? "… and \(older) more" : nil)
    }
    let log: PrefixLog = try await PrefixLog(
      prefix: Array(prefix.utf8), source: source, limit: limit, from: client)
    warnOfUndecided(log.undecided, changing: "keys under '\(prefix)'")
    return (log.commits, log.hasMore ? "… and more" : nil)
  }
}
