import ConfigSyncClient
import Foundation
import Identity
import TestSupport
import Testing

/// Test of three members that change from clear text to TLS, and then to a new authority, while a client
/// writes. `Documentation/reference/without-bootstrap.md` describes the same steps.
@Suite(.slow) struct TLSMigrationTests {
  private static let names = ["a", "b", "c"]

  /// The URLs and files of a phase, for each member.
  private struct Phase {
    var listensInClear: Bool
    var listensWithTLS: Bool
    var advertisesTLS: Bool
  }

  private let folder: TemporaryFolder
  private let cluster: ProcessCluster
  /// Ports with TLS: for members, then for clients.
  private let ports: [Int]

  init() throws {
    folder = try TemporaryFolder()
    cluster = try ProcessCluster(TLSMigrationTests.names)
    ports = try freePorts(2 * TLSMigrationTests.names.count)
  }

  private func peer(_ name: String) -> String { "https://127.0.0.1:\(port(name, 0))" }
  private func client(_ name: String) -> String { "https://127.0.0.1:\(port(name, 1))" }
  private func port(_ name: String, _ kind: Int) -> Int {
    ports[2 * (TLSMigrationTests.names.firstIndex(of: name) ?? 0) + kind]
  }

  private func path(_ file: String) -> String { folder.path + "/" + file }

  private func make(_ arguments: String...) async throws {
    let (status, output) = try await executeOnThread(configsyncProgram, ["cert"] + arguments)
    #expect(status == 0, "\(output)")
  }

  private func makeCertificates(in folder: String) async throws {
    try FileManager.default.createDirectory(atPath: path(folder), withIntermediateDirectories: true)
    try await make("ca", "acme", "--dir", path(folder))
    for name in TLSMigrationTests.names {
      try await make(
        "issue", name, "--member", "--hosts", "127.0.0.1", "--dir", path(folder))
    }
    try await make("issue", "writer", "--dir", path(folder))
  }

  private var userFiles: TLSSettings {
    var settings = TLSSettings()
    settings.certificateFile = path("new/writer.pem")
    settings.keyFile = path("new/writer.key")
    settings.authorityFile = path("trusted.pem")
    return settings
  }

  /// Starts a member, or starts it again with other URLs.
  private func restart(_ name: String, _ phase: Phase, _ load: Load) async throws {
    cluster.kill(name)
    let address = phase.advertisesTLS ? peer : cluster.peer
    func urls(_ clear: String, _ secure: String) -> String {
      ((phase.listensInClear ? [clear] : []) + (phase.listensWithTLS ? [secure] : []))
        .joined(separator: ",")
    }
    var flags = [
      "--listen-peer-urls", urls(cluster.peer(name), peer(name)),
      "--initial-advertise-peer-urls", address(name),
      "--initial-cluster",
      TLSMigrationTests.names.map { "\($0)=\(address($0))" }.joined(separator: ","),
      "--listen-client-urls", urls(cluster.client(name), client(name)),
    ]
    if phase.listensWithTLS {
      for prefix in ["--", "--peer-"] {
        flags += [
          prefix + "cert-file", path("\(name).pem"), prefix + "key-file", path("\(name).key"),
        ]
        flags += [prefix + "trusted-ca-file", path("trusted.pem")]
      }
    }
    try cluster.start(name, flags)
    await load.goesOn()
    while !cluster.log(of: name).contains("leadership changed") { await load.goesOn(1) }
  }

  /// Writes `text` as the trusted authorities, and copies the members' certificates of `folder`.
  private func use(_ folder: String, trusting folders: [String]) throws {
    let trusted = try folders.map {
      try String(contentsOfFile: path("\($0)/ca.pem"), encoding: .utf8)
    }
    try Data(trusted.joined(separator: "\n").utf8).write(
      to: URL(fileURLWithPath: path("trusted.pem")), options: .atomic)
    for name in TLSMigrationTests.names {
      for end in ["key", "pem"] {
        try Data(contentsOf: URL(fileURLWithPath: path("\(folder)/\(name).\(end)"))).write(
          to: URL(fileURLWithPath: path("\(name).\(end)")), options: .atomic)
      }
    }
  }

  @Test(.timeLimit(.minutes(10))) func noWriteIsLostOnTheWayToTLS() async throws {
    try await makeCertificates(in: "old")
    try await makeCertificates(in: "new")
    try use("old", trusting: ["old"])
    let (clear, secure) = (Load(), Load())
    let both = Phase(listensInClear: true, listensWithTLS: true, advertisesTLS: false)
    for name in TLSMigrationTests.names {
      try cluster.start(name, founding: TLSMigrationTests.names)
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await clear.run(cluster.endpoints) }
      defer { clear.stop() }
      await clear.goesOn()
      for name in TLSMigrationTests.names { try await restart(name, both, clear) }
      for name in TLSMigrationTests.names {
        try await cluster.command("member", "update", name, "--peer-urls", peer(name))
      }
      await clear.goesOn()
      clear.stop()
      try await group.waitForAll()
    }
    // Members trust both authorities while the certificates change.
    try use("old", trusting: ["old", "new"])
    try await withThrowingTaskGroup(of: Void.self) { group in
      let endpoints = TLSMigrationTests.names.map(client)
      group.addTask { [userFiles] in try await secure.run(endpoints, tls: userFiles) }
      defer { secure.stop() }
      await secure.goesOn()
      let only = Phase(listensInClear: false, listensWithTLS: true, advertisesTLS: true)
      for name in TLSMigrationTests.names { try await restart(name, only, secure) }
      // The members take the new certificates into use while they run.
      try use("new", trusting: ["old", "new"])
      while !TLSMigrationTests.names.allSatisfy({
        cluster.log(of: $0).contains("reloaded the TLS files")
      }) { await secure.goesOn(1) }
      try use("new", trusting: ["new"])
      await secure.goesOn()
      secure.stop()
      try await group.waitForAll()
    }
    let held = try await withConfigClient(
      endpoints: TLSMigrationTests.names.map(client), tls: userFiles, timeout: .patience
    ) { try await $0.range(.prefix(Array("/load/".utf8))) }
    let values = Dictionary(uniqueKeysWithValues: held.items.map { ($0.key, $0.value) })
    let acknowledged = Set(clear.acknowledged + secure.acknowledged)
    let lost = acknowledged.filter { values[Load.key($0)] != Load.value($0) }
    #expect(lost.isEmpty, "acknowledged and lost: \(lost.sorted().prefix(10))")
    #expect(!clear.acknowledged.isEmpty && !secure.acknowledged.isEmpty)
  }
}
