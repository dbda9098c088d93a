import ArgumentParser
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
        reader      reads the keys under one prefix
        consumer    a reader that also reports its revision to 'status' and 'wait'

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
    @Option(help: "A user for an on-call operator.") var `operator`: [String] = []
    @Option(
      help: "An operator who sees secrets as '(sealed)'. Requires a master key on the cluster.")
    var operatorWithoutSecrets: [String] = []
    @Option(help: "USER=PREFIX: a service's user and the prefix that it can read.")
    var reader: [String] = []
    @Option(help: "USER=PREFIX: a reader that uses the Swift library, 'exec', 'render' or 'flags'.")
    var consumer: [String] = []
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      for user in operatorWithoutSecrets where (admin + reconciler + `operator`).contains(user) {
        throw ValidationError(
          "'\(user)' is also given a role that reads secrets, so --operator-without-secrets has no effect"
        )
      }
      guard prefix.hasSuffix("/") else { throw ValidationError("--prefix must end with '/'") }
      for text in reader + consumer where !text.contains("=/") || !text.hasSuffix("/") {
        throw ValidationError(
          """
          --\(reader.contains(text) ? "reader" : "consumer") must have the form USER=/PREFIX/, not \
          '\(text)'
          """
        )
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
        if isEnabled != true { print("run 'configsync auth enable' to enforce these permissions") }
      }
    }

    private func roles() -> SourceRoles {
      var roles: SourceRoles = SourceRoles(source: source, prefix: prefix)
      roles.admin = admin
      roles.reconciler = reconciler
      roles.operator = `operator`
      roles.operatorWithoutSecrets = operatorWithoutSecrets
      roles.reader = reader
      roles.consumer = consumer
      return roles
    }
  }
}
