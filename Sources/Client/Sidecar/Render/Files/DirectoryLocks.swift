import Foundation
import HostSystem
import Synchronization

/// Exclusive locks on output directories. Two writers of one directory would remove each other's files.
final class DirectoryLocks: Sendable {
  private let held: Mutex<[Lock]> = Mutex([])

  /// Locks those of the directories that exist. A directory that was created again is locked again.
  ///
  /// - Throws: `FileProblem` if another process has locked one.
  func acquire(_ paths: [FilePath]) throws {
    try held.withLock { locks in
      locks.removeAll { !$0.covers($0.path) }
      for path in paths where !locks.contains(where: { $0.covers(path) }) {
        if let lock: Lock = try Lock.take(on: path) { locks.append(lock) }
      }
    }
  }

  /// Unlocks all other directories.
  func release(except paths: [FilePath]) {
    held.withLock { locks in locks.removeAll { lock in !paths.contains(where: lock.covers) } }
  }

  private final class Lock: Sendable {
    let path: FilePath
    private let descriptor: Int32

    private init(path: FilePath, descriptor: Int32) {
      self.path = path
      self.descriptor = descriptor
    }

    deinit {
      // A command that is just being started still shares the descriptor.
      _ = flock(descriptor, LOCK_UN)
      close(descriptor)
    }

    /// Returns nil if there is no directory to open. On a file system without locks, the result has no effect.
    static func take(on path: FilePath) throws -> Lock? {
      let descriptor: Int32 = open(path.description, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
      guard descriptor >= 0 else { return nil }
      let isTaken: Bool = flock(descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
      guard isTaken else { return Lock(path: path, descriptor: descriptor) }
      close(descriptor)
      throw FileProblem(
        "the directory '\(path)' is locked by another process, probably another render: give each "
          + "its own directory, or give one render several prefixes")
    }

    func covers(_ path: FilePath) -> Bool {
      guard let found: FileStatus = path.status else { return false }
      return FileStatus(descriptor: descriptor)?.isSameFile(as: found) == true
    }
  }
}

extension [any OutputTarget] {
  /// The paths of the outputs that are directories.
  var directoryPaths: [FilePath] { compactMap { ($0 as? DirectoryTarget)?.path } }
}
