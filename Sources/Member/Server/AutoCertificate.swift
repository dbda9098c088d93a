import Foundation
import HostSystem
import Identity

/// A certificate that a member makes for itself, as etcd's `--auto-tls` asks for. It keeps others on the
/// network from reading along, and proves to nobody who the member is.
enum AutoCertificate {
  private static let days = 365

  /// Writes a new certificate and its key into a folder, and adds them to the settings.
  ///
  /// - Parameter name: the name of the two files, without their endings.
  /// - Throws: an error if the files can't be written.
  static func add(
    _ name: String, in folder: String, for hosts: [String], to settings: inout TLSSettings
  ) throws {
    let now = Date()
    let made = try PrivateAuthority.create("auto", days: days + 1, now: now)
    let authority = try PrivateAuthority(certificate: made.certificate, key: made.key)
    let own = try authority.issue(.init(.member, name, hosts: hosts, days: days), now: now)
    try FileManager.default.createDirectory(
      atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    (settings.certificateFile, settings.keyFile) = (
      "\(folder)/\(name).pem", "\(folder)/\(name).key"
    )
    for (path, text) in [(settings.certificateFile, own.certificate), (settings.keyFile, own.key)] {
      try StagedFile(Array(text.utf8), for: path, .ownerOnly).commit()
    }
  }
}
