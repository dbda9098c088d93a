import ArgumentParser
import ConfigSyncClient
import KeyServices

struct MasterCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "master",
    abstract: "Manage the master key that the cluster uses to encrypt secrets.",
    subcommands: [Keygen.self, Status.self, Rotate.self, Reset.self])

  struct Keygen: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "keygen", abstract: "Generate a local master key.",
      discussion: """
        Every member needs this file. Store a copy separately from your backups.

        Example:
          configsync secret master keygen --out /etc/configsync/master.key
        """)

    @Option(help: "The key file to create.")
    var out: String

    func run() throws {
      try MasterKey.create(file: out)
      PrivateData.ignore(file: out)
      print("wrote the master key \(try MasterKey.local(file: out).name()) to \(out)")
    }
  }

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status",
      abstract: "Check each member's master keys and show which version wraps the data key.",
      discussion: """
        Exits with 1 if a member has no master key or can't use it.

        Example:
          configsync secret master status
        """)

    private struct Member: Encodable {
      var endpoint: String
      var configuredKeys: [String] = []
      var problem: String?
      var wrappings: [ClientKeyring.Wrapping] = []
    }

    private struct Answer: Encodable {
      var generation: Int64 = 0
      var masterKeys: [String] = []
      var heldSources: [String] = []
      var members: [Member] = []
    }

    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let answer = try await cluster.withClientOfAllMembers {
        try Status.answer(await $0.keyrings())
      }
      try form.show(answer) {
        print(
          answer.generation == 0
            ? "nothing is encrypted yet" : MasterCommand.line(answer.generation, answer.masterKeys))
        for source in answer.heldSources {
          print("stores private keys for source \(printableLine(source))")
        }
        for member in answer.members {
          print(
            printableLine(
              "\(member.endpoint): \(member.problem ?? "ok, with " + member.configuredKeys.joined(separator: ", "))"
            ))
          for line in member.wrappings.compactMap(Status.line) { print("  " + printableLine(line)) }
        }
      }
      if answer.members.contains(where: { $0.problem != nil }) { throw CommandFailure(.no, "") }
    }

    /// Returns nil for a local key that wraps the data key.
    private static func line(of wrapping: ClientKeyring.Wrapping) -> String? {
      let facts: [String] = [
        wrapping.version.map { "wrapped with version \($0)" },
        wrapping.pendingVersion.map { "rewrap to version \($0) is pending" }, wrapping.problem,
      ].compactMap(\.self)
      return facts.isEmpty ? nil : "\(wrapping.masterKey): \(facts.joined(separator: "; "))"
    }

    private static func answer(
      _ reports: [(endpoint: String, result: Result<ClientKeyring, ClientError>)]
    ) throws -> Answer {
      // If no member reports, the first error is the answer.
      if reports.allSatisfy({ (try? $0.result.get()) == nil }) {
        _ = try reports.first?.result.get()
      }
      var answer = Answer()
      for (endpoint, result) in reports {
        switch result {
        case .failure(let error):
          answer.members.append(Member(endpoint: endpoint, problem: "\(error)"))
        case .success(let keyring):
          (answer.generation, answer.masterKeys) = (keyring.generation, keyring.masterKeys)
          if !keyring.sources.isEmpty { answer.heldSources = keyring.sources }
          let lack = keyring.configuredKeys.isEmpty ? "the member has no --encryption-config" : nil
          answer.members.append(
            Member(
              endpoint: endpoint, configuredKeys: keyring.configuredKeys,
              problem: keyring.alarm ?? lack, wrappings: keyring.wrappings))
        }
      }
      return answer
    }
  }

  struct Rotate: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "rotate",
      abstract: "Generate a new data key and wrap it with the master keys in --encryption-config.",
      discussion: """
        To replace a master key, add the new key to every member's config file and rotate. Then \
        remove the old key and rotate again. Reads and writes continue during rotation.

        Example:
          configsync secret master rotate
        """)

    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let keyring = try await cluster.withClientOfAllMembers { client in
        // A member that does not answer raises its alarm later if it lacks the key.
        let lists = await client.keyrings().compactMap {
          try? $0.result.get().configuredKeys.sorted()
        }
        guard Set(lists).count <= 1 else {
          throw CommandFailure(
            .no,
            """
            the members are configured with different master keys. Nothing was changed; \
            'configsync secret master status' lists them
            """
          )
        }
        return try await client.rotateKeyring()
      }
      print(MasterCommand.line(keyring.generation, keyring.masterKeys))
    }
  }

  struct Reset: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "reset",
      abstract: "Start over with a new master key after the previous one is permanently lost.",
      discussion: """
        Existing encrypted values and private keys held by the cluster remain unreadable. \
        Reconcilers rewrite their keys from Git; values written by other clients are lost.

        Example:
          configsync secret master reset --lose-encrypted-values
        """)

    @Flag(help: "Confirm that the encrypted values will be lost.")
    var loseEncryptedValues = false

    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      guard loseEncryptedValues else {
        throw ValidationError("this can't be undone: confirm with --lose-encrypted-values")
      }
    }

    func run() async throws {
      let keyring = try await cluster.withClientOfAllMembers { client in
        for case (let endpoint, .success(let seen)) in await client.keyrings() where seen.isOpen {
          throw CommandFailure(
            .no,
            "the member at \(endpoint) still has the data keys. Nothing was changed. Don't "
              + "restart it: 'configsync secret master rotate' preserves all values under the new "
              + "master key"
          )
        }
        return try await client.giveUpKeyring()
      }
      print(MasterCommand.line(keyring.generation, keyring.masterKeys))
    }
  }

  private static func line(_ generation: Int64, _ masterKeys: [String]) -> String {
    printableLine("keyring \(generation) is wrapped with \(masterKeys.joined(separator: " or "))")
  }
}
