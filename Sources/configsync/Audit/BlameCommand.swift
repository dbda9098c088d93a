import ArgumentParser
import Compiler
import ConfigSyncClient
import RecordModel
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
    let rows: [Row] = try await cluster.withReadingClient { client in
      let versions: [KeyVersion] = try await client.range(.prefix(bytes), secrets: .hidden).items
        .filter { !ReservedKeys.contains($0.key) }.map {
          KeyVersion(key: $0.key, revision: $0.modRevision)
        }
      let entries = try await client.records().entries(at: Set(versions.map(\.revision)))
      return zip(versions, try await client.changes(behind: versions, among: entries)).map {
        Row(key: String(decoding: $0.key, as: UTF8.self), change: $1)
      }
    }
    try form.show(rows) {
      var seen: Set<String?> = []
      printTable(
        headers: ["KEY"] + PrintedCommit.headers + ["MESSAGE"],
        rows: rows.map { [printableLine($0.key)] + $0.change.cells + [$0.change.summary] },
        details: rows.map { seen.insert($0.change.commit).inserted ? $0.change.bodyLines : [] })
    }
  }
}
