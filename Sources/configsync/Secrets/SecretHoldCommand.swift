import ArgumentParser
import Checkout
import ConfigSyncClient
import RecordModel
import Sealing

struct SecretHoldCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "hold",
    abstract: "Store a source's private keys in the cluster, encrypted with the master key.",
    discussion: """
      The source's reconcilers then don't need --secret-key. Store the recovery key elsewhere.

      Example:
        configsync secret hold ~/acme.key --source acme
      """)

  @Argument(help: "The private key files.")
  var files: [String] = []

  @Option(help: "The source's name in the store.")
  var source: String

  @Flag(help: "Remove the keys previously stored for the source.")
  var replace = false

  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func validate() throws {
    guard SourceName.isValid(source) else {
      throw ValidationError("--source must be \(SourceName.rule)")
    }
    guard replace || !files.isEmpty else {
      throw ValidationError("specify a file that contains a private key")
    }
  }

  func run() async throws {
    let keys = try SecretSettings.keys(in: files).map {
      String(decoding: $0.text.exposed, as: UTF8.self)
    }
    let isKnown = try await cluster.withClient { [self] client in
      try await client.hold(keys, of: source, former: replace ? .dropped : .kept)
      return try await client.range(.prefix(Array(ReservedKeys.source(source).utf8)), limit: 1)
        .count > 0
    }
    if !isKnown {
      printError(
        "configsync: note: the store has no source '\(source)' yet: check the name in configsync.yaml"
      )
    }
    print(
      """
      the cluster stores \(counted(keys.count, "key")) for source \
      \(source)\(replace ? "" : ", in addition to any previous ones")
      """
    )
  }
}
