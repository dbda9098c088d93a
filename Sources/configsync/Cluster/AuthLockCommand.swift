import Administration
import ArgumentParser
import ConfigSyncClient

extension AuthUserCommand {
  struct Lock: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "lock", abstract: "Lock out a user immediately, regardless of access.yaml.",
      discussion: """
        The user's password, tokens and certificates stop working, and their watches and console \
        sessions are closed. This also works for an OIDC user who only has roles through a group. \
        The lockout lasts until you run 'auth user unlock'. You can't lock out yourself or 'root'. \
        An email address matches in any letter case. Exits with 2 if the cluster does not know the name.

        With etcd as the store, the user's roles are removed instead, and open watches continue.

        Example:
          configsync auth user lock oidc:mallory --user root
        """)
    @Argument(help: "The user name, as it appears in the audit log.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      guard !name.isEmpty else { throw ValidationError("the user name is empty") }
    }

    func run() async throws {
      let lockout: Lockout = try await cluster.changingPermissions { [self] client in
        do {
          return try await client.lockOut(name, by: cluster.operatorName)
        } catch let refusal as LockoutRefusal {
          throw CommandFailure(.no, refusal.description)
        }
      }
      for warning in lockout.warnings {
        printError("configsync: warning: " + printableLine(warning))
      }
      if let note: String = Lockout.note(onOtherClusters: cluster.connection.otherContexts) {
        printError("configsync: warning: " + printableLine(note))
      }
      try form.show(lockout) {
        if lockout.doubt == nil { print("locked out \(printableLine(name))") }
      }
      if let doubt: String = lockout.doubt { throw CommandFailure(.unknown, printableLine(doubt)) }
    }
  }

  struct Unlock: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "unlock", abstract: "Unlock a locked-out user.",
      discussion: """
        The user's password, certificates and unexpired OIDC tokens work again, so replace any \
        stolen credentials first. Exits with 1 if the user was not locked out.

        Example:
          configsync auth user unlock oidc:mallory --user root
        """)
    @Argument(help: "The user name.") var name: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      guard try await cluster.changingPermissions({ [name] in try await $0.unlock(name) }) else {
        throw CommandFailure(.no, "'\(printableLine(name))' is not locked out")
      }
      try form.show(["user": name]) { print("unlocked \(printableLine(name))") }
    }
  }
}
