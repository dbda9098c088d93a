import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Records

struct BlameCommand: AsyncParsableCommand {
  private struct Row: Encodable {
    var key: String
    var change: PrintedCommit
  }

  static let configuration = CommandConfiguration(
    commandName: "blame", abstract: "Show which commit last wrote each key under a prefix.",
    discussion: """
      Example:
        configsync blame /production/
      """)

  @Argument(help: "The key prefix. Default: all keys.")
  var prefix = "/"
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let bytes = Array(prefix.utf8)
    let (items, byRevision, users) = try await cluster.withReadingClient { client in
      let items = try await client.range(.prefix(bytes), secrets: .hidden).items
        .filter { !ReservedKeys.contains($0.key) }
      let byRevision = try await client.records().commits(at: Set(items.map(\.modRevision)))
      let users = try await client.users(behind: items.map { ($0.key, $0.modRevision) }, byRevision)
      return (items, byRevision, users)
    }
    let rows = items.map { item in
      Row(
        key: String(decoding: item.key, as: UTF8.self),
        change: PrintedCommit(
          revision: item.modRevision, byRevision[item.modRevision]?.credited(for: item.key),
          by: users[item.modRevision]?[item.key]))
    }
    try form.show(rows) {
      printTable(
        rows.map { [printableLine($0.key), String($0.change.revision)] + $0.change.cells })
    }
  }
}
