import ArgumentParser
import ConfigSyncClient
import Foundation
import HostNetwork

struct MemberCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "member", abstract: "Manage cluster membership.",
    discussion: """
      Membership changes are applied one at a time. Add a member before you first start it. If a \
      member is permanently lost, remove it before you add its replacement.

      Example (add a fourth member):
        configsync member add d --peer-urls https://10.0.0.4:2380
        configsync server --name d --initial-cluster-state existing ...
      """,
    subcommands: [
      List.self, Add.self, Remove.self, Update.self, Promote.self, Replace.self, Recover.self,
      Wait.self, Prune.self,
    ])

  struct List: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List all members.",
      discussion: """
        Example:
          configsync member list
        """, aliases: ["ls"])
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let members = try await cluster.withClient { try await $0.members() }
      try show(members, as: form.output)
    }
  }

  struct Add: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "add", abstract: "Add a member. Run this before you first start it.",
      discussion: """
        A learner replicates the log but does not vote, so it can catch up before it counts toward \
        quorum.

        Example:
          configsync member add d --peer-urls https://10.0.0.4:2380 --learner
        """)
    @Argument(help: "The new member's --name.") var name: String
    @Option(help: "The member's peer URLs, comma-separated.") var peerUrls: String
    @Flag(help: "Add the member as a non-voting learner. Promote it with 'member promote'.")
    var learner = false
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (name, urls) = (name, peerUrls.commaSeparated)
      let role: ClientMemberRole = learner ? .learner : .voter
      let (added, members) = try await cluster.withClient { client in
        guard try await client.members().allSatisfy({ $0.name != name }) else {
          throw CommandFailure(
            .no,
            """
            a member named '\(name)' already exists. If it has lost its disk, run 'configsync \
            member recover \(name)'
            """
          )
        }
        return try await client.addMember(peerURLs: urls, as: role)
      }
      if form.output == .json { return try show(members, as: .json) }
      print("added \(hex(added.id))\(learner ? " as a learner" : ""). Start it with:")
      printJoiningFlags(name: name, added: added, members: members)
    }
  }

  struct Remove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "remove", abstract: "Remove a member permanently.",
      discussion: """
        Example:
          configsync member remove 8211f1d0f64f3269
        """, aliases: ["rm"])
    @Argument(help: "The member's ID or name.") var member: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let member = member
      let id = try await cluster.withClient { client in
        let id = try await find(member, client)
        _ = try await client.removeMember(id)
        return id
      }
      try form.show(["id": hex(id)]) { print("removed \(hex(id))") }
    }
  }

  struct Update: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "update", abstract: "Update a member's peer URLs.",
      discussion: """
        Example:
          configsync member update d --peer-urls http://10.0.0.9:2380
        """)
    @Argument(help: "The member's ID or name.") var member: String
    @Option(help: "The member's peer URLs, comma-separated.") var peerUrls: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (member, urls) = (member, peerUrls.commaSeparated)
      let id = try await cluster.withClient { client in
        let id = try await find(member, client)
        _ = try await client.updateMember(id, peerURLs: urls)
        return id
      }
      try form.show(["id": hex(id)]) { print("updated \(hex(id))") }
    }
  }

  struct Promote: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "promote", abstract: "Promote a learner that has caught up to a voting member.",
      discussion: """
        Example:
          configsync member promote d
        """)
    @Argument(help: "The member's ID or name.") var member: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let member = member
      let id = try await cluster.withClient { client in
        let id = try await find(member, client)
        _ = try await client.promoteMember(id)
        return id
      }
      try form.show(["id": hex(id)]) { print("promoted \(hex(id))") }
    }
  }
}

extension MemberCommand {
  struct Replace: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "replace", abstract: "Replace a voting member with a learner.",
      discussion: """
        The learner is promoted and the old member is removed in a single change, so the number of \
        voters never drops. An interrupted change completes automatically; check the result with \
        'member list'.

        Example:
          configsync member add d --peer-urls https://10.0.0.4:2380 --learner
          configsync member replace c d
        """)
    @Argument(help: "The ID or name of the member to remove.") var old: String
    @Argument(help: "The ID or name of the learner that replaces it.") var new: String
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let (old, new) = (old, new)
      let ids = try await cluster.withClient { client in
        let (leaving, joining) = (try await find(old, client), try await find(new, client))
        guard leaving != joining else {
          throw CommandFailure(.no, "a member can't replace itself")
        }
        do {
          try await client.replaceMember(leaving, by: joining)
        } catch {
          // The leaving member may have passed the request on, and ended before it could answer.
          let members = try? await client.members()
          guard let members, !members.contains(where: { $0.id == leaving }) else { throw error }
        }
        return (leaving, joining)
      }
      try form.show(["removed": hex(ids.0), "promoted": hex(ids.1)]) {
        print("replaced \(hex(ids.0)) with \(hex(ids.1))")
      }
    }
  }
}

struct MoveLeaderCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "move-leader", abstract: "Transfer leadership to another member.",
    discussion: """
      Example:
        configsync move-leader b
      """)
  @Argument(help: "The ID or name of the new leader.") var member: String
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let member = member
    let (from, id) = try await cluster.withClientOfAllMembers { client in
      let id = try await find(member, client)
      return (try await client.moveLeader(to: id), id)
    }
    try form.show(["from": hex(from), "to": hex(id)]) {
      print("leadership moved from \(hex(from)) to \(hex(id))")
    }
  }
}

/// Returns the advice that follows the flags of a member; nil if it is on loopback.
func noteOnExposure(ofPeerURL url: String) -> String? {
  guard !Loopback.contains(URL(string: url)?.host ?? "") else { return nil }
  return url.hasPrefix("https://")
    ? "It also needs the flags for TLS, and --initial-admin."
    : "Without TLS, it also needs --insecure."
}

/// Prints the flags with which a member that was just added joins the cluster.
func printJoiningFlags(name: String, added: ClientMember, members: [ClientMember]) {
  // A member that was added but never started has no name yet, and can't answer the new member.
  let others: [String] = members.filter { $0.id != added.id && !$0.name.isEmpty }
    .flatMap { member in member.peerURLs.map { "\(member.name)=\($0)" } }
  let own: [String] = added.peerURLs.map { "\(name)=\($0)" }
  print("  configsync server --name \(name) --initial-cluster-state existing \\")
  print("    --initial-advertise-peer-urls \(added.peerURLs.joined(separator: ",")) \\")
  print("    --initial-cluster \((others + own).joined(separator: ",")) ...")
  added.peerURLs.first.flatMap(noteOnExposure).map { print($0) }
}

private struct ShownMember: Encodable {
  var id: String
  var name: String
  var isLearner: Bool
  var isStarted: Bool
  var peerURLs: [String]
  var clientURLs: [String]
}

private func show(_ members: [ClientMember], as output: OutputFormat) throws {
  let shown = members.map { member in
    ShownMember(
      id: hex(member.id), name: member.name, isLearner: member.isLearner,
      isStarted: !member.name.isEmpty, peerURLs: member.peerURLs, clientURLs: member.clientURLs)
  }
  if output == .json { return try printJSON(["members": shown]) }
  printTable(
    [["ID", "NAME", "ROLE", "PEER URLS", "CLIENT URLS"]]
      + shown.map { member in
        [
          member.id, member.isStarted ? printableLine(member.name) : "(not started)",
          member.isLearner ? "learner" : "voter",
          printableLine(member.peerURLs.joined(separator: ",")),
          printableLine(member.clientURLs.joined(separator: ",")),
        ]
      })
}

/// Returns the id of the member with this name or hexadecimal id.
func find(_ text: String, _ client: ConfigClient) async throws -> UInt64 {
  let members = try await client.members()
  let named = members.filter { $0.name == text }
  if named.count == 1 { return named[0].id }
  guard named.isEmpty else {
    throw CommandFailure(.no, "\(named.count) members are named '\(text)': use the member ID")
  }
  guard let id = UInt64(text, radix: 16), members.contains(where: { $0.id == id }) else {
    throw CommandFailure(
      .no,
      "no member has the name or ID '\(text)'. A member has no name until it starts: 'member "
        + "list' shows its ID")
  }
  return id
}

func hex(_ id: UInt64) -> String { String(id, radix: 16) }
