import ArgumentParser
import ConfigModel
import ConfigSyncClient

extension AuthCommand {
  struct Init: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Create users and roles with few rights, for one source.",
      discussion: """
        The users have no password: a certificate names them. What is there already stays, so the command \
        can be repeated. 'auth enable' then switches permissions on.

        Only reconcilers can write the source's records from then on, and operators two kinds of them.

        reconciler  writes the keys of the source and its records
        operator    reads every key, and may suspend the source and reject commits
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
    @Option(help: "USER=PREFIX: the user of a service, and the keys that it reads.")
    var reader: [String] = []
    @Option(help: "USER=PREFIX: a reader with the Swift library, 'exec', 'render' or 'flags'.")
    var consumer: [String] = []
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    /// A role, its permissions, and the users who get it.
    private struct Grant: Sendable {
      var role: String
      var permissions: [ClientPermission]
      var users: [String]
    }

    func validate() throws {
      guard !admin.isEmpty else { throw ValidationError("--admin names who may do everything") }
      guard prefix.hasSuffix("/") else { throw ValidationError("--prefix ends with '/'") }
      for text in reader + consumer where !text.contains("=/") || !text.hasSuffix("/") {
        throw ValidationError(
          "--\(reader.contains(text) ? "reader" : "consumer") is of the form USER=/PREFIX/, not '\(text)'"
        )
      }
    }

    func run() async throws {
      let grants = grants()
      let holders = try await cluster.withClient { client in
        let (users, roles) = (Set(try await client.users()), Set(try await client.roles()))
        for user in Set(["root"] + grants.flatMap(\.users)).subtracting(users).sorted() {
          try await client.addUser(user, password: nil)
        }
        for grant in grants {
          if !roles.contains(grant.role), grant.role != "root" {
            try await client.addRole(grant.role)
          }
          for permission in grant.permissions { try await client.grant(permission, to: grant.role) }
          for user in grant.users where try await !client.roles(of: user).contains(grant.role) {
            try await client.giveRole(grant.role, to: user)
          }
        }
        // Users who have got a role before are shown, too.
        var holders: [String: [String]] = [:]
        for user in try await client.users().sorted() {
          for role in try await client.roles(of: user) { holders[role, default: []].append(user) }
        }
        return holders
      }
      try form.show(holders) {
        let rows = grants.map { [$0.role, holders[$0.role]?.joined(separator: ", ") ?? "-"] }
        printTable([["ROLE", "USERS"]] + rows.map { $0.map(printableLine) })
        print("'configsync auth enable' switches permissions on")
      }
    }

    private func grants() -> [Grant] {
      func all(_ kind: ClientPermission.Kind, _ prefix: String) -> ClientPermission {
        ClientPermission(kind, .prefix(Array(prefix.utf8)))
      }
      func one(_ key: String) -> ClientPermission {
        ClientPermission(.readWrite, .key(Array(key.utf8)))
      }
      var grants = [
        Grant(role: "root", permissions: [], users: ["root"] + admin),
        // Wider permissions no longer open the program's own records.
        Grant(
          role: "configsync-protected",
          permissions: [ClientPermission(.write, .prefix(Array(ReservedKeys.prefix.utf8)))],
          users: []),
        Grant(
          role: "reconciler-\(source)",
          permissions: [
            all(.readWrite, prefix), all(.readWrite, ReservedKeys.source(source)),
            all(.read, ReservedKeys.sources),
          ] + (prefix == "/" ? [] : [one(String(prefix.dropLast()))]), users: reconciler),
        Grant(
          role: "operator-\(source)",
          permissions: [
            all(.read, "/"), one(ReservedKeys.suspension(of: source)),
            all(.readWrite, ReservedKeys.rejections(of: source)),
          ], users: `operator`),
      ]
      for (prefix, users) in byPrefix(reader) {
        grants.append(
          Grant(role: "reader-\(prefix)", permissions: [all(.read, prefix)], users: users))
      }
      for (prefix, users) in byPrefix(consumer) {
        let permissions = [all(.read, prefix), all(.write, ReservedKeys.consumers(of: prefix))]
        grants.append(Grant(role: "consumer-\(prefix)", permissions: permissions, users: users))
      }
      return grants
    }

    /// Groups texts of the form USER=PREFIX.
    private func byPrefix(_ texts: [String]) -> [(prefix: String, users: [String])] {
      let readers = texts.compactMap { text -> (user: String, prefix: String)? in
        text.lastRange(of: "=/").map { sign in
          (String(text[..<sign.lowerBound]), "/" + text[sign.upperBound...])
        }
      }
      return Dictionary(grouping: readers, by: \.prefix).sorted { $0.key < $1.key }.map {
        ($0, $1.map(\.user))
      }
    }
  }
}

extension String {
  /// Returns the last place of a text.
  fileprivate func lastRange(of text: String) -> Range<String.Index>? { ranges(of: text).last }
}
