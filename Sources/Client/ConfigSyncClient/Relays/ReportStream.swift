import EtcdProtos
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import NIOConcurrencyHelpers
package import RecordModel
import SwiftProtobuf

/// Sends the reports of a consumer, or of a relay, to a relay.
package final class ReportStream: Sendable {
  /// Reports that may wait for their confirmation. An older one is never confirmed.
  private static let unconfirmedReports: Int = 256

  private struct State {
    var sequence: UInt64 = 0
    /// The connection of the last confirmed report, which outlives its client until the farewell.
    var connection: Connection?
    var wake: AsyncStream<Void>.Continuation?
  }

  private let id: Int64 = Int64.random(in: 1 ... .max)
  private let lifetime: Duration
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  /// - Parameter lifetime: the silence after which the relay forgets the reporter.
  package init(lifetime: Duration) { self.lifetime = lifetime }

  deinit { state.withLockedValue { $0.connection }?.release() }

  /// True from the first confirmation until the farewell.
  package var hasRelay: Bool { state.withLockedValue { $0.connection != nil } }

  /// Makes `run` send the current report if it has changed.
  package func wake() { state.withLockedValue { $0.wake }?.yield() }

  /// Runs one stream.
  ///
  /// - Parameters:
  ///   - current: returns the report, and a tag that identifies it; nil if there is none yet.
  ///   - confirmed: gets the tag of a report that the relay has taken, with its markers in the store. It returns
  ///     false to end the stream.
  /// - Throws: `ClientError` if the stream ends otherwise. A member and etcd refuse it.
  package func run<Tag: Sendable>(
    _ client: ConfigClient, current: @escaping @Sendable () -> (report: ConsumerReport, tag: Tag)?,
    confirmed: @escaping @Sendable (Tag) -> Bool
  ) async throws {
    var options: CallOptions = client.options
    options.timeout = nil
    try await client.send(policy: RequestPolicy(repetition: .never)) { [options] connection in
      let sent: NIOLockedValueBox<[(sequence: UInt64, tag: Tag)]> = NIOLockedValueBox([])
      let (wakes, wake) = AsyncStream.makeStream(
        of: Void.self, bufferingPolicy: .bufferingNewest(1))
      defer { wake.finish() }
      self.state.withLockedValue { $0.wake = wake }
      wake.yield()
      let attempt: RequestProgress? = RequestProgress.current
      let service = Configsync_V1_Consumers.Client(wrapping: connection.client)
      try await service.report(options: options) { writer in
        async let _: Void = every(self.lifetime / 3) { wake.yield() }
        var last: ConsumerReport?
        for await _ in wakes {
          guard let (report, tag) = current() else { continue }
          let request: Configsync_V1_ReportRequest = try self.request(report == last ? nil : report)
          last = report
          sent.withLockedValue { sent in
            sent = sent.suffix(ReportStream.unconfirmedReports) + [(request.sequence, tag)]
          }
          try await writer.write(request)
        }
      } onResponse: { response in
        defer { wake.finish() }
        for try await message in response.messages {
          self.adopt(connection)
          attempt?.noteEstablished()
          let tag: Tag? = sent.withLockedValue { sent in
            sent.removeAll { $0.sequence < message.sequence }
            return sent.last { $0.sequence == message.sequence }?.tag
          }
          if let tag, !confirmed(tag) { return }
        }
        throw ClientError(.unreachable, "\(connection.endpoint) closed the report stream")
      }
    }
  }

  /// Tells the relay that the reporter ends, even if the task is cancelled and the client is closed. If that
  /// fails, the relay notices after the lifetime.
  package func end(with farewell: ReportTable.Farewell) async {
    guard let connection: Connection = state.withLockedValue({ $0.connection.take() }) else {
      return
    }
    defer { connection.release() }
    var request: Configsync_V1_ReportRequest = Configsync_V1_ReportRequest()
    request.reporter = id
    request.farewell = farewell == .crash ? .crash : .exit
    request.completed = farewell == .completion
    var options: CallOptions = .defaults
    options.timeout = ConsumerLimits.farewell
    // A task of its own does not inherit the cancellation.
    _ = await Task { [request, options] in
      try await connection.loggedIn {
        try await Configsync_V1_Consumers.Client(wrapping: connection.client)
          .report(options: options) { writer in
            try await writer.write(request)
          } onResponse: { response in
            for try await _ in response.messages {}
          }
      }
    }
    .result
  }

  /// - Parameter report: nil for a heartbeat.
  private func request(_ report: ConsumerReport?) throws -> Configsync_V1_ReportRequest {
    var request: Configsync_V1_ReportRequest = Configsync_V1_ReportRequest()
    request.reporter = id
    request.lifetimeSeconds = lifetime.components.seconds
    if let report { request.report = Data(try ReservedKeys.encode(report)) }
    request.sequence = state.withLockedValue { state in
      if report != nil { state.sequence += 1 }
      return state.sequence
    }
    return request
  }

  /// Behind a load balancer, only the same connection is sure to reach the same relay.
  private func adopt(_ connection: Connection) {
    let former: Connection? = state.withLockedValue { exchange(&$0.connection, with: connection) }
    guard former !== connection else { return }
    connection.retain()
    former?.release()
  }
}

extension ConfigClient {
  /// Returns the records of the consumers that report to the relay at this client's endpoint.
  package func consumersOfRelay() async throws -> [ConsumerRecord] {
    let response: Configsync_V1_ListConsumersResponse = try await send(policy: .localRead) {
      try await Configsync_V1_Consumers.Client(wrapping: $0.client)
        .list(Configsync_V1_ListConsumersRequest(), options: self.options)
    }
    return try ReservedKeys.decode(from: Array(response.records))
  }
}
