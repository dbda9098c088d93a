import Foundation
import TestSupport
import Testing

/// Test with Patroni, which keeps its state in etcd. The member has its own process: in a process
/// with other tests an answer may take five seconds, after which Patroni gives up.
@Suite(.slow, .timed("Patroni demotes a primary after 5 s without the store"))
struct PatroniTests {
  /// Returns true if Patroni is installed where its user can read it. PostgreSQL does not run as root.
  private static func isUsable() throws -> Bool {
    guard let python = pythonOfClient("patroni") else { return false }
    let nobody = ["--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    return try getuid() != 0
      || execute("setpriv", nobody + [python, "-I", "-c", "import patroni"]).status == 0
  }

  /// Patroni makes one of two PostgreSQL servers the primary, and the other when the primary is
  /// killed.
  @Test(.enabled(if: try PatroniTests.isUsable()), arguments: [false, true])
  func patroniFailsOver(overTLS: Bool) async throws {
    let python = try #require(pythonOfClient("patroni"))
    let script = repository.appendingPathComponent("Tests/ServerTests/Fixtures/patroni_failover.py")
    let cluster = try ProcessCluster(["a"])
    let address = cluster.client("a").replacingOccurrences(of: "http://", with: "")
    let folder = try TemporaryFolder()
    var files: [String] = []
    if overTLS {
      for arguments in [
        ["ca", "acme"], ["issue", "a", "--member", "--hosts", "127.0.0.1"], ["issue", "p"],
      ] {
        let made = try await executeOnThread(
          configsyncProgram, ["cert"] + arguments + ["--dir", folder.path])
        #expect(made.status == 0, "\(made.output)")
      }
      files = ["ca.pem", "p.pem", "p.key"].map { folder.path + "/" + $0 }
      try cluster.start(
        "a",
        [
          "--listen-client-urls", "https://" + address, "--trusted-ca-file", files[0],
          "--cert-file", folder.path + "/a.pem", "--key-file", folder.path + "/a.key",
        ])
    } else {
      try cluster.start("a")
    }
    let (status, output) = try await executeOnThread(python, [script.path, address] + files)
    #expect(status == 0, "\(output)")
  }
}
