import ArgumentParser
import ConfigSyncClient
import Foundation
import RecordModel
import Records
import StoreModel

struct SyncCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "sync", abstract: "Trigger an immediate Git poll and wait for the result.",
    discussion: """
      Exits with 0 if the latest commit is live, 1 if it is not, and 2 if no reconciler responds \
      in time. A staged commit is not live: 'configsync wait' follows its rollout.

      Example:
        git push && configsync sync --source acme
      """)

  @Option(help: "The source's name in the store. Default: the store's only source.")
  var source: String?
  @Option(help: "How long to wait for the result.")
  var timeout: TimeSpan = TimeSpan(.seconds(60))
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let (result, obstacles): (SyncRecord.Result, String?) = try await cluster.withClient { client in
      let name: String = if let source { source } else { try await client.defaultSource() }
      try await client.checkSource(name, or: "no sync was requested")
      if let status: SourceStatus = try await client.records().status(of: name),
        status.reconciler == nil
      {
        printError(
          printableLine(
            "configsync: "
              + (status.obstacles
                ?? "source \(name) has no reconciler: start 'configsync run', or use 'configsync apply'")
          ))
      }
      let result: SyncRecord.Result = try await client.sync(
        name, by: cluster.operatorName, timeout: timeout)
      return (
        result,
        try await client.records().status(of: name)?.obstacles
      )
    }
    try form.show(result) { print(result.summary) }
    if let obstacles { printError("configsync: " + printableLine(obstacles)) }
    if result.outcome != .synced { throw CommandFailure(.no, "") }
  }
}

extension SourceStatus {
  var obstacles: String? { obstacles(now: Int64(Date().timeIntervalSince1970)) }
}

extension ConfigClient {
  /// Pause between two reads of a sync's result.
  private static let syncPollInterval: Duration = .milliseconds(100)

  /// Asks a source's reconciler to poll Git, and returns the result.
  func sync(_ name: String, by user: String, timeout: TimeSpan) async throws -> SyncRecord.Result {
    let key: [UInt8] = Array(ReservedKeys.ring(of: name).utf8)
    let request: SyncRecord = SyncRecord(
      requestedAt: Date().formatted(.iso8601), by: user)
    do {
      let revision: Int64 = try await put(key, ReservedKeys.encode(request))
      return try await syncResult(of: revision, at: key, timeout: timeout)
    } catch let error as ClientError where error.cause == .permissionDenied {
      throw CommandFailure(
        .no,
        "permission denied: \(printableLine(error.detail.map { $0 + "; " } ?? ""))\(SyncRecord.permissionHint(for: name))"
      )
    }
  }

  /// Waits for the result of a request, or of a later one that has replaced it.
  private func syncResult(
    of request: Int64, at key: [UInt8], timeout: TimeSpan
  ) async throws -> SyncRecord.Result {
    let deadline: ContinuousClock.Instant = .now + timeout.duration
    repeat {
      try await Task.sleep(for: Self.syncPollInterval)
      let value: [UInt8]? = try await range(.key(key)).items.first?.value
      if let result = value.flatMap({ SyncRecord(stored: $0).result }), result.request >= request {
        return result
      }
    } while .now < deadline
    throw CommandFailure(
      .unknown,
      "no reconciler responded within \(timeout); the request stays pending. "
        + "'configsync status' shows whether one is running")
  }
}
