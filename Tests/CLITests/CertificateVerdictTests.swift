import Foundation
import TestSupport
import Testing

/// Compares the verdicts of etcd and configsync on generated certificates.
@Suite(.slow) struct CertificateVerdictTests {
  private static let etcd: String = repository.path + "/.build-etcd/newest/usr/bin/etcd"

  @Test(.enabled(if: FileManager.default.fileExists(atPath: etcd)))
  func verdictsAgreeWithEtcd() async throws {
    let script: String = repository.path + "/Tests/Certificates/differential.py"
    let (status, output) = try await executeOnThread(
      try #require(pythonOfClient("secrets")),
      ["-B", script, configsyncProgram, Self.etcd, "--quick"])
    #expect(status == 0, "\(output.suffix(4000))")
  }
}
