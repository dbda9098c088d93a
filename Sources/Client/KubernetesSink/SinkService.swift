import ConfigModel
package import ConfigSyncClient
import Foundation
import KubernetesAPI
import Logging
import MetricsText
import Sidecar

/// Runs the sinks of a config file. Each is a consumer of its own, so that none holds up another.
package struct SinkService: Sendable {
  private let client: ConfigClient
  private let api: KubernetesClient
  private let sinks: [(writer: SinkWriter, consumer: Consumer)]
  private let repairInterval: Duration

  /// - Parameter base: the way to the cluster. Each sink replaces its prefixes and its name.
  package init(
    _ file: SinkFile, client: ConfigClient, settings base: ConsumerSettings,
    repairInterval: Duration
  ) throws {
    let api = try KubernetesClient(
      file.connection ?? .inPod(environment: ProcessInfo.processInfo.environment))
    self.api = api
    self.client = client
    self.repairInterval = file.repairInterval(atLeast: repairInterval)
    sinks = file.sinks.map { sink in
      var settings: ConsumerSettings = sink.job.settings(from: base)
      settings.instance = sink.name
      settings.labels = sink.labels
      settings.secrets = sink.secrets
      settings.mayBeCanary = sink.isCanary
      settings.isPermanent = true
      settings.restartsService = !sink.workloads.isEmpty
      settings.startsFromStaleKeys = false
      settings.logger[metadataKey: "sink"] = "\(sink.name)"
      let writer = SinkWriter(
        history: SinkHistory(sink: sink, settings: settings, client: client), api: api,
        logger: settings.logger)
      // The consumer would log every drift check as an applied configuration.
      settings.logger.logLevel = max(settings.logger.logLevel, .notice)
      return (writer, Consumer(settings, kind: .files) { keys, _ in try await writer.use(keys) })
    }
  }

  /// Runs until the task is cancelled or shut down gracefully.
  package func run() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      for (index, sink) in sinks.enumerated() {
        group.addTask {
          async let _: Void = poll(sink, after: repairInterval * (index + 1) / sinks.count)
          async let _: Void = refreshAfterChanges(sink)
          async let _: Void = reportCrashes(of: sink)
          defer { sink.writer.watches.follow([]) }
          try await sink.consumer.run(client)
        }
      }
    }
  }

  /// The metrics in Prometheus' format.
  package var metricsText: String {
    let states: [MetricFamily.Sample] = sinks.map { writer, consumer in
      let isInSync: Bool = consumer.isConnected && writer.standing.verdict == .accepted
      return .init(labels: [("sink", writer.sink.name)], value: isInSync ? "1" : "0")
    }
    return MetricFamily(
      "configsync_sink_in_sync", .gauge,
      "1 if the sink follows the store, and its objects and workloads have the latest keys.", states
    ).text
      + MetricFamily(
        "configsync_sink_requests_total", .counter, "Requests to the Kubernetes API server.",
        api.requestCount
      ).text
  }

  private func refreshAfterChanges(_ sink: (writer: SinkWriter, consumer: Consumer)) async {
    for await _ in sink.writer.watches.changes {
      sink.consumer.refresh()
      guard (try? await Task.sleep(for: SinkLimits.changePause)) != nil else { return }
    }
  }

  private func reportCrashes(of sink: (writer: SinkWriter, consumer: Consumer)) async {
    for await pods in sink.writer.crashes.stream {
      sink.consumer.note(crashingPods: pods.isEmpty ? nil : shortList(of: pods, limit: 3))
    }
  }

  /// Retries failed requests, and stands in for watches that aren't open.
  private func poll(_ sink: (writer: SinkWriter, consumer: Consumer), after delay: Duration) async {
    var due: ContinuousClock.Instant = .now + delay
    while (try? await Task.sleep(for: min(SinkLimits.pollInterval, repairInterval))) != nil {
      let standing: SinkWriter.Standing = sink.writer.standing
      let isDue: Bool = .now >= due
      if isDue { due = .now + repairInterval }
      guard standing.hasFailed || !sink.writer.watches.isComplete, isDue || standing.isUrgent else {
        continue
      }
      sink.consumer.refresh()
    }
  }
}
