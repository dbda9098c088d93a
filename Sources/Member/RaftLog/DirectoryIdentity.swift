import BinaryCoding
import Glibc
import Raft

/// Cluster and member that a data directory belongs to, in the file `identity`. A member keeps the
/// ids with which it first started, even if its settings change.
///
/// The file is a text of five lines: `configsync identity 1`, `cluster HEX`, `member HEX`, then
/// `name TEXT`, and `crc HEX`, the CRC-32C of the lines before. It is written once, after the first
/// segment of the log. So if a directory has an identity but no log, the log was lost.
package struct DirectoryIdentity: Hashable, Sendable {
  package var ids: LogIdentity
  package var name: String

  package init(ids: LogIdentity, name: String) {
    self.ids = ids
    self.name = name
  }

  private static let file = "/identity"
  private static let title = "configsync identity 1"

  /// Returns the identity of `directory`; nil if it has none yet or does not exist.
  ///
  /// - Throws: `.damaged` if the content of the file is invalid, `.io` if the directory or the file
  ///   can't be read.
  package static func read(
    in directory: String, disk: any Disk = FileDisk()
  ) throws(LogError) -> DirectoryIdentity? {
    let path = directory + file
    let names: [String]
    do throws(LogError) {
      names = try disk.names(in: directory)
    } catch .io(_, _, ENOENT) {
      return nil
    }
    guard names.contains("identity") else { return nil }
    let bytes = try disk.open(path, .existing).readAll()
    guard let found = DirectoryIdentity(text: String(decoding: bytes, as: UTF8.self)) else {
      throw .damaged(path: path, offset: 0, reason: "it names no member")
    }
    return found
  }

  /// Writes the identity to `directory`, unless it is there already.
  ///
  /// - Throws: `.foreign` if the directory belongs to another member or cluster.
  package func keep(in directory: String, disk: any Disk) throws(LogError) {
    if let found = try DirectoryIdentity.read(in: directory, disk: disk) {
      guard found.ids == ids else {
        throw .foreign(path: directory, found: found.ids, expected: ids)
      }
      return
    }
    let path = directory + DirectoryIdentity.file
    if try disk.names(in: directory).contains("identity.new") { try disk.remove(path + ".new") }
    let created = try disk.open(path + ".new", .new)
    try created.write(Array(text.utf8)[...], at: 0)
    try created.sync()
    try disk.rename(path + ".new", to: path)
    try disk.syncDirectory(directory)
  }

  private var lines: String {
    """
    \(DirectoryIdentity.title)
    cluster \(String(ids.cluster, radix: 16))
    member \(ids.member)
    name \(name)

    """
  }

  private var text: String {
    lines + "crc \(String(crc32c(Array(lines.utf8)[...]), radix: 16))\n"
  }

  private init?(text: String) {
    let fields = text.split(separator: "\n").map { $0.split(separator: " ", maxSplits: 1) }
    guard fields.count == 5, fields[1...3].allSatisfy({ $0.count == 2 }),
      let cluster = UInt64(fields[1][1], radix: 16), let member = UInt64(fields[2][1], radix: 16)
    else { return nil }
    ids = LogIdentity(cluster: cluster, member: MemberID(member))
    name = String(fields[3][1])
    guard self.text == text else { return nil }
  }
}
