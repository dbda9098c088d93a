import Foundation
import Glibc
import HostSystem

/// An exclusive lock on a file (flock(2)), held until `deinit`.
final class FolderLock: Sendable {
  let descriptor: Int32

  /// Creates the file if it is missing, and locks it.
  ///
  /// - Parameter reason: the error's text if the file is locked already.
  /// - Throws: `GitError` if the file can't be opened, or is locked by another process or by
  ///   another `FolderLock` of this one.
  init(_ path: String, _ reason: String = "the mirror is in use by another process")
    throws(GitError)
  {
    descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else {
      throw .failed(operation: "open '\(path)'", reason: String(cString: strerror(errno)))
    }
    // Swift calls `deinit` after this error, which closes the file. Closing it here, too, could close a
    // file that another thread has just opened.
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
      throw .failed(operation: "use '\(path)'", reason: reason)
    }
  }

  /// Returns whether the locked file is still the one at `path`, and was not removed or replaced.
  func isAt(_ path: String) -> Bool {
    guard let held = FileStatus(descriptor: descriptor) else { return false }
    return FileStatus(resolving: path)?.isSameFile(as: held) ?? false
  }

  /// Unlocks the file before closing it. Closing alone might keep the lock: while another thread
  /// starts a program, the new process holds a copy of the descriptor for a moment (flock(2)).
  deinit {
    flock(descriptor, LOCK_UN)
    close(descriptor)
  }
}
