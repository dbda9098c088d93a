import Administration
import ArgumentParser
import ConfigModel
import ConfigSyncClient
import StoreModel

struct AuthUserCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "user", abstract: "Manage users.",
    subcommands: [
      List.self, Show.self, Add.self, Delete.self, Password.self, GiveRole.self, TakeRole.self,
      Lock.self, Unlock.self,
    ])

  struct List: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List all users.",
      discussion: """
        Example:
          configsync auth user list --user root
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (users, locked) = try await cluster.withClient {
        (try await $0.users(), try await $0.lockedUsers())
      }
      if form.output == .json {
        return try printJSON(
          locked.isEmpty ? ["users": users] : ["users": users, "locked": locked])
      }
      let folded: Set<String> = Set(locked.map(AccessNames.folded))
      for user in users + locked.filter({ !users.contains($0) }) {
        print(
          printableLine(user) + (folded.contains(AccessNames.folded(user)) ? "  (locked out)" : ""))
      }
    }
  }

  struct Show: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Show a user's roles.",
      discussion: """
        Example:
          configsync auth user show alice --user root
        """)
    @Argument(help: "The user name.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let name = name
      let roles = try await cluster.withClient { try await $0.roles(of: name) }
      if form.output == .json { return try printJSON(["roles": roles]) }
      for role in roles { print(printableLine(role)) }
    }
  }

  struct Add: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "add", abstract: "Add a user. Prompts for a password if none is given.",
      discussion: """
        Example:
          configsync auth user add alice
        """)
    @Argument(help: "The user name.") var name: String
    @Option(help: "The new password.") var newPassword: String?
    @Flag(help: "Create a user who can't log in with a password.") var noPassword = false
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let password = noPassword ? nil : try newPassword ?? askNewPassword(of: name)
      guard password?.isEmpty != true else {
        throw ValidationError("the password is empty: use --no-password to add a user without one")
      }
      let name = name
      let add: @Sendable (ConfigClient) async throws -> Void = {
        try await $0.addUser(name, password: password)
      }
      if let password {
        try await cluster.settingPassword(of: name, to: password, request: add)
      } else {
        try await cluster.changingPermissions(add)
      }
      try form.show(["user": name]) { print("added user \(printableLine(name))") }
    }
  }

  struct Delete: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "delete", abstract: "Delete a user and invalidate their tokens.",
      discussion: """
        Example:
          configsync auth user delete alice --user root
        """)
    @Argument(help: "The user name.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      try await cluster.deleteUser(name)
      try form.show(["user": name]) { print("deleted user \(printableLine(name))") }
    }
  }

  struct Password: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "password",
      abstract: "Change a user's password and invalidate their existing tokens.",
      discussion: """
        Example:
          configsync auth user password alice --user root
        """)
    @Argument(help: "The user name.") var name: String
    @Option(help: "The new password.") var newPassword: String?
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let password = try newPassword ?? askNewPassword(of: name)
      let name = name
      try await cluster.settingPassword(of: name, to: password) {
        try await $0.changePassword(of: name, to: password)
      }
      try form.show(["user": name]) { print("changed the password of \(printableLine(name))") }
    }
  }

  struct GiveRole: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "give-role", abstract: "Assign a role to a user.",
      discussion: """
        Example:
          configsync auth user give-role alice payments --user root
        """)
    @Argument(help: "The user name.") var name: String
    @Argument(help: "The role name.") var role: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      try await cluster.changeAccess(.giveRole(role, to: ExactText(name)))
      try form.show(["user": name, "role": role]) {
        print("granted the role \(printableLine(role)) to \(printableLine(name))")
      }
    }
  }

  struct TakeRole: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "take-role", abstract: "Remove a role from a user.",
      discussion: """
        Example:
          configsync auth user take-role alice payments --user root
        """)
    @Argument(help: "The user name.") var name: String
    @Argument(help: "The role name.") var role: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      try await cluster.changeAccess(.takeRole(role, from: ExactText(name)))
      try form.show(["user": name, "role": role]) {
        print("revoked the role \(printableLine(role)) from \(printableLine(name))")
      }
    }
  }
}

/// Asks for a new password twice, since the terminal does not show it.
private func askNewPassword(of name: String) throws -> String {
  let first = try askPassword("New password for \(name): ", or: "--new-password PASSWORD")
  guard try askPassword("Again: ", or: "--new-password PASSWORD") == first else {
    throw CommandFailure(.no, "the passwords don't match")
  }
  return first
}
