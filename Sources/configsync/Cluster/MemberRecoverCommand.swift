import Administration
import ArgumentParser
import ConfigSyncClient

extension MemberCommand {
  struct Recover: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "recover",
      abstract: "Rejoin a member that lost its disk, with the same name and address.",
      discussion: """
        A member that has lost its data must not vote under its old ID. This command removes that \
        ID and adds a new one with the same peer URLs. Before or after you run it, start the \
        member with its usual flags and an empty data directory; the member then copies the data \
        from the leader. The remaining members must have a quorum.

        Example:
          configsync member recover c
        """)
    @Argument(help: "The member's ID or name.") var member: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let text: String = member
      let lost: ClientMember = try await cluster.withClientOfAllMembers { client in
        let id: UInt64 = try await find(text, client)
        try await Recover.checkIsOutOfService(id, client: client)
        guard let lost = try await client.members().first(where: { $0.id == id }) else {
          throw CommandFailure(.no, "member \(hex(id)) has just been removed")
        }
        return lost
      }
      let (added, members) = try await cluster.withClient { client in
        try await MemberRenewal(of: lost, client: client) { delay in
          printError(printableLine("configsync: \(delay.cause); still retrying"))
          printError(printableLine("To finish manually instead: \(delay.nextSteps)"))
        }.run()
      }
      try form.show(["removed": hex(lost.id), "added": hex(added.id)]) {
        let name: String = lost.name.isEmpty ? "NAME" : printableLine(lost.name)
        print("replaced id \(hex(lost.id)) with \(hex(added.id)).")
        print(
          "Start the member with an empty data directory. If its --initial-cluster lists another")
        print("running member, keep its flags. If it lists only itself, you must use these:")
        printJoiningFlags(name: name, added: added, members: members)
      }
    }

    /// Refuses a running member, which a mistyped name would otherwise cost its data.
    private static func checkIsOutOfService(_ id: UInt64, client: ConfigClient) async throws {
      var statuses: [ClientStatus] = await client.statuses().compactMap { try? $0.status.get() }
      // Behind a load balancer or a port-forward, only another member reaches it.
      if !statuses.contains(where: { $0.member == id }) {
        statuses += try await client.peers().map(\.status).filter { $0.member == id }
      }
      guard MemberRenewal.hasData(member: id, among: statuses) else { return }
      throw CommandFailure(
        .no,
        "member \(hex(id)) is running and has not lost its data. Nothing was changed. "
          + "To discard its data anyway, stop it first")
    }
  }
}
