import ArgumentParser
import ConfigSyncClient

struct CompactCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "compact", abstract: "Discard the history before a revision.",
    discussion: """
      The given revision and all later ones remain readable.

      Example:
        configsync compact 1200
      """)
  @Argument(help: "The oldest revision to keep, or a commit or time.")
  var revision: String
  @Flag(help: "Wait until the member has physically removed the old versions.") var physical = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let (text, waits) = (revision, physical)
    let compacted = try await cluster.withClient { client in
      let revision = try await client.revision(named: text)
      try await client.compact(at: revision, waitsForRemoval: waits)
      return revision
    }
    try form.show(["oldestRevision": compacted]) {
      print("compacted; the oldest revision is \(compacted)")
    }
  }
}

struct DefragCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "defrag", abstract: "Defragment each member's database to reclaim disk space.",
    discussion: """
      Members are defragmented one at a time. A member serves no requests while it is being \
      defragmented.

      Example:
        configsync defrag
      """)
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let results = try await cluster.withClientOfAllMembers { await $0.defragment() }
    try EndpointReport(results, deciding: cluster.endpointCount).show(form) { _ in
      EndpointLine(text: "defragmented")
    }
  }
}
