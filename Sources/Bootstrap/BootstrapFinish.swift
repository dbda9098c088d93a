import Administration
import Checkout
import Compiler
import ConfigSyncClient
import Daemon
import Foundation
import Reconciler
import RecordModel
import Records
import StoreModel

/// The step of `bootstrap` that needs a running cluster: users, roles and the backup schedule.
package struct BootstrapFinish: Sendable {
  /// Pause between two checks of the cluster.
  private static let pollInterval: Duration = .seconds(1)
  /// Time after which the reason for waiting is shown. A normal start takes less.
  private static let quietPeriod: Duration = .seconds(10)
  /// The time for two runs of the package's daily timer, each with its random delay.
  private static let firstBackup: Duration = .seconds(50 * 3600)
  /// Problems that have nothing to do with the setup, and so don't fail it.
  private static let unrelated: Set<HealthProblem.Cause> = [
    .backupFailed, .backupOverdue, .consumerRejected, .consumerCertificate, .consumerMissing,
    .consumerBehind, .consumerFailing, .consumerDuplicate, .statusesFailing, .ownerUnknown,
  ]
  /// Problems of single changes. They don't fail the setup of a source that has a live commit.
  private static let ofChanges: Set<HealthProblem.Cause> = [
    .commitRefused, .rolloutFailed, .rolloutStalled, .frozen, .suspended, .drifted,
  ]

  private let directory: BootstrapDirectory
  private var state: BootstrapState
  private let saved: SavedPermissions
  private let contexts: SavedContexts

  package init(in root: String, contexts: SavedContexts, terminal: BootstrapTerminal) throws {
    self.contexts = contexts
    (directory, state) = try BootstrapDirectory.completed(at: root, terminal: terminal)
    saved = SavedPermissions(in: root, terminal: terminal)
  }

  /// Waits for the members, enables permissions, and waits for the source and the relays.
  ///
  /// - Parameter hostsChanged: is called once the cluster has the hosts of `--change-hosts`.
  package mutating func run(timeout: Duration, hostsChanged: (BootstrapRequest.Outcome) -> Void)
    async throws
  {
    _ = try saved.consolePassword()
    let deadline: ContinuousClock.Instant = .now + timeout
    try await wait(for: "the members", until: deadline, check: absentMembers)
    let isFirstRun: Bool = state.phase != .running
    // A directory of 0.14.0 may lack this.
    if state.only != nil { state.reconcilerIsRoot = true }
    try await directory.withAdministrator(of: state, enablePermissions)
    directory.terminal.say("permissions are enabled")
    state.phase = .running
    let hadFormerHosts: Bool = state.formerHosts != nil
    state.formerHosts = try await directory.withAdministrator(of: state, pendingHosts)
    try directory.publish(&state)
    if hadFormerHosts, state.formerHosts == nil { hostsChanged(.init(of: state)) }
    try await wait(
      for: isFirstRun ? "the first commit" : "a healthy cluster", until: deadline, check: obstacles)
    let hasPassword: Bool = try saved.load()?.isConsolePasswordOutdated != true
    directory.terminal.say(
      """
      console: \(state.consoleURLs[0])
      sign in as '\(BootstrapState.consoleUser)' with \(hasPassword ? "the password in " + saved.consolePasswordFile : "its new password")
      """)
  }

  private var isRestoring: Bool { !directory.pendingRestoreScripts(of: state).isEmpty }

  private func absentMembers(client: ConfigClient) async throws -> [String] {
    let health: ClusterHealth = try await client.health(depth: .data)
    // Permissions must not stay disabled because one member is down.
    guard health.hasQuorum else {
      return ["the cluster has no quorum"] + health.problems.map(\.message)
        + (isRestoring ? ["a restored member waits until every host has run its script"] : [])
    }
    guard isRestoring,
      try await client.range(.key(Array(BackupRecord.key.utf8))).cluster
        == state.restores?.last?.replacedCluster
    else { return [] }
    return [
      "the hosts have not been restored",
      "  fix: run each script in \(directory.path(BootstrapDirectory.restoreScripts)). To abandon the restore, delete them",
    ]
  }

  /// Returns nil once the members are the directory's hosts.
  private func pendingHosts(client: ConfigClient) async throws -> [BootstrapHost]? {
    guard state.formerHosts != nil else { return nil }
    let peers: [String] = state.hosts.map {
      "https://" + $0.authority(port: BootstrapState.Port.peer)
    }
    let voters: [[String]] = try await client.members().map { $0.isLearner ? [] : $0.peerURLs }
    let isDone: Bool = voters.count == peers.count && peers.allSatisfy(voters.joined().contains)
    return isDone ? nil : state.formerHosts
  }

  private func enablePermissions(client: ConfigClient) async throws {
    let user: String = BootstrapState.consoleUser
    if try await !client.users().contains(user) {
      try await client.addUser(user, password: saved.password(for: user))
    }
    try await saved.restoreIfLost(with: client)
    _ = try await state.roles.apply(with: client)
    if try await !client.authStatus().isEnabled { try await client.setAuth(enabled: true) }
    try await saved.save(from: client)
    try await saved.noteConsolePassword(isValid: acceptsConsolePassword(), with: client)
    // Without a record, a backup job that never runs would go unnoticed. A snapshot's record is about the old cluster.
    let record: ClientItem? = try await client.range(.key(Array(BackupRecord.key.utf8))).items.first
    if let record {
      guard isRestoring, try await client.origin().predatesRestore(record.modRevision) else {
        return
      }
    }
    try await client.save(
      BackupRecord(expectedWithin: Self.firstBackup, now: Int64(Date().timeIntervalSince1970)))
  }

  private func acceptsConsolePassword() async throws -> Bool {
    do {
      _ = try await withConfigClient(
        endpoints: state.adminEndpoints,
        credentials: ClientCredentials(
          user: BootstrapState.consoleUser, password: saved.consolePassword()),
        tls: directory.tls(of: "admin")
      ) { try await $0.roles(of: BootstrapState.consoleUser) }
      return true
    } catch let error as ClientError where error.cause == .wrongPassword {
      return false
    }
  }

  private func obstacles(client: ConfigClient) async throws -> [String] {
    let report: HealthReport = try await client.healthReport(
      of: client.health(depth: .data),
      sources: RecordReader(EtcdRecordStore(client, reading: .linearizable)).statuses(), user: nil,
      consistency: .linearizable, now: ReconcilerClock.system.now())
    // On a new disk, an old script would restore a single member from the old snapshot.
    if report.cluster.isHealthy { try directory.removeRestoreScripts(of: state) }
    // A revoked certificate must not get the secrets that a restored source catches up with.
    let revocations: [String] = try await outdatedRevocations(among: report.cluster)
    guard revocations.isEmpty else { return revocations }
    try checkNothingWaits(in: report)
    let live: [String?] = report.sources.filter { $0.head != nil }.map(\.name)
    var found: [String] = report.problems.filter {
      !Self.unrelated.contains($0.cause)
        && !(Self.ofChanges.contains($0.cause) && live.contains($0.source))
    }.flatMap { [$0.text, "  fix: \($0.fix)"] }
    if !live.contains(state.source) {
      found.append("the source '\(state.source)' has no live commit")
    }
    if state.formerHosts != nil {
      found += [
        "the cluster's members are not the hosts of this directory",
        "  fix: run 'configsync bootstrap --dir \(directory.root)', and the steps that it prints",
      ]
    }
    for relay in state.relays ?? [] where !report.relays.map(\.name).contains(relay.name) {
      found.append("the relay \(relay.name) has not reported")
    }
    guard found.isEmpty else { return found }
    report.problems.map { TerminalText.line($0.text) }.forEach(directory.terminal.warn)
    directory.terminal.say(
      "the cluster is \(report.isHealthy ? "healthy" : "set up"), and the source '\(state.source)' is live"
    )
    return []
  }

  /// - Throws: `OperationError` with the next commands, if a restored source waits for an operator.
  private func checkNothingWaits(in report: HealthReport) throws {
    let waiting: [String] = report.sources.filter {
      $0.restore != nil && $0.state?.kind == .suspended
    }.map(\.name)
    guard !waiting.isEmpty else { return }
    report.cluster.problems.map { TerminalText.line($0.text) }.forEach(directory.terminal.warn)
    if state.reconcilerIsRoot {
      directory.terminal.warn(
        "until you resume, the roles from access.yaml are those of the snapshot")
    }
    let key: String = directory.path(BootstrapDirectory.sealingKeyName).shellWord
    let commands: [String] = waiting.flatMap { source in
      let flags: String = "\(connectionFlags) --source \(source.shellWord)"
      return [
        "configsync plan \(flags) --secret-key \(key)",
        "configsync resume \(flags) --reason 'Restored from a backup'",
      ]
    }
    directory.terminal.say("\nNext, in a clone:" + commands.map { "\n  " + $0 }.joined())
    throw OperationError(
      .refused,
      "\(waiting.count == 1 ? "the source '\(waiting[0])' waits" : "the sources wait") after a restore: "
        + "check the plan, and then resume")
  }

  /// The flags that select this cluster. A context with its name may lead to another one.
  private var connectionFlags: String {
    if contexts.owner(of: state.name, comparedWith: directory.root) == .thisDirectory {
      return "--context \(state.name)"
    }
    return [
      ("endpoints", state.adminEndpoints.joined(separator: ",")),
      ("cacert", directory.path("ca.pem")), ("cert", directory.path("admin.pem")),
      ("key", directory.path("admin.key")),
    ].map { "--\($0) \($1.shellWord)" }.joined(separator: " ")
  }

  /// A host's disk may have been restored from before a revocation.
  private func outdatedRevocations(among cluster: ClusterHealth) async throws -> [String] {
    guard directory.has(CertificateLedger.crlName) else { return [] }
    let list = try Data(contentsOf: URL(filePath: directory.path(CertificateLedger.crlName)))
    var found: [String] = []
    let reachable: [String] = cluster.members.filter { $0.report != nil }.flatMap(
      \.listing.clientURLs)
    for endpoint in state.endpoints where cluster.isHealthy || reachable.contains(endpoint) {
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
      let obstacles: [String] = try await directory.withAdministrator(of: state) {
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
