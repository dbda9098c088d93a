import Crypto
import Foundation
import HostSystem
import Logging
import Reconciler
import TextCoding

extension WatermarkStorage {
  /// Keeps a file for each source beside the mirrors.
  ///
  /// - Parameter scope: the repository and the endpoints, since several reconcilers may share a directory.
  init(in directory: String, scope: [String], logger: Logger) {
    @Sendable func path(of source: String) -> String {
      let hash = SHA256.hash(data: Array((scope + [source]).joined(separator: "\n").utf8))
      return directory + "/." + hash.prefix(16).hexadecimal
        + ".watermark1"
    }
    self.init(
      read: { FileManager.default.contents(atPath: path(of: $0)).map(Array.init) },
      write: { source, content in
        do {
          try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true,
            attributes: [.posixPermissions: 0o700])
          try StagedFile(content, for: path(of: source), .ownerOnly).commit()
        } catch {
          logger.warning(
            "can't save the source's decisions, so they survive a restore only while this process runs",
            metadata: ["error": "\(error)"])
        }
      })
  }
}
