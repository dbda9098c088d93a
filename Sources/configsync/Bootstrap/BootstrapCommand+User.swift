import ArgumentParser
import Bootstrap
import HostSystem

extension BootstrapCommand {
  struct User: ParsableCommand {
    static let configuration: CommandConfiguration = .init(
      commandName: "user", abstract: "Add or remove a person or a CI job.",
      subcommands: [Add.self, Remove.self])
  }
}

extension BootstrapCommand.User {
  struct Add: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
      commandName: "add",
      abstract: "Issue a certificate and a context, and bind a role in access.yaml.",
      discussion: """
        Run it in a clone. It commits nothing, so the binding is reviewed like any change. Run it \
        again to add a role, or to replace a revoked or expired certificate.

        Example:
          configsync bootstrap user add cara --role api-team --dir ~/prod
        """)

    @Argument(help: "The name of the person or the CI job.") var name: String
    @Option(help: "A role that access.yaml defines.") var role: String
    @OptionGroup var directory: BootstrapCommand.DirectoryOption
    @Option(help: "Your clone of the repository.") var clone: String = "."

    func run() async throws {
      do {
        try SecretPath.checkCreatable(name, setting: "the name")
        try await UserAddition(name: name, role: role, clone: clone).run(
          in: directory.root(), terminal: .standard)
      } catch {
        throw CommandFailure(error, user: nil)
      }
    }
  }

  struct Remove: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
      commandName: "remove",
      abstract: "Lock out a user immediately, and revoke their certificates.",
      discussion: """
        The lockout is saved, so it outlasts a restore. The command lists the secrets that the user \
        could read, and the steps that remain. It is safe to repeat.

        Example:
          configsync bootstrap user remove cara --email cara@example.com --dir ~/prod
        """)

    @Argument(help: "The name from 'bootstrap user add', or any name from 'auth user list'.")
    var name: String
    @Option(help: "The person's address in Git, to find it in 'owners' and 'onCall'. Repeatable.")
    var email: [String] = []
    @OptionGroup var directory: BootstrapCommand.DirectoryOption
    @Option(help: "Your clone of the repository.") var clone: String = "."

    func run() async throws {
      do {
        var removal = UserRemoval(name: name, addresses: email, clone: clone)
        removal.otherContexts = ClusterOptions.otherContexts(besides:)
        try await removal.run(in: directory.root(), terminal: .standard)
      } catch {
        throw CommandFailure(error, user: nil)
      }
    }
  }
}
