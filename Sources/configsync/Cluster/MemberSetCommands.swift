import ArgumentParser
import ConfigSyncClient

extension MemberCommand {
  struct Wait: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "wait",
      abstract: "Wait until the named members are voting and have the same leader.",
      discussion: """
        Example:
          configsync member wait a b c
        """)
    @Argument(help: "The members' names.") var names: [String]
    @Option(help: "How long to wait.") var timeout: TimeSpan = TimeSpan(.seconds(300))
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let wanted: MemberSet = MemberSet(names: names)
      try await MemberSet.retrying(for: timeout) {
        try await cluster.withClientOfAllMembers { _ = try await wanted.check(with: $0) }
      }
      try form.show(["members": names]) { print("healthy: \(wanted)") }
    }
  }

  struct Prune: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "prune", abstract: "Permanently remove all members except the named ones.",
      discussion: """
        Members are removed one at a time, and only while all members of --keep are voting and \
        have the same leader. Running the command again is safe.

        Example (scale from five members to three):
          configsync member prune --keep a,b,c
        """)
    @Option(help: "The names of the members to keep, comma-separated.") var keep: String
    @Option(help: "How long to wait for the members to be healthy.")
    var timeout: TimeSpan = TimeSpan(.seconds(60))
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func validate() throws {
      if keep.commaSeparated.isEmpty { throw ValidationError("--keep must name a member") }
    }

    func run() async throws {
      let kept: MemberSet = MemberSet(names: keep.commaSeparated)
      var isDone: Bool = false
      while !isDone {
        try await MemberSet.retrying(for: timeout) {
          isDone = try await cluster.withClientOfAllMembers { try await kept.removeOther(with: $0) }
        }
      }
      try form.show(["members": kept.names]) { print("remaining members: \(kept)") }
    }
  }
}

/// The members that a cluster is expected to have, by name.
private struct MemberSet: Sendable, CustomStringConvertible {
  private static let pause: Duration = .seconds(1)

  let names: [String]

  var description: String { printableLine(names.joined(separator: ", ")) }

  /// Repeats `step` until it succeeds. After `timeout`, throws its last error.
  static func retrying(for timeout: TimeSpan, _ step: () async throws -> Void) async throws {
    let deadline: ContinuousClock.Instant = .now + timeout.duration
    while true {
      do {
        return try await step()
      } catch is CommandFailure where ContinuousClock.now < deadline {
        try await Task.sleep(for: MemberSet.pause)
      }
    }
  }

  /// Returns all members of the cluster and the leader's ID.
  ///
  /// - Throws: `CommandFailure` unless all named members are voters with the same leader.
  func check(with client: ConfigClient) async throws -> (members: [ClientMember], leader: UInt64) {
    let members: [ClientMember] = try await client.members()
    let statuses: [ClientStatus] = await client.statuses().compactMap { try? $0.status.get() }
    var leader: UInt64 = 0
    for name in names {
      guard let member = members.first(where: { $0.name == name && !$0.isLearner }) else {
        throw CommandFailure(.no, "the cluster has no voting member '\(printableLine(name))'")
      }
      guard let status = statuses.first(where: { $0.member == member.id }), status.leader != 0,
        leader == 0 || leader == status.leader
      else {
        throw CommandFailure(
          .no, "member '\(printableLine(name))' is unreachable or isn't following the leader")
      }
      leader = status.leader
    }
    return (members: members, leader: leader)
  }

  /// Removes one member that is not in the set. Returns true if there was none left.
  func removeOther(with client: ConfigClient) async throws -> Bool {
    let (members, leader): ([ClientMember], UInt64) = try await check(with: client)
    guard let other = members.first(where: { !names.contains($0.name) }) else { return true }
    if other.id == leader, let successor = members.first(where: { names.contains($0.name) }) {
      _ = try await client.moveLeader(to: successor.id)
    }
    _ = try await client.removeMember(other.id)
    return false
  }
}
