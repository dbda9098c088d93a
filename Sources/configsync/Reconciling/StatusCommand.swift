import ArgumentParser
import Compiler
import ConfigModel
import ConfigSyncClient
import Daemon
import Records
import Sidecar
import StoreModel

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
      let health: ClusterHealth = try await client.health(depth: .status)
      // Without a leader a read would wait in vain. One member still has its last state.
      let consistency: ClientConsistency = health.hasLeader ? .linearizable : .serializable
      let records: RecordReader = client.records(consistency)
      var consumers: [ConsumerRecord]?
      do {
        consumers = try await client.consumers(consistency)
      } catch let error as ClientError where error.cause == .permissionDenied {
        consumers = nil
      }
      return ClusterStatus(
        cluster: health, sources: try await records.statuses(), consumers: consumers,
        events: try await records.events(atMost: limit))
    }
    try form.show(status) {
      StatusPrinter(style: color.style()).show(status, withMembers: members)
    }
    switch status.verdict {
    case .ok: return
    case .needsAttention: throw CommandFailure(.no, "")
    case .unknown:
      throw CommandFailure(
        .unknown,
        "the cluster has no leader: start its other members. This is what one member knows")
    }
  }
}
