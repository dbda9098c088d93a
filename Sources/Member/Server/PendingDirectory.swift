import Cluster
import Foundation
import RaftLog

/// A data directory that was never admitted to its cluster. It has neither voted nor acknowledged an
/// entry, so nothing in it is needed once the member has a new id.
struct PendingDirectory {
  let path: String

  /// Removes the member's files, and keeps others such as the audit log and certificates.
  ///
  /// - Throws: `LogError` if a member runs in the directory; the error of a file operation.
  func clear() throws {
    let hold: any DirectoryHold = try FileDisk().lock(directory: path)
    defer { withExtendedLifetime(hold) {} }
    // Another process may have been admitted since the caller looked.
    guard try DirectoryIdentity.read(in: path) == nil else { return }
    for name in ["log", "state", DirectoryRegistry.file, StartError.refusalFile] {
      try remove(name)
    }
    // The identity goes last, so that the next start finishes what a crash has interrupted.
    try FileDisk().syncDirectory(path)
    try remove(DirectoryIdentity.Stage.pending.rawValue)
    try FileDisk().syncDirectory(path)
  }

  /// Removes a state that `snapshot restore` has written and that no member has opened since.
  func clearRestoredState() throws {
    if !FileManager.default.fileExists(atPath: path + "/log") { try clear() }
  }

  private func remove(_ name: String) throws {
    guard FileManager.default.fileExists(atPath: path + "/" + name) else { return }
    try FileManager.default.removeItem(atPath: path + "/" + name)
  }
}
