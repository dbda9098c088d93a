import ArgumentParser
import Compiler
import ConfigSyncClient
import Records

struct HistoryCommand: AsyncParsableCommand {
  private struct Row: Encodable {
    var change: PrintedCommit
    /// New value; nil for a deletion.
    var value: PrintedValue?
  }

  /// Limit of printed versions; older ones are left out.
  private static let limit = 1000

  static let configuration = CommandConfiguration(
    commandName: "history", abstract: "List the values that a key has had, newest first.",
    discussion: """
      Example:
        configsync history /production/api/replicas
      """)

  @Argument var key: String
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let bytes = Array(key.utf8)
    let (events, byRevision, users) = try await cluster.withReadingClient { client in
      let events = try await client.knownHistory(of: .key(bytes))
      let revisions: Set<Int64> = Set(events.map(\.modRevision))
      let byRevision = try await client.records().commits(at: revisions)
      let users = try await client.users(
        behind: events.map { ($0.key, $0.modRevision) }, byRevision)
      return (events, byRevision, users)
    }
    guard !events.isEmpty else {
      throw CommandFailure(.no, "there never was a key '\(printableLine(key))'")
    }
    let rows = events.suffix(HistoryCommand.limit).reversed().map { event in
      Row(
        change: PrintedCommit(
          revision: event.modRevision, byRevision[event.modRevision]?.credited(for: bytes),
          by: users[event.modRevision]?[bytes]),
        value: event.kind == .delete ? nil : PrintedValue(event.value))
    }
    try form.show(rows) {
      let changes: [ValueChange] = ValueChange.history(newestFirst: rows.map(\.value?.bytes))
      printTable(
        zip(rows, changes).map { [String($0.change.revision)] + $0.change.cells + [$1.version] },
        details: changes.map { $0.details(.plain) })
    }
  }
}
