import EtcdAPI
import Foundation
import GRPCServer
import NIOHTTP1
import TextCoding

/// The parameters of `/health`, `/livez` and `/readyz`, as in `?serializable=true&exclude=NOSPACE`.
struct HealthQuestion {
  /// True if only this member is checked, not the majority.
  let isSerializable: Bool
  /// The alarms that `/health` ignores, or the checks that `/livez` and `/readyz` skip.
  let excluded: Set<String>

  init(query: String) {
    let parameters = QueryParameters(query)
    isSerializable = parameters["serializable"] == "true"
    excluded = Set(parameters.values(of: "exclude"))
  }
}

/// The health, version and metrics of a member.
struct MemberPages: Sendable {
  private static let plain: HTTPHeaders = HTTPGateway.typed("text/plain; charset=utf-8")

  let services: GRPCServices
  let probe: MemberProbe
  /// True if the listener admits clients without a certificate, who don't get the metrics.
  var guardsMetrics: Bool = false
  let moreMetrics: @Sendable () async -> String

  func answerPlain(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async throws {
    guard request.method == .GET || request.method == .HEAD else {
      return try await writer.respond(
        .methodNotAllowed, MemberPages.plain, Array("Method Not Allowed\n".utf8))
    }
    let parts = request.path.split(separator: "/")
    switch parts.first {
    case "version":
      let text: String = HTTPGateway.versionText
      try await writer.respond(.ok, HTTPGateway.typed("application/json"), Array(text.utf8))
    case "health": try await answerHealth(request, writer)
    case "livez":
      try await answerChecks(MemberPages.liveness, parts.dropFirst().first, request, writer)
    case "readyz":
      try await answerChecks(MemberPages.readiness, parts.dropFirst().first, request, writer)
    case "metrics" where guardsMetrics && request.isUncertified:
      try await writer.respond(
        .forbidden, MemberPages.plain, Array(UncertifiedCalls.metricsRefusal.utf8))
    case "metrics":
      let own: String = Metrics.text(
        try probe.figures(), calls: services.counts, traffic: services.traffic)
      let text: String = await own + moreMetrics()
      try await writer.respond(
        .ok, HTTPGateway.typed("text/plain; version=0.0.4; charset=utf-8"), Array(text.utf8))
    case "config":
      let text: String =
        "members don't serve /config/v1: use 'configsync relay --prefix PREFIX --listen-http URL'\n"
      try await writer.respond(.notFound, MemberPages.plain, Array(text.utf8))
    default:
      try await writer.respond(.notFound, MemberPages.plain, Array("404 page not found\n".utf8))
    }
  }

  // MARK: - /health

  private func answerHealth(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async throws {
    let reason = await unhealthy(HealthQuestion(query: request.query))
    let text = "{\"health\":\"\(reason == nil)\",\"reason\":\(JSONText.quoted(reason ?? ""))}"
    try await writer.respond(
      reason == nil ? .ok : .serviceUnavailable, MemberPages.plain, Array(text.utf8))
  }

  private func unhealthy(_ question: HealthQuestion) async -> String? {
    if let alarm = probe.alarm, !question.excluded.contains(alarm) { return "ALARM \(alarm)" }
    if !question.isSerializable, !probe.hasLeader { return "RAFT NO LEADER" }
    do {
      try probe.readLocally()
      if !question.isSerializable { try await probe.readThroughMajority() }
      return nil
    } catch {
      return "RANGE ERROR:\(GRPCStatus(error).message)"
    }
  }

  // MARK: - /livez and /readyz

  struct Check: Sendable {
    var name: String
    var run: @Sendable (MemberProbe) async throws -> Void
  }

  private static let localRead = Check(name: "serializable_read") { try $0.readLocally() }

  static let liveness = [localRead]
  static let readiness = [
    Check(name: "data_corruption") { probe in
      if probe.alarm == "CORRUPT" {
        throw GRPCStatus(.dataLoss, "alarm activated: CORRUPT")
      }
    },
    localRead,
    // Probes mostly give up after a second, and would never learn the reason.
    Check(name: "linearizable_read") {
      try await $0.readThroughMajority(within: .milliseconds(800))
    },
    Check(name: "non_learner") { probe in
      if probe.isLearner { throw GRPCStatus(.unavailable, "the member is a learner") }
    },
  ]

  private func answerChecks(
    _ checks: [Check], _ only: Substring?, _ request: HTTPRequest, _ writer: HTTPResponseWriter
  ) async throws {
    let chosen = checks.filter { only == nil || $0.name == only.map(String.init) }
    guard !chosen.isEmpty else {
      return try await writer.respond(
        .notFound, MemberPages.plain, Array("404 page not found\n".utf8))
    }
    var lines = ""
    var isWell = true
    // As in etcd, the path of a single check ignores `exclude`, and an unknown name is no error.
    let excluded: Set<String> = only == nil ? HealthQuestion(query: request.query).excluded : []
    for check in chosen where !excluded.contains(check.name) {
      do {
        try await check.run(probe)
        lines += "[+]\(check.name) ok\n"
      } catch {
        isWell = false
        lines += "[-]\(check.name) failed: \(GRPCStatus(error).message)\n"
      }
    }
    let wantsAll: Bool = QueryParameters(request.query)["verbose"] != nil
    let text = isWell ? (wantsAll ? lines : "") + "ok\n" : lines
    try await writer.respond(
      isWell ? .ok : .serviceUnavailable, MemberPages.plain, Array(text.utf8))
  }
}
