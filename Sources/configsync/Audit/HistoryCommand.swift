import ArgumentParser
import Compiler
import ConfigSyncClient
import Operations
import RecordModel
import Records
import StoreModel

struct HistoryCommand: AsyncParsableCommand {
  private struct Row: Encodable {
    var change: PrintedCommit
    /// New value; nil for a deletion.
    var value: PrintedPastValue?
    /// True if the store has compacted the value, and it was read from Git; otherwise nil.
    var fromGit: Bool?
  }

  static let configuration = CommandConfiguration(
    commandName: "history", abstract: "List the values of a key over time, latest first.",
    discussion: """
      Compacted values are read from the repository, if it contains their commits.

      Example:
        configsync history /production/api/replicas
      """)

  @Argument var key: String
  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let bytes: [UInt8] = try await cluster.withReadingClient { [self] in
      try await resolveKey(in: $0)
    }
    let (history, lineage, changes, types) = try await cluster.withReadingClient {
      [repository] client in
      let history = try await KeyHistory(of: bytes, in: client, repository: repository)
      let revisions: [Int64] = history.versions.map(\.revision)
      let commits = try await client.records().commits(at: Set(revisions))
      let lineage: SourceLineage = try await client.records().lineage(
        of: commits.values, andHeadsOf: client.records().sources(publishing: KeySpan(key: bytes)))
      let entries: [Int64: AuditEntry] = try await client.records().entries(at: Set(revisions))
      let changes: [PrintedCommit] = try await client.changes(
        behind: revisions.map { KeyVersion(key: bytes, revision: $0) }, among: entries)
      return (history, lineage, changes, revisions.map { entries[$0]?.typeChange(of: bytes) })
    }
    let values: [PrintedPastValue] = history.visibleValues(of: bytes, given: lineage)
    if !values.isEmpty {
      let rows: [Row] = values.indices.map {
        Row(
          change: changes[$0], value: values[$0].ifPresent,
          fromGit: history.versions[$0].value.isFromGit ? true : nil)
      }
      try form.show(rows) { printVersions(values, types: types, by: changes) }
    }
    try reportGaps(in: history)
  }

  private func resolveKey(in client: ConfigClient) async throws -> [UInt8] {
    let found: KeySelection? =
      key.hasPrefix("/")
      ? nil
      : try await KeyArgument(key).selection {
        try await !KeyHistory(of: Array($0.prefix.utf8), in: client, repository: repository)
          .versions.isEmpty
      }
    return Array((found?.prefix ?? key).utf8)
  }

  private func printVersions(
    _ values: [PrintedPastValue], types: [TypeChange?], by commits: [PrintedCommit]
  ) {
    let changes: [ValueChange] = ValueChange.history(newestFirst: values.map(\.value), types: types)
    printTable(
      headers: PrintedCommit.headers + ["VALUE", "MESSAGE"],
      rows: values.indices.map { index in
        commits[index].cells
          + [
            values[index].isCompacted ? values[index].excerpt : changes[index].version,
            commits[index].summary,
          ]
      }, details: zip(commits, changes).map { $0.bodyLines + $1.details(.plain) })
  }

  /// Says which changes may be missing.
  ///
  /// - Throws: `CommandFailure` if no version is known.
  private func reportGaps(in history: KeyHistory) throws {
    let name: String = "'\(printableLine(key))'"
    if history.horizon > history.compacted {
      printError("configsync: etcd can't list the manual writes of a key that does not exist now")
    } else if history.compacted > 0 {
      printError(
        "configsync: the history up to revision \(history.compacted) was compacted, so earlier manual writes may be missing"
      )
    }
    if history.versions.count == KeyHistory.limit {
      printError(
        "configsync: the list is cut short at \(KeyHistory.limit) versions: 'configsync log' has older commits"
      )
    }
    noteOrigin(of: history.versions.map(\.value))
    warnOfUndecided(history.undecided, changing: "'\(key)'")
    guard history.versions.isEmpty else { return }
    guard history.horizon > 0 else {
      throw CommandFailure(
        .no,
        "the key \(name) has never existed. For a prefix or a file, use 'configsync log PREFIX'")
    }
    throw CommandFailure(
      history.compacted > 0 ? .unknown : .no,
      "the key \(name) does not exist, and is not in any commit record")
  }
}
