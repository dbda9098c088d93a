import CoreFoundation
import Foundation

/// The result of stat(2).
///
/// Several C modules define `struct stat`, and the import that its fields need depends on the order in
/// which a target loads them. This type spares its users that import.
package struct FileStatus: Sendable, Equatable {
  package enum Kind: Sendable { case file, directory, symbolicLink, other }

  package let kind: Kind
  package let byteCount: Int
  /// True if the file belongs to the effective user of this process.
  package let isOwnedByThisUser: Bool
  /// The permission bits, with the setuid, setgid and sticky bits.
  package let mode: UInt32
  package let user: UInt32
  package let group: UInt32
  /// The time of the last change to the content or the metadata, since 1970.
  package let changeTime: Duration
  /// The time of the last change to the content, since 1970. Programs can set it.
  package let modificationTime: Duration
  package let inode: UInt64
  private let device: dev_t

  /// Returns nil if the path can't be examined. A symbolic link is not followed.
  package init?(path: String) { self.init(reading: { lstat(path, $0) }) }

  /// Returns nil if the path can't be examined. Symbolic links are followed.
  package init?(resolving path: String) { self.init(reading: { stat(path, $0) }) }

  package init?(descriptor: Int32) { self.init(reading: { fstat(descriptor, $0) }) }

  private init?(reading read: (UnsafeMutablePointer<stat>) -> Int32) {
    var status: stat = stat()
    guard read(&status) == 0 else { return nil }
    kind =
      switch status.st_mode & S_IFMT {
      case S_IFREG: .file
      case S_IFDIR: .directory
      case S_IFLNK: .symbolicLink
      default: .other
      }
    byteCount = Int(status.st_size)
    isOwnedByThisUser = status.st_uid == geteuid()
    mode = UInt32(status.st_mode & 0o7777)
    user = status.st_uid
    group = status.st_gid
    #if os(Linux)
      changeTime = Duration(status.st_ctim)
      modificationTime = Duration(status.st_mtim)
    #else
      changeTime = Duration(status.st_ctimespec)
      modificationTime = Duration(status.st_mtimespec)
    #endif
    device = status.st_dev
    inode = UInt64(status.st_ino)
  }

  package func isSameFile(as other: FileStatus) -> Bool {
    device == other.device && inode == other.inode
  }
}
