import ArgumentParser
import ConfigSyncClient
import RecordModel
import Records

struct LogCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "log", abstract: "List applied commits, latest first.",
    discussion: """
      --since and --until take a revision, a commit, or a time such as \(TimeInput.examples). \
      They refer to the time at which a change went live, and include both ends.

      Examples:
        configsync log -n 5
        configsync log /production/payments/ --since 7d --author ada
      """)

  /// The number of merged commits that are listed below a revision.
  private static let includedCommits: Int = 5

  @Argument(help: "Only list commits that changed a key with this prefix.")
  var prefix: String?
  @Option(help: "Only list commits from this source.")
  var source: String?
  @Option(help: "Start at this revision, commit or time.")
  var since: String?
  @Option(help: "End at this revision, commit or time.")
  var until: String?
  @Option(help: "Only list changes whose author or merger has this in their name or address.")
  var author: String?
  @Flag(
    help:
      "Also list operators' decisions, drift corrections, the manual writes that they undid, and secret refreshes."
  )
  var all: Bool = false
  @Option(name: [.long, .customShort("n")], help: "The maximum number of commits to list.")
  var limit = 50
  @OptionGroup var form: OutputOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let (rows, rest) = try await cluster.withReadingClient { [self] client in
      let log = try await FilteredLog(filter(in: client), limit: limit, from: client)
      warnOfUndecided(log.undecided, changing: "keys under '\(prefix ?? "")'")
      return try await (self.rows(of: log, in: client), self.rest(of: log, in: client))
    }
    try form.show(rows.map(\.change)) {
      let details: [[String]] = rows.map { change, _ in
        // Most staged commits pass, so only the exceptions get a line.
        let rollout: [String] =
          change.rollout.flatMap {
            $0.result == .passed ? nil : ["    " + printableLine($0.summary)]
          } ?? []
        return change.bodyLines + change.includedLines(limit: Self.includedCommits) + rollout
      }
      printTable(
        headers: PrintedCommit.headers + ["KEYS", "MESSAGE"],
        rows: rows.map { $0.change.cells + [$0.counts, $0.change.summary] }, coloring: 1,
        style: color.style(), details: details)
      if let rest { print(rest) }
    }
    if rest != nil, form.output == .json {
      printError("configsync: the list is cut short at \(limit) entries: raise --limit for more")
    }
  }

  private func filter(in client: ConfigClient) async throws -> FilteredLog.Filter {
    if let source {
      try await client.checkSource(source, or: "run 'configsync source list' to see all sources")
    }
    var filter = FilteredLog.Filter(
      prefix: prefix.map { Array($0.utf8) }, source: source, author: author,
      includesCorrections: all)
    if let since { filter.first = try await client.firstRevision(since: since, of: source) }
    if let until { filter.last = try await client.lastRevision(until: until, of: source) }
    return filter
  }

  private func rows(of log: FilteredLog, in client: ConfigClient) async throws -> [(
    change: PrintedCommit, counts: String
  )] {
    var manual: [Int64: KeyVersion] = [:]
    for correction in log.entries.compactMap(\.correction) where correction.isRefresh != true {
      for drifted in correction.keys where drifted.key.hasPrefix(prefix ?? "") {
        guard let revision: Int64 = drifted.revision else { continue }
        manual[revision] = KeyVersion(key: Array(drifted.key.utf8), revision: revision)
      }
    }
    let writes: [PrintedCommit] = try await client.changes(behind: Array(manual.values), among: [:])
    return
      (log.entries.map { (PrintedCommit($0), Self.counts(of: $0)) }
      + (writes + log.decisions.map { PrintedCommit(revision: $0.revision, decision: $0) }).map {
        ($0, "-")
      })
      .sorted { $0.0.revision > $1.0.revision }
  }

  /// Returns a line about the older entries; nil if there are none.
  private func rest(of log: FilteredLog, in client: ConfigClient) async throws -> String? {
    guard log.hasMore else { return nil }
    guard !all, [prefix, since, until, author].allSatisfy({ $0 == nil }) else {
      return "… and more"
    }
    let total: Int = try await client.records().latestCommits(0, of: source).total
    return "… and \(max(1, total - log.entries.count { $0.applied != nil })) more"
  }

  /// Returns the numbers of added, changed and removed keys.
  private static func counts(of entry: AuditEntry) -> String {
    if let record: CommitRecord = entry.applied, !entry.isReapplied {
      let added: Int = record.changes?.added ?? 0
      return "+\(added) ~\(record.counts.puts - added) -\(record.counts.deletes)"
    }
    let kinds: [ChangedKeys.Kind] = entry.changedKeys.listed.map {
      $0.kind == .written ? .changed : $0.kind
    }
    return [ChangedKeys.Kind.added, .changed, .removed].map { kind in
      "\(kind.rawValue)\(kinds.count { $0 == kind })"
    }
    .joined(separator: " ")
  }
}
