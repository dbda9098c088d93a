import Administration
import ArgumentParser
import ConfigSyncClient
import Daemon
import Records

struct EndpointCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "endpoint", abstract: "Query the state of each member.",
    subcommands: [Health.self, Status.self, HashKV.self])

  struct Health: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "health", abstract: "Check each member's health with a quorum read.",
      discussion: """
        Exits with 1 if a member listed in --endpoints does not respond. The other members are \
        also shown.

        Example:
          configsync endpoint health
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let results = try await cluster.withClientOfAllMembers { await Self.readTimes(of: $0) }
      try EndpointReport(results, deciding: cluster.endpointCount).show(form) { time in
        guard let time else {
          return EndpointLine(text: "healthy learner", values: ["role": "learner"])
        }
        let took = milliseconds(time)
        return EndpointLine(text: "healthy, a read took \(took) ms", values: ["readMs": took])
      }
    }

    /// Returns the duration of a linearizable read at each endpoint; nil at a healthy learner, which
    /// refuses such reads by design.
    private static func readTimes(of client: ConfigClient) async
      -> EndpointReport<Duration?>.Results
    {
      let reads: EndpointReport<Duration>.Results = await client.readTimes()
      let hasFailure: Bool = reads.contains { (try? $0.result.get()) == nil }
      // If the health is unknown, the errors of the reads are reported.
      let health: ClusterHealth? = hasFailure ? try? await client.health(depth: .status) : nil
      return reads.map { endpoint, result in
        if let member = health?.member(at: endpoint), !member.isVoter, member.isHealthy {
          return (endpoint, .success(nil))
        }
        return (endpoint, result.map(Optional.some))
      }
    }
  }

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status",
      abstract: "Show each member's revision, leader, term and database size.",
      discussion: """
        Example:
          configsync endpoint status -o json
        """)
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    private struct Shown: Encodable {
      var endpoint: String
      var member: String
      var isLeader: Bool
      var isLearner: Bool
      var revision: Int64
      var term: UInt64
      var appliedIndex: UInt64
      var databaseBytes: Int64
      var errors: [String]
    }

    func run() async throws {
      let (members, statuses) = try await cluster.withClientOfAllMembers { client in
        // Each endpoint's status is useful even if the membership can't be read.
        (try? await client.members(), await client.statuses())
      }
      let health: ClusterHealth = ClusterHealth(
        members: (members ?? []).map(ListedMember.init), probes: statuses.map(EndpointProbe.init))
      var shown: [Shown] = []
      var failures: [ClientError] = []
      for (index, status) in statuses.enumerated() {
        switch status.status {
        case .success(let found):
          shown.append(
            Shown(
              endpoint: status.endpoint, member: String(found.member, radix: 16),
              isLeader: found.member == found.leader,
              isLearner: health.member(at: status.endpoint)?.role == .learner,
              revision: found.revision, term: found.term,
              appliedIndex: found.appliedIndex, databaseBytes: found.databaseBytes,
              errors: found.errors))
        case .failure(let error) where index < cluster.endpointCount: failures.append(error)
        case .failure(let error): printError("\(status.endpoint): \(printableLine("\(error)"))")
        }
      }
      try form.show(["endpoints": shown]) {
        printTable(
          [["ENDPOINT", "MEMBER", "ROLE", "REVISION", "TERM", "INDEX", "BYTES", "ERRORS"]]
            + shown.map { status in
              [
                status.endpoint, status.member,
                status.isLearner ? "learner" : status.isLeader ? "leader" : "follower",
                "\(status.revision)", "\(status.term)", "\(status.appliedIndex)",
                "\(status.databaseBytes)", status.errors.joined(separator: "; "),
              ]
            })
      }
      if let first = failures.first { throw CommandFailure(.unknown, "\(first)") }
    }
  }

  struct HashKV: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "hashkv", abstract: "Show each member's hash of the key-value store.",
      discussion: """
        Members with identical data have the same hash at a given revision.

        Exits with 1 if the hashes differ.

        Example:
          configsync endpoint hashkv --revision 1200
        """)
    @Option(
      help: "The revision, commit or time to hash. 0: the latest revision that all members have.")
    var revision: String = "0"
    @OptionGroup var form: OutputOptions
    @OptionGroup(title: "Cluster") var cluster: ClusterOptions

    func run() async throws {
      let wanted: Int64 =
        if let number = Int64(revision) { number } else {
          try await cluster.withClient { try await $0.revision(named: revision) }
        }
      let results = try await cluster.withClientOfAllMembers { client in
        await hashes(of: client, at: wanted)
      }
      try EndpointReport(results, deciding: cluster.endpointCount).show(form) { result in
        let compaction =
          result.compactRevision > 0 ? " (compact revision \(result.compactRevision))" : ""
        return EndpointLine(
          text: "\(result.hash)\(compaction)",
          values: ["hash": "\(result.hash)", "compactRevision": "\(result.compactRevision)"])
      }
      let found: [EndpointProbe.DataHash] = results.map { EndpointProbe.DataHash($0.result) }
      if EndpointProbe.DataHash.differ(found) {
        throw CommandFailure(.no, "the members' hashes differ")
      }
    }
  }
}

private typealias EndpointHashes = [(endpoint: String, result: Result<ClientHash, ClientError>)]

/// Returns the hash of each endpoint's data at one revision. If `revision` is 0, the newest
/// revision that all endpoints have is used.
private func hashes(of client: ConfigClient, at revision: Int64) async -> EndpointHashes {
  let newest = await client.statuses().compactMap { try? $0.status.get().revision }
  return await client.hashes(at: revision > 0 ? revision : newest.min() ?? 0)
}

/// Returns a duration as a number of milliseconds with one decimal.
private func milliseconds(_ duration: Duration) -> String {
  let tenths = Int(duration / .microseconds(100))
  return "\(tenths / 10).\(tenths % 10)"
}
