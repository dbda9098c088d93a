import Foundation
import TestSupport
import Testing

/// Runs the scripts of `Secrets/`, which use the program as its users do.
@Suite(.serialized) struct SecretScenarioTests {
  private static let tools = ["clients/secrets/bin", "vault/bin"].map {
    repository.path + "/.build-etcd/" + $0
  }

  private func run(_ name: String) async throws {
    let path = (Self.tools + [ProcessInfo.processInfo.environment["PATH"] ?? ""]).joined(
      separator: ":")
    let script = repository.path + "/Tests/CLITests/Secrets/\(name).sh"
    let (status, output) = try await executeOnThread(
      "env", ["PATH=\(path)", "bash", script, configsyncProgram] + freePorts(8).map(String.init))
    #expect(status == 0, "\(output.suffix(4000))")
  }

  @Test(arguments: ["git", "reconcile", "store", "backup"]) func alone(_ name: String) async throws
  { try await run(name) }

  @Test(.enabled(if: pythonOfClient("secrets") != nil), arguments: ["sops", "kms"])
  func withSOPSAndMoto(_ name: String) async throws { try await run(name) }

  @Test(
    .enabled(
      if: pythonOfClient("secrets") != nil
        && FileManager.default.fileExists(atPath: tools[1] + "/vault")),
    arguments: ["vault", "leaks"])
  func withVault(_ name: String) async throws { try await run(name) }
}
