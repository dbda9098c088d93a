import ArgumentParser
import Compiler
import ConfigSyncClient
import Operations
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

  @OptionGroup var keys: PrefixOptions
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let argument: KeyArgument = keys.argument ?? KeyArgument("/")
    let rows: [Row] = try await cluster.withReadingClient { client in
      guard let selection: KeySelection = try await argument.selection(in: client) else {
        await argument.warnOfNoMatch(in: client)
        return []
      }
      let versions: [KeyVersion] = try await client.range(
        .prefix(Array(selection.prefix.utf8)), secrets: .hidden
      ).items
        .filter { !ReservedKeys.contains($0.key) && selection.contains($0.key) }.map {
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
