import ArgumentParser
import ConfigSyncClient
import Foundation
import RecordModel
import Records

struct PutCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "put", abstract: "Write a key manually.",
    discussion: """
      In a terminal, asks before it writes a key of a source. To change one permanently, use 'set'.

      Example:
        configsync put /scratch/note hello
      """)

  @Argument var key: String
  @Argument(help: "The value, or - to read it from standard input.")
  var value: String
  @Option(
    help: "The ID of a lease to attach. The key is deleted when the lease expires or is revoked.")
  var lease: String?
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let bytes =
      value == "-" ? [UInt8](FileHandle.standardInput.readDataToEndOfFile()) : Array(value.utf8)
    try refuseReserved(.key(Array(key.utf8)))
    let (key, lease) = (Array(key.utf8), try lease.map(leaseID) ?? 0)
    let hasAsked: Bool = try await confirmManualWrite(
      to: .key(key), in: cluster, instead: "'configsync set KEY VALUE'")
    let (revision, owner) = try await cluster.withClient { client in
      let revision = try await client.put(key, bytes, lease: lease)
      // A user who may not read the records has no source to be told of.
      return (revision, try? await client.records().owner(of: key))
    }
    if let owner, !hasAsked {
      printError(
        "configsync: note: source '\(printableLine(owner))' manages this prefix, and its "
          + "reconciler may revert the change: edit the repository instead")
    }
    try form.show(["revision": revision]) { print("revision \(revision)") }
  }
}

struct DelCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "del", abstract: "Delete a key, or all keys under a prefix.",
    discussion: """
      In a terminal, asks before it deletes a key of a source. To remove one permanently, use 'unset'.

      Exits with 1 if there was nothing to delete.

      Example:
        configsync del /scratch/note
      """, aliases: ["delete"])

  @Argument var key: String
  @Flag(name: [.long, .customShort("p")], help: "Treat KEY as a prefix.")
  var prefix = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let bytes = Array(key.utf8)
    // Deleting a relay's registration retires it. The lists of running relays share its directory.
    if prefix || key.hasSuffix(RelayRecord.suffix)
      || !RelayRecord.isRegistration(key: bytes) && key != BackupRecord.key
        && !RecentInstance.isKey(bytes)
    {
      try refuseReserved(prefix ? .prefix(bytes) : .key(bytes))
    }
    try await confirmManualWrite(
      to: prefix ? .prefix(bytes) : .key(bytes), in: cluster, instead: "'configsync unset KEY'")
    let count = try await cluster.withClient { [prefix] client in
      try await client.delete(prefix ? .prefix(bytes) : .key(bytes))
    }
    try form.show(["deleted": count]) { print("\(count) deleted") }
    if count == 0 { throw CommandFailure(.no, "") }
  }
}

/// Refuses ranges of the program's own keys.
///
/// - Throws: `CommandFailure` if the range includes keys under `/.configsync/`, which only the
///   program writes.
func refuseReserved(_ range: ClientRange) throws {
  let reserved = Array(ReservedKeys.prefix.utf8)
  let touches =
    switch range {
    case .key(let key): key.starts(with: reserved)
    case .prefix(let prefix): prefix.starts(with: reserved) || reserved.starts(with: prefix)
    }
  guard touches else { return }
  throw CommandFailure(
    .no,
    """
    the keys under '\(ReservedKeys.prefix)' are reserved for configsync, and can't be written \
    manually
    """)
}
