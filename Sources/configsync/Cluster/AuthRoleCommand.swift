public import ArgumentParser
public import ConfigModel
import ConfigSyncClient
import StoreModel

struct AuthRoleCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "role", abstract: "Manage roles.",
    subcommands: [
      List.self, Show.self, Add.self, Delete.self, Grant.self, Revoke.self,
    ])

  struct List: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List all roles.",
      discussion: """
        Example:
          configsync auth role list --user root
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let roles = try await cluster.withClient { try await $0.roles() }
      if form.output == .json { return try printJSON(["roles": roles]) }
      for role in roles { print(printableLine(role)) }
    }
  }

  struct Show: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Show a role's permissions.",
      discussion: """
        Example:
          configsync auth role show payments --user root
        """)
    @Argument(help: "The role name.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    private struct Shown: Encodable {
      var kind: String
      var from: String
      var to: String?
    }

    func run() async throws {
      let name = name
      let permissions = try await cluster.withClient { try await $0.permissions(of: name) }
      let shown = permissions.map { permission in
        Shown(
          kind: permission.kind.rawValue, from: printableLine(permission.key),
          to: permission.end.isEmpty
            ? nil : permission.end == [0] ? "" : printableLine(permission.end))
      }
      if form.output == .json { return try printJSON(["permissions": shown]) }
      printTable(
        [["MAY", "KEYS"]]
          + shown.map { [$0.kind, AuthRoleCommand.text(from: $0.from, to: $0.to)] })
    }
  }

  private static func text(from: String, to: String?) -> String {
    guard let to else { return from }
    if to.isEmpty { return "\(from) and every key after it" }
    // The end of a prefix is the prefix with its last byte raised by one.
    let isPrefix =
      from.utf8.dropLast().elementsEqual(to.utf8.dropLast())
      && from.utf8.last.map { $0 + 1 } == to.utf8.last
    return isPrefix ? "\(from)*" : "\(from) up to \(to)"
  }

  struct Add: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "add", abstract: "Add a role.",
      discussion: """
        Example:
          configsync auth role add payments --user root
        """)
    @Argument(help: "The role name.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let name = name
      try await cluster.changingPermissions { try await $0.addRole(name) }
      try form.show(["role": name]) { print("added role \(printableLine(name))") }
    }
  }

  struct Delete: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "delete", abstract: "Delete a role and remove it from all users.",
      discussion: """
        Example:
          configsync auth role delete payments --user root
        """)
    @Argument(help: "The role name.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      try await cluster.changeAccess(.deleteRole(name))
      try form.show(["role": name]) { print("deleted role \(printableLine(name))") }
    }
  }

  struct Grant: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "grant", abstract: "Grant a role read or write access to a key or prefix.",
      discussion: """
        Example:
          configsync auth role grant payments readwrite --prefix /production/payments/
        """)
    @Argument(help: "The role name.") var name: String
    @Argument(help: "The permission type: read, write or readwrite.") var kind: AccessPolicy.Right
    @Argument(help: "The key, or the prefix with --prefix.") var key: String
    @Flag(help: "Treat KEY as a prefix.") var prefix = false
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let range = AuthRoleCommand.range(key, prefix)
      try await cluster.changeAccess(.grant(range, kind, to: name))
      let verb = kind == .readwrite ? "read and write" : kind.rawValue
      try form.show(["role": name, "kind": kind.rawValue, "key": key]) {
        print(
          "\(printableLine(name)) may \(verb) \(prefix ? "keys under " : "")\(printableLine(key))")
      }
    }
  }

  struct Revoke: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "revoke",
      abstract: "Revoke a role's permission on the exact key or prefix that was granted.",
      discussion: """
        Example:
          configsync auth role revoke payments --prefix /production/payments/
        """)
    @Argument(help: "The role name.") var name: String
    @Argument(help: "The key, or the prefix with --prefix.") var key: String
    @Flag(help: "Treat KEY as a prefix.") var prefix = false
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      try await cluster.changeAccess(.revoke(AuthRoleCommand.range(key, prefix), from: name))
      try form.show(["role": name, "key": key]) {
        print("revoked the permission of \(printableLine(name)) on \(printableLine(key))")
      }
    }
  }

  private static func range(_ key: String, _ isPrefix: Bool) -> KeySpan {
    let range: ClientRange = isPrefix ? .prefix(Array(key.utf8)) : .key(Array(key.utf8))
    return KeySpan(ClientPermission(.read, range))
  }
}

extension AccessPolicy.Right: ExpressibleByArgument {}
