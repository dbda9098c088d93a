import GRDB

/// SQLite's report of a corrupt file, with the steps that recover the member.
package struct CorruptDatabase: Error, CustomStringConvertible {
  package let description: String

  /// Returns nil for any other error.
  package init?(_ error: any Error, of member: String, in directory: String) {
    guard let error = error as? DatabaseError,
      [.SQLITE_CORRUPT, .SQLITE_NOTADB].contains(error.resultCode)
    else { return nil }
    description =
      "the database in \(directory) is corrupt (\(error.message ?? "no details")). Move the directory away. "
      + "If the other members have a quorum, run 'configsync member recover \(member)' and start this member again. "
      + "Otherwise, restore a backup with 'configsync snapshot restore'"
  }
}
