// The file `directories` in a data directory is text:
//
//   configsync directories 1
//   origin bootstrap|cluster
//   MEMBER DIRECTORY            one line for each known member, in hexadecimal, ascending
//   crc HEX                     CRC-32C of the lines before
//
// The file is valid if its checksum matches. Directories of earlier releases don't have it.

package import Raft

/// Random id of a data directory. A member that has lost its disk comes back with another one.
package struct DirectoryID: Hashable, Sendable {
  /// The placeholder that a stored registry may have for a member whose release had no directory ids.
  package static let unknown = DirectoryID(0)

  package var rawValue: UInt64

  package init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// The data directory that each member, this one included, is known to use.
package struct DirectoryRegistry: Hashable, Sendable {
  /// The way in which this member's directory came to be part of the cluster.
  package enum Origin: String, Sendable {
    /// The directory bootstrapped the cluster together with other empty ones.
    case bootstrap
    /// A running cluster admitted the directory, or an earlier release created it.
    case cluster
  }

  /// Limit on the entries. Beyond it, a removed member's entry makes room for a new one.
  package static let entryLimit: Int = 4 * Membership.memberLimit
  package static let file: String = "directories"
  private static let title: String = "configsync directories 1"

  package var origin: Origin
  package var directories: [MemberID: DirectoryID]

  package init(origin: Origin, directories: [MemberID: DirectoryID]) {
    self.origin = origin
    self.directories = directories
  }

  /// Returns the registry in `directory`; nil if there is none.
  ///
  /// - Throws: `.damaged` if the file is corrupt, `.io` if it can't be read.
  package static func read(
    in directory: String, disk: any Disk
  ) throws(LogError) -> DirectoryRegistry? {
    guard let text = try disk.text(of: file, in: directory) else { return nil }
    guard let found = DirectoryRegistry(text: text) else {
      throw .damaged(path: directory + "/" + file, offset: 0, reason: "it is not a valid registry")
    }
    return found
  }

  /// Writes the registry durably.
  package func write(in directory: String, disk: any Disk) throws(LogError) {
    try disk.replace(DirectoryRegistry.file, in: directory, with: text)
  }

  private var text: String {
    let entries: [String] = directories.sorted { $0.key < $1.key }
      .map { "\($0.key) \(String($0.value.rawValue, radix: 16))\n" }
    return withChecksum(
      "\(DirectoryRegistry.title)\norigin \(origin.rawValue)\n" + entries.joined())
  }

  private init?(text: String) {
    let lines: [[Substring]] = text.split(separator: "\n").map { $0.split(separator: " ") }
    guard lines.count >= 3, lines.dropFirst().allSatisfy({ $0.count == 2 }),
      let origin = Origin(rawValue: String(lines[1][1]))
    else { return nil }
    self.init(origin: origin, directories: [:])
    for line in lines.dropFirst(2).dropLast() {
      guard let member = UInt64(line[0], radix: 16), let id = UInt64(line[1], radix: 16) else {
        return nil
      }
      directories[MemberID(member)] = DirectoryID(id)
    }
    guard self.text == text else { return nil }
  }
}
