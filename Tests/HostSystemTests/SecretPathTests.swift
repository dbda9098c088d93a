import Foundation
import TestSupport
import Testing

@testable import HostSystem

struct SecretPathTests {
  private static let recognized: [String] = [
    "hvs.CAESIMadeUpForThisTest0123456789", "ghp_MadeUpForThisTest0123456789abcdefgh",
    "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhZGEifQ.", "AGE-SECRET-KEY-PQ-1MADEUP",
    "-----BEGIN PRIVATE KEY-----\nTWFkZVVw\n-----END PRIVATE KEY-----",
    "q8Zr/T1xKv0+Hb7wLm3/Yc9dUe2Ns6Fa4JgXo5PiWtE=", "/9kQz2Lx7Vb0Rt5Hn3Mw8Yc1/Fd6Js4Ga",
    "3f9a1c7e5b2d8f604a7c9e1b3d5f7a2c4e6b8d0f",
  ]
  private static let passwords: [String] = [
    "hunter2", "correct-horse-battery", "correct/horse", "p@ss w0rd.1", "my-secret-password",
  ]

  @Test(arguments: recognized + passwords)
  func aSecretIsNotShown(_ secret: String) throws {
    let directory: TemporaryFolder = try TemporaryFolder()
    let reason: String = "(name not shown: it may be a secret instead of a path)"
    #expect(SecretPath.display(secret, setting: "--key") == "the file named by --key \(reason)")
    // A config file's reader puts its directory before the value.
    let resolved: String = SecretPath.display(directory.path + "/" + secret)
    #expect(
      resolved.hasPrefix("the file in '\(directory.path)/") && resolved.hasSuffix("/' \(reason)"))
  }

  @Test(arguments: [
    "ada.key", "certs/Prod CA.pem", "vault-token", "~/.ssh/id_ed25519", "/nonexistent/acme/pw",
  ])
  func anOrdinaryPathIsShown(_ path: String) {
    #expect(SecretPath.display(path) == "'\(path)'")
  }

  @Test func anExistingFileAndItsMisspellingAreShown() throws {
    let directory: TemporaryFolder = try TemporaryFolder()
    try StagedFile([], creating: directory.path + "/payments").commit()
    for name in ["payments", "paymnets", "payment"] {
      #expect(SecretPath.isSafeToShow(directory.path + "/" + name))
    }
    #expect(!SecretPath.isSafeToShow(directory.path + "/shipping"))
  }

  @Test func errnoIsPreserved() {
    errno = EACCES
    _ = SecretPath.display("missing.key")
    #expect(errno == EACCES)
  }

  @Test func theFlagOrVariableIsFound() {
    func origin(_ arguments: [String], _ environment: [String: String] = [:]) -> String? {
      SecretPath.origin(of: "pw", arguments: ["configsync"] + arguments, environment: environment)
    }
    #expect(origin(["--key", "pw"]) == "--key")
    #expect(origin(["--key=pw"]) == "--key")
    #expect(origin(["--auth-token", "jwt,priv-key=pw"]) == "--auth-token")
    #expect(origin([], ["A": "pw", "ETCD_KEY_FILE": "pw"]) == "ETCD_KEY_FILE")
    #expect(origin(["another-secret", "pw"]) == nil)
  }

  @Test(arguments: recognized)
  func noKeyFileIsNamedAfterASecret(_ secret: String) {
    #expect(throws: FileProblem.self) { try SecretPath.checkCreatableKeyFile(secret) }
  }

  @Test(arguments: [
    "mykey", "ProductionClusterMasterKey2026", "tmp.Ab3dE9fGh1", "keys/eu-west-1/acme",
  ])
  func aKeyFileMayHaveAnyOrdinaryName(_ name: String) throws {
    try SecretPath.checkCreatableKeyFile(name)
  }

  @Test func anotherFileMayBeNamedAfterACommitButNotAfterAToken() throws {
    let directory: TemporaryFolder = try TemporaryFolder()
    let commit: String = "3f9a1c7e5b2d8f604a7c9e1b3d5f7a2c4e6b8d0f"
    try StagedFile([], creating: directory.path + "/" + commit).commit()
    #expect(throws: FileProblem.self) {
      try StagedFile([], for: directory.path + "/" + SecretPathTests.recognized[0], .ownerOnly)
    }
    #expect(try FileManager.default.contentsOfDirectory(atPath: directory.path) == [commit])
  }
}
