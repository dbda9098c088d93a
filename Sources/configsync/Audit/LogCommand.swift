import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Records

struct LogCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "log", abstract: "List the commits that the store has applied, newest first.",
    discussion: """
      Examples:
        configsync log -n 5
        configsync log /production/payments/
      """)

  @Argument(help: "Only commits that changed a key with this prefix.")
  var prefix: String?
  @Option(help: "Only commits of this source.")
  var source: String?
  @Option(name: [.long, .customShort("n")], help: "The number of commits to print.")
  var limit = 50
  @OptionGroup var form: OutputOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let log: CommitLog = try await cluster.withReadingClient { [prefix, source, limit] client in
      if let source {
        try await client.checkSource(source, or: "'configsync source list' names all")
      }
      guard let prefix else { return try await client.records().latestCommits(limit, of: source) }
      let changes = try await client.knownHistory(of: .prefix(Array(prefix.utf8)))
      let revisions = Set(changes.map(\.modRevision))
      return try await client.records().latestCommits(limit, of: source, among: revisions)
    }
    let shown: [AppliedCommit] = log.commits
    try form.show(shown.map { PrintedCommit(revision: $0.revision, $0) }) {
      let rows = shown.map { commit in
        let printed = PrintedCommit(revision: commit.revision, commit)
        let counts = commit.record.counts
        return [String(commit.revision)] + printed.cells
          + ["+\(counts.puts) -\(counts.deletes)", printableLine(printed.subject ?? "")]
      }
      printTable(rows, coloring: 1, color.style())
      if log.total > shown.count { print("… and \(log.total - shown.count) more") }
    }
  }
}
