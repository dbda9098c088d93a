import Administration
import ArgumentParser
import ConfigSyncClient

struct AuthCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "auth", abstract: "Manage users, roles and permissions (RBAC).",
    discussion: """
      Permissions are disabled until you run 'auth enable', which requires a 'root' user with the \
      'root' role. After that, clients must authenticate with --user, a client certificate or an \
      OIDC token.

      Example (give a team its own prefix):
        configsync auth user add root
        configsync auth user give-role root root
        configsync auth role add payments
        configsync auth role grant payments readwrite --prefix /payments/
        configsync auth user add alice
        configsync auth user give-role alice payments
        configsync auth enable
      """,
    subcommands: [
      Init.self, Status.self, Enable.self, Disable.self, AuthUserCommand.self, AuthRoleCommand.self,
      Audit.self,
    ])

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status", abstract: "Show whether permissions are enabled.",
      discussion: """
        Example:
          configsync auth status --user root
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    private struct Shown: Encodable {
      var isEnabled: Bool
      var revision: UInt64
      /// The users that are locked out; nil if there are none.
      var locked: [String]?
    }

    func run() async throws {
      let shown: Shown = try await cluster.withClient { client in
        let (isEnabled, revision) = try await client.authStatus()
        let locked: [String] = try await client.lockedUsers()
        return Shown(
          isEnabled: isEnabled, revision: revision, locked: locked.isEmpty ? nil : locked)
      }
      if form.output == .json { return try printJSON(shown) }
      print("authentication is \(shown.isEnabled ? "enabled" : "disabled")")
      for user in shown.locked ?? [] { print("locked out: \(printableLine(user))") }
    }
  }

  struct Enable: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "enable", abstract: "Enable authentication and permissions.",
      discussion: """
        Example:
          configsync auth enable
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      try await cluster.withClient { try await $0.setAuth(enabled: true) }
      try form.show(["isEnabled": true]) { print("authentication is enabled") }
    }
  }

  struct Disable: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "disable", abstract: "Disable permissions, giving all clients full access.",
      discussion: """
        Example:
          configsync auth disable --user root
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      try await cluster.withClient { try await $0.setAuth(enabled: false) }
      try form.show(["isEnabled": false]) { print("authentication is disabled") }
    }
  }
}
