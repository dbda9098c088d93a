import Foundation
import GRPCServer
import Gateway
import Identity
import MetricsText
import NIOHTTP1
import RecordModel
import Store
import TextCoding

/// The health, version and metrics of a relay.
struct RelayPages: Sendable {
  let running: RunningRelay
  /// Returns the open connections of the fullest listener, and its limit.
  let connections: @Sendable () -> (open: Int, limit: Int)

  private var relay: RelayParts { running.parts }

  func answer(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async throws {
    func respond(
      _ status: HTTPResponseStatus, _ text: String, type: String = "text/plain; charset=utf-8"
    ) async throws {
      try await writer.respond(status, ["content-type": type], Array(text.utf8))
    }
    guard request.method == .GET || request.method == .HEAD else {
      return try await respond(.methodNotAllowed, "Method Not Allowed\n")
    }
    switch request.path {
    case "/livez": try await respond(.ok, "ok\n")
    case "/readyz":
      // A relay is most needed while the cluster is unreachable, so that does not make it unready.
      let obstacle: String? = relay.obstacle
      try await respond(obstacle == nil ? .ok : .serviceUnavailable, (obstacle ?? "ok") + "\n")
    case "/health":
      let needsCluster: Bool = QueryParameters(request.query)["serializable"] != "true"
      let reason: String? =
        relay.obstacle
        ?? (needsCluster && !relay.keeper.isOnline ? relay.keeper.unreachable.detail : nil)
      try await respond(
        reason == nil ? .ok : .serviceUnavailable,
        "{\"health\":\"\(reason == nil)\",\"reason\":\(Quoting.double(reason ?? ""))}")
    case "/version": try await respond(.ok, HTTPGateway.versionText, type: "application/json")
    case "/metrics" where request.isUncertified && relay.settings.listenerTLS.invitesCertificate:
      try await respond(.forbidden, UncertifiedCalls.metricsRefusal)
    case "/metrics":
      let text: String = (metrics + tlsMetrics + MetricFamily.process).map(\.text).joined()
      try await respond(.ok, text, type: "text/plain; version=0.0.4; charset=utf-8")
    default: try await respond(.notFound, "404 page not found\n")
    }
  }

  private var tlsMetrics: [MetricFamily] {
    guard !relay.certificates.isEmpty else { return [] }
    let expiries: [MetricFamily.Sample] = relay.certificates.compactMap { name, identity in
      identity.expiry.map {
        .init(labels: [("for", name)], value: "\(Int64($0.timeIntervalSince1970))")
      }
    }
    return [
      MetricFamily(
        "configsync_tls_certificate_end_seconds", .gauge,
        "Unix time at which this relay's certificate expires.", expiries),
      .refusedTLSFiles(relay.certificates.map { ($0.name, $0.identity.isOutdated) }),
    ]
  }

  private var metrics: [MetricFamily] {
    func gauge(_ name: String, _ help: String, _ value: some BinaryInteger) -> MetricFamily {
      MetricFamily("configsync_relay_" + name, .gauge, help, value)
    }
    let served: ReplicaKeeper.Served? = relay.keeper.served
    let newest: ReplicaState? = served?.replica.newest
    let watches: Int =
      (served?.replica.hub.watches ?? 0) + (served?.canary?.replica.hub.watches ?? 0)
    let (open, limit): (Int, Int) = connections()
    let refusals: [MetricFamily.Sample] = ClientLog.Limit.allCases.map {
      MetricFamily.Sample(
        labels: [("flag", $0.rawValue)], value: "\(relay.clientLog.count(of: $0))")
    }
    return [
      gauge(
        "ready", "1 if the relay has a replica and can check its callers.",
        relay.obstacle == nil ? 1 : 0),
      gauge(
        "seconds_since_contact", "Time since the replica was last known to be current.",
        relay.keeper.staleness.components.seconds),
      gauge("revision", "The replica's revision.", newest?.revision.rawValue ?? 0),
      gauge("keys", "Keys in the replica.", newest?.count ?? 0),
      gauge("replica_bytes", "Approximate size of the replica.", newest?.byteCount ?? 0),
      gauge("max_replica_bytes", "The value of --max-bytes.", relay.settings.maxBytes),
      gauge("connections", "Open connections of the fullest listener.", open),
      gauge("max_connections", "The limit of each listener's connections.", limit),
      gauge("watches", "Watches that the replica serves.", watches),
      gauge(
        "waiting_requests", "Open requests to /config/v1 and /v1/kv.", running.polls.waiterCount),
      gauge(
        "consumers", "Consumers that report to this relay directly.",
        running.reports.latest?.report.relays.first?.consumers ?? 0),
      gauge(
        "reports_failing", "1 if the last summary did not reach the upstream.",
        running.uplink.isFailing ? 1 : 0),
      gauge(
        "cache_failing", "1 if the saved replica can't be read or written.",
        running.saver?.isFailing == true ? 1 : 0),
      MetricFamily(
        "configsync_relay_loads_total", .counter,
        "Replicas read from the upstream. Each but the first has cancelled all watches.",
        running.follower.loadCount),
      MetricFamily(
        "configsync_relay_refused_total", .counter,
        "Clients refused at a limit, by the flag that raises it.",
        refusals),
    ]
  }
}
