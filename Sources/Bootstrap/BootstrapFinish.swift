import Compiler
import ConfigSyncClient
import Daemon
import Foundation
import RecordModel
import Records

/// The step of `bootstrap` that needs a running cluster: users, roles and the backup schedule.
package struct BootstrapFinish: Sendable {
  /// Pause between two checks of the cluster.
  private static let pollInterval: Duration = .seconds(1)
  /// Time after which the reason for waiting is shown. A normal start takes less.
  private static let quietPeriod: Duration = .seconds(10)
  /// The package's timer fires up to a day after the next midnight in 0.11.0.
  private static let firstBackup: Duration = .seconds(50 * 3600)
  /// Problems that have nothing to do with the setup, and so don't fail it.
  private static let unrelated: Set<HealthProblem.Cause> = [
    .backupFailed, .backupOverdue, .consumerRejected, .consumerCertificate, .consumerMissing,
    .consumerBehind, .consumerFailing, .consumerDuplicate,
  ]

  private let directory: BootstrapDirectory
  private let state: BootstrapState

  package init(in root: String, terminal: BootstrapTerminal) throws {
    (directory, state) = try BootstrapDirectory.completed(at: root, terminal: terminal)
  }

  /// Waits for the members, enables permissions, and waits for the source and the relays.
  package func run(timeout: Duration) async throws {
    let passwordFile: String = directory.path(BootstrapDirectory.passwordName)
    let password: String = try directory.read(BootstrapDirectory.passwordName).trimmingCharacters(
      in: .newlines)
    guard !password.isEmpty else { throw OperationError(.refused, "'\(passwordFile)' is empty") }
    let deadline: ContinuousClock.Instant = .now + timeout
    try await wait(for: "the members", until: deadline) { client in
      let health: ClusterHealth = try await client.health(depth: .data)
      // Permissions must not stay disabled because one member is down.
      return health.hasQuorum ? [] : ["the cluster has no quorum"] + health.problems.map(\.message)
    }
    try await withClient { try await enablePermissions(password: password, client: $0) }
    directory.terminal.say("permissions are enabled")
    var running: BootstrapState = state
    running.phase = .running
    try directory.publish(&running)
    try await wait(
      for: state.phase == .running ? "a healthy cluster" : "the first commit", until: deadline
    ) { try await obstacles(client: $0) }
    directory.terminal.say(
      """
      the cluster is healthy, and the source '\(state.source)' is live
      console: \(state.consoleURLs[0])
      sign in as '\(BootstrapState.consoleUser)' with the password in \(passwordFile)
      """)
  }

  /// Only the directory decides which cluster is changed: no context or environment variable.
  private func withClient<Value: Sendable>(_ body: @Sendable (ConfigClient) async throws -> Value)
    async throws -> Value
  {
    try await withConfigClient(endpoints: state.endpoints, tls: directory.tls(of: "admin"), body)
  }

  private func enablePermissions(password: String, client: ConfigClient) async throws {
    let saved = SavedPermissions(in: directory.root, terminal: directory.terminal)
    if try await !client.users().contains(BootstrapState.consoleUser) {
      try await client.addUser(BootstrapState.consoleUser, password: password)
    }
    try await saved.restoreIfLost(with: client)
    _ = try await state.roles.apply(with: client)
    if try await !client.authStatus().isEnabled { try await client.setAuth(enabled: true) }
    try await saved.save(from: client)
    // Without a record, a backup job that never runs would go unnoticed.
    guard try await client.backupRecord() == nil else { return }
    try await client.save(
      BackupRecord(expectedWithin: Self.firstBackup, now: Int64(Date().timeIntervalSince1970)))
  }

  private func obstacles(client: ConfigClient) async throws -> [String] {
    let report: HealthReport = try await client.healthReport(
      of: client.health(depth: .data),
      sources: RecordReader(EtcdRecordStore(client, reading: .linearizable)).statuses(), user: nil,
      consistency: .linearizable)
    if let source: SourceStatus = report.sources.first(where: {
      $0.restore != nil && $0.state?.kind == .suspended
    }) {
      throw OperationError(
        .refused,
        "the source '\(source.name)' waits after a restore. Check 'configsync plan', run 'configsync resume --source \(source.name) --reason TEXT', and repeat this command"
      )
    }
    var found: [String] = report.problems.filter { !Self.unrelated.contains($0.cause) }
      .flatMap { [$0.text, "  fix: \($0.fix)"] }
    if !report.sources.contains(where: { $0.name == state.source && $0.head != nil }) {
      found.append("the source '\(state.source)' has no live commit")
    }
    for relay in state.relays ?? [] where !report.relays.map(\.name).contains(relay.name) {
      found.append("the relay \(relay.name) has not reported")
    }
    if found.isEmpty { found = try await outdatedRevocations() }
    if found.isEmpty {
      report.problems.map { TerminalText.line($0.text) }.forEach(directory.terminal.warn)
    }
    return found
  }

  /// A host's disk may have been restored from before a revocation.
  private func outdatedRevocations() async throws -> [String] {
    guard directory.has(CertificateLedger.crlName) else { return [] }
    let list = try Data(contentsOf: URL(filePath: directory.path(CertificateLedger.crlName)))
    var found: [String] = []
    for endpoint in state.endpoints {
      let isCurrent: Bool? = try await withConfigClient(
        endpoints: [endpoint], tls: directory.tls(of: "admin")
      ) { try await $0.enforces(revocationsIn: Array(list)) }
      if isCurrent == nil {
        directory.terminal.warn(
          "the member \(endpoint) has too many revocations to list, so it is unknown whether it has the latest"
        )
      }
      guard isCurrent == false else { continue }
      found += [
        "the member \(endpoint) still accepts a certificate that was revoked",
        "  fix: run 'configsync bootstrap --dir \(directory.root)', and then the host's install script",
      ]
    }
    return found
  }

  /// Waits until `check` succeeds and returns no obstacle.
  private func wait(
    for subject: String, until deadline: ContinuousClock.Instant,
    check: @Sendable (ConfigClient) async throws -> [String]
  ) async throws {
    var nextReport: ContinuousClock.Instant = .now + Self.quietPeriod
    var shown: [String] = []
    while true {
      let obstacles: [String] = try await withClient {
        do { return try await check($0) } catch let error as ClientError {
          return [error.description]
        }
      }
      if obstacles.isEmpty { return }
      let details: String = obstacles.map { "\n  " + TerminalText.line($0) }.joined()
      guard .now < deadline else {
        throw OperationError(
          .refused,
          "timed out waiting for \(subject):\(details)\nCheck \"journalctl -u 'configsync*'\" on each "
            + "host, then run this command again")
      }
      if .now >= nextReport, obstacles != shown {
        directory.terminal.warn("waiting for \(subject):\(details)")
        nextReport = .now + Self.quietPeriod
        shown = obstacles
      }
      try await Task.sleep(for: Self.pollInterval)
    }
  }
}
