import Checkout
import Foundation
import HostSystem
package import Identity

/// The file with a CA's revocation list (CRL).
package struct RevocationFile: Sendable {
  private let path: String

  package init(at path: String) { self.path = path }

  /// Adds serial numbers, and replaces the file atomically. A missing file is created.
  ///
  /// - Parameter days: the list's validity; nil for that of the CA.
  package func update(
    adding serials: [CertificateSerial], by authority: PrivateAuthority, days: Int? = nil
  ) throws -> PrivateAuthority.Revocation {
    let shown: String = SecretPath.display(path)
    // The lock keeps two commands from overwriting each other's entries.
    let directory: URL = URL(fileURLWithPath: path).resolvingSymlinksInPath()
      .deletingLastPathComponent()
    let lock: Int32 = open(directory.path, O_RDONLY | O_CLOEXEC)
    defer { if lock >= 0 { close(lock) } }
    guard lock >= 0, flock(lock, LOCK_EX) == 0 else {
      throw OperationError(
        .unknown, "can't lock the directory of \(shown): \(String(cString: strerror(errno)))")
    }
    let exists: Bool = FileStatus(resolving: path) != nil
    guard let bytes: Data = exists ? FileManager.default.contents(atPath: path) : Data() else {
      throw OperationError(.unknown, "can't read \(shown)")
    }
    let update: PrivateAuthority.Revocation
    do {
      update = try authority.revoke(serials, in: Array(bytes), days: days, now: Date())
    } catch {
      throw OperationError(.unknown, "can't update \(shown): \(error). Nothing was changed")
    }
    if let content: [UInt8] = update.file {
      try StagedFile(content, for: path, FileAccess(mode: exists ? nil : 0o644)).commit()
    }
    return update
  }
}
