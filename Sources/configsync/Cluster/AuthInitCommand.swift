import Administration
import ArgumentParser
import ConfigModel
import ConfigSyncClient

extension AuthCommand {
  struct Init: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "init", abstract: "Create least-privilege users and roles for a source.",
      discussion: """
        The users have no password and authenticate with client certificates. Existing users and \
        roles are kept, so the command is safe to rerun. Afterwards, run 'auth enable' to enable \
        permissions.

        From then on, only reconcilers can write the source's records, except for three record \
        types that operators can write.

        reconciler  writes the source's keys and records
        operator    reads all keys, but no other source's encrypted secrets; controls the source
        emergency   rolls back without Git: writes the source's keys and audit trail
        reader      reads the keys under one prefix
        consumer    a reader that also reports its revision to 'status' and 'wait'

        A USER of the form group:NAME is a group in OIDC tokens, such as group:oidc:sre.

        Example:
          configsync auth init --source acme --prefix /acme/ \\
            --admin spiffe://acme/user/ada --reconciler spiffe://acme/user/reconciler \\
            --reader spiffe://acme/user/api=/acme/production/api/
        """)
    @Option(help: "The source's name in the store.") var source = "default"
    @Option(help: "The source's key prefix.") var prefix = "/"
    @Option(
      help:
        "A user with full access, required the first time. Repeatable, as are the following flags.")
    var admin: [String] = []
    @Option(help: "The user that runs 'configsync run' or 'apply'.") var reconciler: [String] = []
    @Option(help: "A user with the operator role.") var `operator`: [String] = []
    @Option(help: "A user with the operator role and the emergency role.") var onCall: [String] = []
    @Option(
      help: "An operator who sees secrets as '(sealed)'. Requires a master key on the cluster.")
    var operatorWithoutSecrets: [String] = []
    @Option(help: "USER=PREFIX: a service's user and the prefix that it can read.")
    var reader: [String] = []
    @Option(help: "USER=PREFIX: a reader that uses the Swift library, 'exec', 'render' or 'flags'.")
    var consumer: [String] = []
    @Option(help: "USER=PREFIX: a relay's user and a prefix that it replicates.")
    var relay: [String] = []
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      for user in operatorWithoutSecrets
      where (admin + reconciler + `operator` + onCall).contains(user) {
        throw ValidationError(
          "'\(user)' is also given a role that reads secrets, so --operator-without-secrets has no effect"
        )
      }
      guard prefix.hasSuffix("/") else { throw ValidationError("--prefix must end with '/'") }
      for (flag, texts) in [("reader", reader), ("consumer", consumer), ("relay", relay)] {
        for text in texts where !text.contains("=/") || !text.hasSuffix("/") {
          throw ValidationError("--\(flag) must have the form USER=/PREFIX/, not '\(text)'")
        }
      }
      let users: [String] = admin + reconciler + `operator` + operatorWithoutSecrets + onCall
      guard !users.contains(Self.groupMark),
        !(reader + consumer + relay).contains(where: { $0.hasPrefix(Self.groupMark + "=") })
      else {
        throw ValidationError("'\(Self.groupMark)' must be followed by the name of a group")
      }
    }

    func run() async throws {
      let roles: SourceRoles = roles()
      let (holders, isEnabled) = try await cluster.changingPermissions { client in
        if admin.isEmpty, try await !client.users().contains("root") {
          throw CommandFailure(.unknown, "--admin is required: it names the user with full access")
        }
        // etcd 3.4 can't report its status, which only decides about a hint.
        return (try await roles.apply(with: client), try? await client.authStatus().isEnabled)
      }
      for (user, role) in roles.rolesWithSecrets(among: holders) {
        printError(
          "configsync: warning: '\(printableLine(user))' also has the role "
            + "'\(printableLine(role))', and can read the secrets that it covers: revoke it with "
            + "'configsync auth user take-role'")
      }
      try form.show(holders) {
        let rows = roles.grants().map {
          [$0.role, holders[$0.role]?.joined(separator: ", ") ?? "-"]
        }
        printTable([["ROLE", "USERS"]] + rows.map { $0.map(printableLine) })
        if isEnabled != true {
          print(
            ClusterOptions.addressing("run 'configsync auth enable' to enforce these permissions"))
        }
      }
    }

    private func roles() -> SourceRoles {
      var roles: SourceRoles = SourceRoles(source: source, prefix: prefix)
      roles.admin = admin.map(Self.user)
      roles.reconciler = reconciler.map(Self.user)
      roles.operator = `operator`.map(Self.user)
      roles.operatorWithoutSecrets = operatorWithoutSecrets.map(Self.user)
      roles.onCall = onCall.map(Self.user)
      roles.reader = reader.map(Self.user)
      roles.consumer = consumer.map(Self.user)
      roles.relay = relay.map(Self.user)
      return roles
    }

    private static let groupMark: String = "group:"

    /// Returns an argument with the user that holds a group's roles in place of the group.
    static func user(in argument: String) -> String {
      argument.hasPrefix(groupMark)
        ? AccessNames.group + argument.dropFirst(groupMark.count) : argument
    }
  }
}
