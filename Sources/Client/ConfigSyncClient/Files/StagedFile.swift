import CoreFoundation
import Foundation

/// The failure to read or write a file. It quotes no content.
package struct FileProblem: Error, CustomStringConvertible {
  package var description: String

  package init(_ description: String) { self.description = description }

  /// Creates the problem that `errno` names.
  package init(failedTo verb: String, _ path: String) {
    let reason = String(cString: strerror(errno))
    description = "can't \(verb) '\(path)': \(reason)"
  }
}

/// The mode and the owner of a file. A part that is nil stays as it is; a new file is its writer's alone.
package struct FileAccess: Hashable, Sendable {
  package var mode: UInt32?
  package var user: UInt32?
  package var group: UInt32?

  package init(mode: UInt32? = nil, user: UInt32? = nil, group: UInt32? = nil) {
    (self.mode, self.user, self.group) = (mode, user, group)
  }
}

/// The next content of a file, synced beside it. It is removed unless it is committed.
package final class StagedFile: Sendable {
  /// A hidden name, which patterns such as `*.conf` pass over, with the extension that checkers go by.
  package let path: String
  private let target: URL

  /// Writes the content. If `file` is a symbolic link, the content is for the file that it points to.
  package init(_ bytes: [UInt8], for file: String, _ access: FileAccess) throws(FileProblem) {
    target = URL(fileURLWithPath: file).resolvingSymlinksInPath()
    let name = ".\(String(UInt64.random(in: 0 ... .max), radix: 36)).\(target.lastPathComponent)"
    path = target.deletingLastPathComponent().appendingPathComponent(name).path
    var (access, former) = (access, stat())
    if lstat(target.path, &former) == 0 {
      guard former.st_mode & S_IFMT == S_IFREG else {
        throw FileProblem("'\(file)' is no plain file")
      }
      access = FileAccess(
        mode: access.mode ?? UInt32(former.st_mode & 0o777), user: access.user ?? former.st_uid,
        group: access.group ?? former.st_gid)
    }
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw FileProblem(failedTo: "write into the folder of", file) }
    defer { close(descriptor) }
    guard fchown(descriptor, access.user ?? .max, access.group ?? .max) == 0,
      fchmod(descriptor, mode_t(access.mode ?? 0o600)) == 0
    else { throw FileProblem(failedTo: "set the owner and the mode of", file) }
    // A write that the disk cuts short sets no error.
    errno = ENOSPC
    guard write(descriptor, bytes, bytes.count) == bytes.count, fsync(descriptor) == 0 else {
      throw FileProblem(failedTo: "write", file)
    }
  }

  deinit { unlink(path) }

  /// Replaces the file in one step, which outlasts a loss of power.
  package func commit() throws(FileProblem) {
    guard rename(path, target.path) == 0 else {
      throw FileProblem(failedTo: "replace", target.path)
    }
    let folder = open(target.deletingLastPathComponent().path, O_RDONLY | O_CLOEXEC)
    guard folder >= 0 else { throw FileProblem(failedTo: "open the folder of", target.path) }
    defer { close(folder) }
    guard fsync(folder) == 0 else { throw FileProblem(failedTo: "sync the folder of", target.path) }
  }
}

private let fileQueue = DispatchQueue(label: "configsync.files")

/// Runs work that waits for a disk away from the threads of the service's tasks.
package func onFileThread<Value: Sendable>(
  _ work: @escaping @Sendable () throws -> Value
) async throws -> Value {
  try await withCheckedThrowingContinuation { continuation in
    fileQueue.async { continuation.resume(with: Result(catching: work)) }
  }
}
