import EtcdAPI
import EtcdProtos
import Foundation
import GRPCServer
import RecordModel
import Store
import SwiftProtobuf

/// The service configsync.v1.Consumers, at which consumers and child relays report.
struct ReportService: Sendable {
  private struct Received {
    var report: ConsumerReport
    var number: UInt64
    var reporter: ReportTable.Reporter
  }

  /// A report, and the version that must be in the store before it is confirmed.
  private typealias Confirmation = (number: UInt64, version: UInt64)

  /// The status that makes a consumer write its own records, as at a member.
  private static let declined: GRPCStatus = GRPCStatus(
    .unimplemented, "configsync: this relay takes no reports for the prefix")

  let relay: RelayParts
  let board: ReportBoard

  func register(in services: inout GRPCServices) {
    services.add("/configsync.v1.Consumers/Report", relay.streaming(report))
    services.add("/configsync.v1.Consumers/List", relay.unary(list))
  }

  private func report(
    _ call: GRPCCall, _ requests: AsyncStream<[UInt8]>, _ writer: GRPCResponseWriter
  )
    async throws
  {
    guard relay.settings.writesRecords else { throw ReportService.declined }
    let credential: Credential = await relay.authority.pinned(Credential(of: call))
    let (confirmations, confirm) = AsyncStream.makeStream(
      of: Confirmation.self, bufferingPolicy: .bufferingNewest(1))
    async let _: Void = send(confirmations, to: writer)
    var last: Received?
    defer { if let last { board.interrupt(last.reporter, after: last.number) } }
    for await bytes in requests {
      let request: Configsync_V1_ReportRequest = try decode(bytes)
      let permit: Permit = try await relay.authority.permit(for: credential)
      try permit.checkCaller()
      let reporter = ReportTable.Reporter(user: permit.user, id: request.reporter)
      guard request.farewell == .none else {
        return board.remove(
          reporter,
          after: request.farewell == .crash ? .crash : request.completed ? .completion : .exit)
      }
      guard let report: ConsumerReport = try report(in: request) ?? last?.report else { continue }
      // In front of etcd the check needs the token, which may expire during the stream.
      if !permit.needsProbes || report.prefixes != last?.report.prefixes {
        try await check(report, of: credential)
      }
      let lifetime: Duration = min(
        .seconds(max(1, request.lifetimeSeconds)), RelayLimits.reporterLifetime)
      guard !board.isDenied else { throw ReportService.declined }
      guard
        let version = board.take(
          report, number: request.sequence, from: reporter, lifetime: lifetime)
      else {
        throw GRPCStatus.tooManyRequests.with(detail: relay.clientLog.refuse(at: .connections))
      }
      last = Received(report: report, number: request.sequence, reporter: reporter)
      confirm.yield((request.sequence, report.markers.isEmpty ? 0 : version))
    }
  }

  /// Returns the report of a request; nil for a heartbeat.
  private func report(in request: Configsync_V1_ReportRequest) throws(GRPCStatus) -> ConsumerReport?
  {
    guard !request.report.isEmpty else { return nil }
    guard let report: ConsumerReport = try? ReservedKeys.decode(from: Array(request.report)) else {
      throw GRPCStatus(.invalidArgument, "configsync: the report is malformed")
    }
    guard request.report.count <= RelayLimits.reportBytes || !report.relays.isEmpty else {
      throw GRPCStatus(.invalidArgument, "etcdserver: request is too large")
    }
    return report
  }

  private func check(_ report: ConsumerReport, of credential: Credential) async throws(GRPCStatus) {
    for prefix in Set(report.prefixes.map { ExactText($0) }).sorted() {
      guard relay.scope.contains(folder: prefix.description) else { throw ReportService.declined }
      try await relay.authority.checkMayReport(on: prefix.description, as: credential)
    }
  }

  private func send(_ confirmations: AsyncStream<Confirmation>, to writer: GRPCResponseWriter)
    async throws
  {
    for await confirmation in confirmations {
      if confirmation.version > 0 { try await board.waitUntilConfirmed(confirmation.version) }
      var response: Configsync_V1_ReportResponse = Configsync_V1_ReportResponse()
      response.sequence = confirmation.number
      try await writer.send(try response.serializedBytes())
    }
  }

  private func list(_ call: GRPCCall, _ bytes: [UInt8]) async throws -> [UInt8] {
    let credential: Credential = Credential(of: call)
    try await relay.authority.permit(for: credential).checkCaller()
    let records: [ConsumerRecord] = board.ownRecords
    var readable: Set<ExactText> = []
    for prefix in Set(records.map { ExactText($0.prefix) }).sorted() {
      let range: KeyRange = KeyRange(recordsOf: prefix.description)
      do {
        _ = try await relay.authority.check(.range(RangeQuery(range)), of: credential)
        readable.insert(prefix)
      } catch {
        guard error.code == .permissionDenied else { throw error }
      }
    }
    var response: Configsync_V1_ListConsumersResponse = Configsync_V1_ListConsumersResponse()
    response.records = Data(
      try ReservedKeys.encode(records.filter { readable.contains(ExactText($0.prefix)) }))
    return try response.serializedBytes()
  }
}

extension Authority {
  /// Throws unless the caller may write the records of a prefix's consumers.
  func checkMayReport(on prefix: String, as credential: Credential) async throws(GRPCStatus) {
    _ = try await check(.delete(DeleteRequest(KeyRange(recordsOf: prefix))), of: credential)
  }
}

extension KeyRange {
  fileprivate init(recordsOf prefix: String) {
    self = .prefix(Key(ReservedKeys.consumers(of: prefix) + "@"))
  }
}
