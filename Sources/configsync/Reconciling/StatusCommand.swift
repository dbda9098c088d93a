import Administration
import ArgumentParser
import Compiler
import ConfigSyncClient
import Daemon
import Operations
import RecordModel
import Records
import StoreModel

struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the cluster, sources, refused commits, consumers and recent events.",
    discussion: """
      Exits with 1 if a member, source or consumer has a problem, which is shown with its fix. \
      Exits with 2 if the cluster can't be read or has no leader.

      Examples:
        configsync status
        configsync status production/api
      """)

  @Argument(help: "Only list the consumers that read keys under this prefix.")
  var prefix: String?

  @OptionGroup var form: OutputOptions
  @Flag(help: "Also show a table of members.")
  var members = false
  @Flag(help: "Only list the consumers that report to the relay at --endpoints.")
  var consumers: Bool = false
  @Option(help: "The number of events to show.")
  var events = 5
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var color: ColorOptions

  func validate() throws {
    guard (0...10_000).contains(events) else {
      throw ValidationError("--events must be between 0 and 10000")
    }
  }

  func run() async throws {
    guard !consumers else { return try await listConsumersOfRelay() }
    let limit = events
    let isText: Bool = form.output == .text
    let status = try await cluster.withClientOfAllMembers { client in
      let health: ClusterHealth = try await client.health(
        depth: .status, named: cluster.endpointCount)
      let report: HealthReport = try await cluster.healthReport(of: health, from: client)
      guard report.hasRecords else { return ClusterStatus(report, lastPolls: [:], events: []) }
      let records: RecordReader = client.records(health.consistency)
      var status: ClusterStatus = ClusterStatus(
        report, lastPolls: try await client.lastPolls(in: report),
        events: try await isText
          ? records.relatedEvents(atMost: limit) : records.events(atMost: limit))
      if !report.relays.isEmpty { status.relays = report.relays }
      status.consumers = status.consumers.map(selected)
      return status
    }
    try form.show(status) {
      StatusPrinter(style: color.style()).show(status, withMembers: members)
      if let prefix, status.consumers?.isEmpty == true {
        printError("configsync: no running consumer reads \(printableLine(prefix))")
      }
    }
    switch status.verdict {
    case .ok: return
    case .needsAttention: throw CommandFailure(.no, "")
    case .unknown where status.isLed:
      throw CommandFailure(.unknown, "the state of sources and consumers is unknown")
    case .unknown:
      throw CommandFailure(
        .unknown,
        "the cluster has no leader: start its other members. This status is from a single member")
    }
  }

  private func selected(_ records: [ConsumerRecord]) -> [ConsumerRecord] {
    guard let prefix else { return records }
    let folders: [String] = KeySelection.prefixes(for: prefix).map { ConfigKeys.folder($0.prefix) }
    return records.filter { record in
      folders.contains { $0.hasPrefix(record.prefix) || record.prefix.hasPrefix($0) }
    }
  }

  private func listConsumersOfRelay() async throws {
    let records: [ConsumerRecord] = try await cluster.withClient { client in
      do {
        return selected(try await client.consumersOfRelay())
      } catch let error as ClientError where error.cause == .unsupported {
        throw CommandFailure(.unknown, "--consumers needs the endpoint of a relay")
      }
    }
    try form.show(records) {
      print("\(counted(ConsumerRecord.countInstances(of: records), "consumer")) at this relay")
      printConsumers(records, color.style(), atMost: .max)
    }
    if records.contains(where: { $0.rejected != nil }) { throw CommandFailure(.no, "") }
  }
}
