import CLibGit2
import HostSystem

/// The status that a file had when Git added it to the index. While it matches, Git does not read the file.
struct IndexedStatus: Sendable {
  private let changeTime: Duration
  private let modificationTime: Duration
  /// The low 32 bits, which are all that the index stores.
  private let inode: UInt32
  private let byteCount: Int

  /// Returns nil if the status proves nothing. A file that was written in the same clock tick as the index may have
  /// changed again without a trace ("racy Git").
  ///
  /// - Parameter indexTime: the modification time of the index, taken before it was read.
  init?(_ entry: git_index_entry, indexTime: Duration) {
    changeTime = .seconds(entry.ctime.seconds) + .nanoseconds(entry.ctime.nanoseconds)
    modificationTime = .seconds(entry.mtime.seconds) + .nanoseconds(entry.mtime.nanoseconds)
    inode = entry.ino
    byteCount = Int(entry.file_size)
    // Git marks a racy entry with the size 0.
    guard byteCount > 0, max(changeTime, modificationTime) < indexTime else { return nil }
  }

  func matches(_ status: FileStatus) -> Bool {
    status.kind == .file && status.changeTime == changeTime
      && status.modificationTime == modificationTime && status.byteCount == byteCount
      && UInt32(truncatingIfNeeded: status.inode) == inode
  }
}
