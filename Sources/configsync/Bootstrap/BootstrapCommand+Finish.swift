import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Daemon
import Foundation
import HostSystem
import Identity
import Records

extension BootstrapCommand {
  struct Finish: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "finish", abstract: "Enable permissions once the members are running.",
      discussion: """
        Waits for the members, creates the users and roles, enables permissions, and waits until \
        the first commit is live. Until then, the cluster accepts only the certificates in --dir. \
        Existing users keep their passwords, so the command is safe to repeat.

        Exits with 1 if the cluster is not healthy within --timeout.

        Example:
          configsync bootstrap finish --dir ~/prod
        """)
    /// Pause between two checks of the cluster.
    private static let pollInterval: Duration = .seconds(1)
    /// Time after which the reason for waiting is shown. A normal start takes less.
    private static let quietPeriod: Duration = .seconds(10)

    @OptionGroup var directory: DirectoryOption
    @Option(help: "How long to wait for the members and the first commit.")
    var timeout: TimeSpan = TimeSpan(.seconds(300))

    func run() async throws {
      let root: String = try directory.root()
      guard BootstrapDirectory.exists(at: root) else {
        throw CommandFailure(
          .unknown, "\(SecretPath.display(root)) has no cluster: run 'configsync bootstrap' first")
      }
      let target: BootstrapDirectory = try BootstrapDirectory(root)
      var state: BootstrapState = try target.loadState()
      guard state.phase != .generating else {
        throw CommandFailure(.no, "'configsync bootstrap' did not complete: run it again first")
      }
      let password: String = try target.read(BootstrapDirectory.passwordName)
        .trimmingCharacters(in: .newlines)
      guard !password.isEmpty else {
        throw CommandFailure(.no, "'\(target.path(BootstrapDirectory.passwordName))' is empty")
      }
      // Only the directory decides which cluster is changed: no context or environment variable.
      var tls: TLSSettings = TLSSettings()
      tls.authorityFile = target.path("ca.pem")
      tls.certificateFile = target.path("admin.pem")
      tls.keyFile = target.path("admin.key")
      let deadline: ContinuousClock.Instant = .now + timeout.duration
      try await wait(for: "the members", until: deadline, state, tls: tls) { client in
        let health: ClusterHealth = try await client.health(depth: .data)
        // Permissions must not stay disabled because one member is down.
        return health.hasQuorum
          ? [] : ["the cluster has no quorum"] + health.problems.map(\.message)
      }
      state.phase = .running
      try target.publish(&state)
      try await ClusterOptions.withClient(state.endpoints, tls: tls) { [state] client in
        try await Finish.enablePermissions(state.roles, password: password, client: client)
      }
      print("permissions are enabled")
      try await wait(for: "the first commit", until: deadline, state, tls: tls) { [state] client in
        try await Finish.obstacles(to: state.source, client: client)
      }
      print("the cluster is healthy, and the source '\(state.source)' is live")
      print("console: \(state.consoleURLs[0])")
      print(
        "sign in as '\(BootstrapState.consoleUser)' with the password in "
          + target.path(BootstrapDirectory.passwordName))
    }

    private static func enablePermissions(
      _ roles: SourceRoles, password: String, client: ConfigClient
    ) async throws {
      if try await !client.users().contains(BootstrapState.consoleUser) {
        try await client.addUser(BootstrapState.consoleUser, password: password)
      }
      _ = try await roles.apply(with: client)
      if try await !client.authStatus().isEnabled { try await client.setAuth(enabled: true) }
    }

    private static func obstacles(to source: String, client: ConfigClient) async throws -> [String]
    {
      let report: HealthReport = try await client.healthReport(of: client.health(depth: .data))
      let isLive: Bool = report.sources.contains { $0.name == source && $0.head != nil }
      return report.problems.flatMap(\.lines)
        + (isLive ? [] : ["the source '\(source)' has no live commit"])
    }

    /// Waits until `check` succeeds and returns no obstacle.
    private func wait(
      for subject: String, until deadline: ContinuousClock.Instant, _ state: BootstrapState,
      tls: TLSSettings, check: @Sendable (ConfigClient) async throws -> [String]
    ) async throws {
      var nextReport: ContinuousClock.Instant = .now + Finish.quietPeriod
      var shown: [String] = []
      while true {
        let obstacles: [String] = try await ClusterOptions.withClient(state.endpoints, tls: tls) {
          do { return try await check($0) } catch let error as ClientError {
            return [printableLine(error.description)]
          }
        }
        if obstacles.isEmpty { return }
        let details: String = obstacles.map { "\n  " + $0 }.joined()
        guard .now < deadline else {
          throw CommandFailure(
            .no,
            "timed out waiting for \(subject):\(details)\nCheck 'journalctl -u configsync -u "
              + "configsync-run' on each host, then run this command again")
        }
        if .now >= nextReport, obstacles != shown {
          printError("waiting for \(subject):\(details)")
          nextReport = .now + Finish.quietPeriod
          shown = obstacles
        }
        try await Task.sleep(for: Finish.pollInterval)
      }
    }
  }
}
