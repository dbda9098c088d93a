import Foundation
import HostSystem
import Synchronization

/// The CAs that the operating system trusts. They are read when first needed and shared by all clients.
enum SystemRoots {
  private struct Cached {
    let extraFile: String
    /// The change time of each place that was read; nil for a missing one.
    let versions: [Duration?]
    let pool: CertificatePool
  }

  /// The bundles of Debian, Fedora, openSUSE and Alpine. The first that exists is used.
  private static let bundles: [String] = [
    "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
  ]
  /// `/etc/ssl/certs`, into which containers often mount a private CA, and those of `SSL_CERT_DIR`.
  private static let directories: [String] =
    ["/etc/ssl/certs"]
    + (ProcessInfo.processInfo.environment["SSL_CERT_DIR"] ?? "").split(separator: ":")
    .map(String.init)
  /// The value of `SSL_CERT_FILE`.
  static let environmentFile: String = ProcessInfo.processInfo.environment["SSL_CERT_FILE"] ?? ""
  private static let cache: Mutex<Cached?> = Mutex(nil)

  /// Returns the system's CAs and those in `extraFile`, skipping whatever can't be read or parsed.
  static func pool(adding extraFile: String) -> CertificatePool {
    let files: [String] =
      (extraFile.isEmpty ? [] : [extraFile])
      + bundles.filter { FileStatus(resolving: $0) != nil }.prefix(1)
    let versions: [Duration?] = (files + directories).map { FileStatus(resolving: $0)?.changeTime }
    if let cached: Cached = cache.withLock({ $0 }), cached.extraFile == extraFile,
      cached.versions == versions
    {
      return cached.pool
    }
    var pool: CertificatePool = CertificatePool()
    var seen: Set<[UInt8]> = []
    for path in files + directories.flatMap(paths).filter({ !files.contains($0) }) {
      guard let bytes: [UInt8] = try? TLSFiles.read(path) else { continue }
      // A TRUSTED CERTIFICATE may be one that the system explicitly distrusts.
      for block in PEMFile(bytes).blocks
      where block.label == "CERTIFICATE" && seen.insert(block.der).inserted {
        if let certificate = try? ParsedCertificate(block.der) { pool.add(certificate) }
      }
    }
    cache.withLock { $0 = Cached(extraFile: extraFile, versions: versions, pool: pool) }
    return pool
  }

  /// Returns the files in `directory`, without the links that only give one of them a second name.
  private static func paths(in directory: String) -> [String] {
    let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    return names.sorted().map { "\(directory)/\($0)" }.filter { path in
      let target: String? = try? FileManager.default.destinationOfSymbolicLink(atPath: path)
      return target?.contains("/") != false && FileStatus(resolving: path)?.kind == .file
    }
  }
}
