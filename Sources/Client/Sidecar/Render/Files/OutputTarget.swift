import Foundation
import HostSystem

/// A file or a directory with the content that it should have. All calls block on the disk.
protocol OutputTarget: Sendable {
  /// The path of the output, without symbolic links.
  var path: FilePath { get }
  /// The content by the path at which it is stored.
  var files: [FilePath: [UInt8]] { get }
  /// The directories that belong to the output.
  var directories: [FilePath] { get }
  var access: FileAccess { get }
  /// The file that exists from a change of the output until the service has reloaded it.
  var reloadMarker: FilePath { get }
  /// The status of all entries of the output. It changes whenever one of them does.
  var fingerprint: [FileStatus?] { get }
  /// True if the disk has this content, with the mode and the owner that `access` sets.
  var isCurrent: Bool { get }

  /// Writes the content under a hidden name, and changes nothing that readers see.
  func stage(keeping known: KnownPermissions) throws -> any StagedOutput
  /// Removes previous versions, and staged ones whose process has crashed.
  ///
  /// - Returns: false if a version must be retained a little longer.
  @discardableResult func removeLeftovers() -> Bool
}

/// The next version of an output. It is removed unless it is committed.
protocol StagedOutput: Sendable {
  /// The path at which a check can read this version.
  var path: FilePath { get }

  /// Prepares for `rollBack()`. It is called before any output is committed.
  func keepPrevious()
  /// Replaces the output in one step. The caller syncs the directory of the reload marker afterwards.
  func commit() throws
  /// Restores the previous version after a commit, as far as the file system still allows.
  func rollBack()
}

extension OutputTarget {
  /// True if each file has its content, and the mode and the owner that `access` sets.
  var hasCurrentFiles: Bool {
    files.allSatisfy { $0.key.holds($0.value) && access.isMet(by: $0.key.status) }
  }
}

/// A shared lock on a staged file or directory. It shows other processes that the entry is no leftover.
final class StagingLock: Sendable {
  /// Number of hexadecimal digits in `randomID()`.
  static let idDigits: Int = 16

  private let descriptor: Int32

  init(_ path: FilePath) {
    descriptor = open(path.description, O_RDONLY | O_CLOEXEC)
    // On a file system without locks, only concurrent processes for one output are affected.
    _ = flock(descriptor, LOCK_SH | LOCK_NB)
  }

  deinit { close(descriptor) }

  static func isHeld(on path: FilePath) -> Bool {
    let descriptor: Int32 = open(path.description, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    return flock(descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
  }

  static func randomID() -> String { String(UInt64.random(in: 1 << 60 ... .max), radix: 16) }

  /// Returns true if `name` consists of `start`, a random ID and `end`.
  static func isName(_ name: String, start: String, end: String = "") -> Bool {
    let id: [UInt8] = Array(name.utf8.dropFirst(start.utf8.count).prefix(idDigits))
    let digits: String = String(decoding: id, as: UTF8.self)
    return id.count == idDigits && digits.allSatisfy(\.isHexDigit) && name == start + digits + end
  }
}
