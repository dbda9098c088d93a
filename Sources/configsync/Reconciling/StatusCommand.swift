import ArgumentParser
import Compiler
import ConfigModel
import ConfigSyncClient
import Foundation
import Reconciler
import Sidecar

struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the cluster, the sources, refused commits, the consumers, and the last events.",
    discussion: """
      Exit code 1: the newest commit of a source was refused, something stops a source, or a \
      consumer has rejected its newest keys; 2: the cluster can't be read, or has no leader.

      Example:
        configsync status
      """)

  @OptionGroup var form: OutputOptions
  @Flag(help: "Show a table of the members, too.")
  var members = false
  @Option(help: "The number of events to show.")
  var events = 5
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var color: ColorOptions

  func validate() throws {
    guard (0...10_000).contains(events) else {
      throw ValidationError("--events is from 0 to 10000")
    }
  }

  func run() async throws {
    let limit = events
    let status = try await cluster.withClientOfAllMembers { client in
      let endpoints = await client.statuses()
      // Without a leader a read would wait in vain. One member still has its last state.
      let isLed = endpoints.contains { ((try? $0.status.get())?.leader ?? 0) != 0 }
      let records = try await client.records(isLed ? .linearizable : .serializable)
      let names = isLed ? try await client.members() : []
      var status = ClusterStatus(endpoints, names, records, events: limit, isLed: isLed)
      do {
        status.consumers = try await client.consumers(isLed ? .linearizable : .serializable)
      } catch let error as ClientError where error.description.contains("permission denied") {
        status.consumers = nil
      }
      return status
    }
    try form.show(status) {
      StatusPrinter(style: color.style()).show(status, withMembers: members)
    }
    guard status.isLed else {
      throw CommandFailure(
        .unknown,
        "the cluster has no leader: start its other members. This is what one member knows")
    }
    let isRejected = status.consumers?.contains { $0.rejected != nil } == true
    if isRejected || status.sources.contains(where: { !$0.refused.isEmpty || $0.message != nil }) {
      throw CommandFailure(.no, "")
    }
  }
}

/// JSON output of `status`.
struct ClusterStatus: Encodable {
  struct Member: Encodable {
    var endpoint: String
    var member: String?
    var name: String?
    var isLeader: Bool?
    var revision: Int64?
    var term: UInt64?
    var error: String?
  }
  struct Source: Encodable {
    var name: String
    var commit: String
    var revision: Int64
    /// `running`, or the reason why the source is stopped.
    var state: String
    var message: String?
    var since: String?
    /// Holder of the source's lease, if a daemon has one.
    var daemon: String?
    var author: String?
    var subject: String?
    /// The time at which the store got the commit; nil if its record does not say.
    var appliedAt: String?
    /// Refused commits that are newer than the applied one.
    var refused: [Refusal]
  }
  struct Refusal: Encodable {
    var commit: String
    var author: String
    var subject: String
    var finding: String
  }

  var members: [Member]
  var sources: [Source]
  /// The running consumers; nil if the user may not read their records.
  var consumers: [ConsumerRecord]?
  /// Newest first.
  var events: [RecordedEvent]
  /// True if a member knows a leader.
  var isLed: Bool

  init(
    _ endpoints: [EndpointStatus], _ members: [ClientMember], _ records: SourceRecords,
    events: Int, isLed: Bool
  ) {
    self.isLed = isLed
    self.members = endpoints.map { ClusterStatus.member($0, members) }
    self.events = events > 0 ? records.events(atMost: events) : []
    let (heads, states) = (records.heads, records.states)
    let (holders, rejections) = (records.leaseHolders, records.rejections)
    let (refusals, commits) = (records.refusals, records.commitsByRevision)
    // A source whose commits were all refused has no head, but must be shown too.
    let names = Set(heads.keys).union(states.keys).union(refusals.map(\.source))
    sources = names.sorted().map { name in
      let (head, state) = (heads[name], states[name])
      let open = refusals.filter { refusal in
        refusal.source == name && refusal.revision > head?.revision ?? 0
          && rejections[name]?.contains(refusal.record.facts.commit) != true
      }
      let record = head.flatMap { commits[$0.revision]?.record }
      return Source(
        name: name, commit: head?.commit.text ?? "none", revision: head?.revision ?? 0,
        state: state?.kind.rawValue ?? "running", message: state?.message, since: state?.since,
        daemon: holders[name], author: record?.facts.author.name, subject: record?.facts.subject,
        appliedAt: record?.appliedAt, refused: open.map(Refusal.init))
    }
  }

  private static func member(_ endpoint: EndpointStatus, _ members: [ClientMember]) -> Member {
    switch endpoint.status {
    case .success(let status):
      Member(
        endpoint: endpoint.endpoint, member: String(status.member, radix: 16),
        name: members.first { $0.id == status.member }?.name,
        isLeader: status.leader == status.member, revision: status.revision, term: status.term,
        error: status.errors.first)
    case .failure(let error): Member(endpoint: endpoint.endpoint, error: error.description)
    }
  }
}

extension ClusterStatus.Refusal {
  fileprivate init(_ refusal: RefusedCommit) {
    let (facts, first) = (refusal.record.facts, refusal.record.findings.first)
    self.init(
      commit: facts.commit.text, author: facts.author.name, subject: facts.subject,
      finding: first.map { "\($0.file):\($0.line):\($0.column): \($0.message)" } ?? "")
  }
}
