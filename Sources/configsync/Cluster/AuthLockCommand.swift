import ArgumentParser
import ConfigSyncClient

extension AuthUserCommand {
  struct Lock: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Lock a user out immediately, whatever access.yaml says.",
      discussion: """
        The user's password, tokens and certificates stop working, and its watches and console sessions \
        end. An OIDC user who only has roles through a group can be locked out, too. The lockout lasts \
        until 'auth user unlock'. You can't lock out yourself or 'root'.

        With etcd as the store, the user loses its roles instead, and open watches continue.

        Example:
          configsync auth user lock oidc:mallory --user root
        """)
    @Argument(help: "The user, as the audit log names it.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      guard !name.isEmpty else { throw ValidationError("the user name is empty") }
    }

    func run() async throws {
      let lockout: Lockout = try await cluster.withClient { [self] client in
        do {
          return try await client.lockOut(name, by: cluster.operatorName)
        } catch let refusal as LockoutRefusal {
          throw CommandFailure(.no, refusal.description)
        }
      }
      let shown: String = printableLine(name)
      if !lockout.existed {
        printError(
          "configsync: warning: there was no user '\(shown)'; check the spelling, unless it is an "
            + "OIDC user who only has roles through a group")
      }
      if !lockout.isEnforced {
        let roles: String = printableLine(lockout.takenRoles.joined(separator: ", "))
        printError(
          "configsync: warning: etcd and members of earlier releases don't enforce lockouts, so "
            + "'\(shown)' has lost its roles instead (\(roles.isEmpty ? "none" : roles)). Its open "
            + "watches may continue, and unlocking only restores the roles in access.yaml")
      }
      try form.show(lockout) { print("locked out \(shown)") }
    }
  }

  struct Unlock: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Lift a lockout.",
      discussion: """
        The user's password, certificates and unexpired OIDC tokens work again, so replace any that were \
        stolen first. Exit code 1: the user was not locked out.

        Example:
          configsync auth user unlock oidc:mallory --user root
        """)
    @Argument(help: "The user.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      guard try await cluster.withClient({ [name] in try await $0.unlock(name) }) else {
        throw CommandFailure(.no, "'\(printableLine(name))' is not locked out")
      }
      try form.show(["user": name]) { print("unlocked \(printableLine(name))") }
    }
  }
}
