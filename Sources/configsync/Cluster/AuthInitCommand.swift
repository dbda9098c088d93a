import ArgumentParser
import ConfigSyncClient

extension AuthCommand {
  struct Init: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Create users and roles with few rights, for one source.",
      discussion: """
        The users have no password: a certificate names them. What is there already stays, so the command \
        can be repeated. 'auth enable' then switches permissions on.

        Only reconcilers can write the source's records from then on, and operators three kinds of them.

        reconciler  writes the keys of the source and its records
        operator    reads every key, and may sync or suspend the source and reject commits
        reader      reads the keys below one prefix
        consumer    reads them too, and tells 'status' and 'wait' which revision it uses

        Example:
          configsync auth init --source acme --prefix /acme/ \\
            --admin spiffe://acme/user/ada --reconciler spiffe://acme/user/reconciler \\
            --reader spiffe://acme/user/api=/acme/production/api/
        """)
    @Option(help: "The source's name in the store.") var source = "default"
    @Option(help: "The prefix of the source's keys.") var prefix = "/"
    @Option(help: "A user who may do everything. The option can be repeated, like the next ones.")
    var admin: [String]
    @Option(help: "The user of 'configsync run' or 'apply'.") var reconciler: [String] = []
    @Option(help: "The user of a person on call.") var `operator`: [String] = []
    @Option(help: "An operator who sees secrets as '(sealed)'. The cluster needs a master key.")
    var operatorWithoutSecrets: [String] = []
    @Option(help: "USER=PREFIX: the user of a service, and the keys that it reads.")
    var reader: [String] = []
    @Option(help: "USER=PREFIX: a reader with the Swift library, 'exec', 'render' or 'flags'.")
    var consumer: [String] = []
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      guard !admin.isEmpty else { throw ValidationError("--admin names who may do everything") }
      for user in operatorWithoutSecrets where (admin + reconciler + `operator`).contains(user) {
        throw ValidationError(
          "'\(user)' is also given a role that reads secrets, so --operator-without-secrets has no effect"
        )
      }
      guard prefix.hasSuffix("/") else { throw ValidationError("--prefix ends with '/'") }
      for text in reader + consumer where !text.contains("=/") || !text.hasSuffix("/") {
        throw ValidationError(
          "--\(reader.contains(text) ? "reader" : "consumer") is of the form USER=/PREFIX/, not '\(text)'"
        )
      }
    }

    func run() async throws {
      let roles: SourceRoles = roles()
      let holders = try await cluster.withClient { try await roles.apply(with: $0) }
      for (user, role) in roles.rolesWithSecrets(among: holders) {
        printError(
          "configsync: warning: '\(printableLine(user))' also has the role '\(printableLine(role))', and "
            + "can read the secrets that it covers: 'configsync auth user take-role' removes it")
      }
      try form.show(holders) {
        let rows = roles.grants().map {
          [$0.role, holders[$0.role]?.joined(separator: ", ") ?? "-"]
        }
        printTable([["ROLE", "USERS"]] + rows.map { $0.map(printableLine) })
        print("'configsync auth enable' switches permissions on")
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
