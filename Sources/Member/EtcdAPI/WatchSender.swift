package import EtcdProtos
import Foundation
package import GRPCServer
package import Store
import SwiftProtobuf

/// The last check of a stream's deliveries: a member's or a relay's permissions and secrets.
package protocol WatchGate: Sendable {
  /// Returns a delivery as the caller is to see it; nil if it must not be sent.
  mutating func released(_ delivery: WatchDelivery, of stream: WatchStream) async -> WatchDelivery?
  /// Returns true if `released` would return the events as they are. False is always safe.
  func passesUnchanged(_ history: EventHistory, to id: WatchID, origin: WatchOrigin) -> Bool
  /// Returns the reason why a watch was cancelled, and forgets it.
  mutating func takeReason(of id: WatchID) -> String?
}

/// Encodes the deliveries of watch streams as etcd's responses, and sends them.
package struct WatchSender: Sendable {
  /// The header with which a relay asks for a progress notification after all events.
  package static let progressHeader: String = "configsync-progress"

  /// Size up to which ready responses are sent together.
  private static let togetherBytes = 64 << 10
  /// Size of the events, and number of deliveries, up to which they are encoded on the event loop.
  private static let lightBytes: Int = 64 << 10
  private static let lightDeliveries: Int = 256

  private let header: @Sendable (_ revision: Int64?) -> ResponseHeader
  private let encoder: EventEncoder = EventEncoder()

  /// - Parameter header: returns the header with a revision; for nil, with the server's current one.
  package init(header: @escaping @Sendable (_ revision: Int64?) -> ResponseHeader) {
    self.header = header
  }

  /// Sends what the watches are to be told, until the stream is closed.
  package func deliver<Gate: WatchGate>(
    from stream: WatchStream, of call: GRPCCall, to writer: GRPCResponseWriter, through gate: Gate
  ) async throws {
    var gate: Gate = gate
    let confirmsEvents: Bool = call.metadata[WatchSender.progressHeader] == "true"
    let read: WatchStream.Reader = { read in try await offEventLoop { try read() } }
    while let deliveries = try await stream.next(
      readingWith: read, shortcut: confirmsEvents ? nil : shortcut(to: writer, through: gate))
    {
      var bytes: Int = 0
      for case .events(_, let history, _) in deliveries { bytes += history.byteCount }
      if confirmsEvents, bytes > 0 { stream.requestProgress() }
      if deliveries.count <= WatchSender.lightDeliveries, bytes <= WatchSender.lightBytes {
        try await send(deliveries, of: stream, to: writer, &gate)
        continue
      }
      gate = try await offEventLoop { [gate] in
        var gate: Gate = gate
        try await send(deliveries, of: stream, to: writer, &gate)
        return gate
      }
    }
  }

  private func shortcut(to writer: GRPCResponseWriter, through gate: some WatchGate)
    -> WatchShortcut
  {
    WatchShortcut(schedule: writer.schedule) { id, history, origin in
      guard history.byteCount <= WatchSender.lightBytes,
        gate.passesUnchanged(history, to: id, origin: origin)
      else { return false }
      func encode() throws -> [UInt8] {
        var events: EventResponses = EventResponses(encoder: encoder) { header($0).encoded }
        // A light change is too small for fragments.
        return GRPCResponseWriter.frame(try events.responses(to: id, with: history, .whole))
      }
      // If encoding fails, the task tries again and reports the error.
      let response: [UInt8]? = try? history.encoding?.response(to: id, encode: encode) ?? encode()
      return response.map(writer.sendNow(framed:)) ?? false
    }
  }

  private func send(
    _ deliveries: [WatchDelivery], of stream: WatchStream, to writer: GRPCResponseWriter,
    _ gate: inout some WatchGate
  ) async throws {
    var events = EventResponses(encoder: encoder) { header($0).encoded }
    var answers: [[UInt8]] = []
    var bytes = 0
    for stored in deliveries {
      guard let delivery = await gate.released(stored, of: stream) else { continue }
      for answer in try encode(delivery, &events, &gate) {
        answers.append(answer)
        bytes += answer.count
      }
      guard bytes >= WatchSender.togetherBytes else { continue }
      try await writer.send(all: answers)
      (answers, bytes) = ([], 0)
    }
    try await writer.send(all: answers)
  }

  private func response(_ id: WatchID, revision: Int64? = nil) -> Etcdserverpb_WatchResponse {
    var response = Etcdserverpb_WatchResponse()
    response.header = header(revision).message
    response.watchID = id
    return response
  }

  /// Returns the responses that tell a client of a delivery, in order.
  private func encode(
    _ delivery: WatchDelivery, _ events: inout EventResponses, _ gate: inout some WatchGate
  ) throws -> [[UInt8]] {
    switch delivery {
    case .created(let id, let revision):
      // If the client loses the stream before the first event, it continues after this revision.
      var response = response(id, revision: revision.rawValue)
      response.created = true
      return [try response.serializedBytes()]
    case .refused(let reason):
      var response = response(-1)
      response.created = true
      response.canceled = true
      response.cancelReason = reason
      return [try response.serializedBytes()]
    case .cancelled(let id):
      var response = response(id)
      response.canceled = true
      response.cancelReason = gate.takeReason(of: id) ?? ""
      return [try response.serializedBytes()]
    case .compacted(let id, let oldest):
      var response = response(id, revision: 0)
      response.canceled = true
      response.compactRevision = oldest.rawValue
      return [try response.serializedBytes()]
    case .upToDate(let id, let revision):
      return [try response(id, revision: revision.rawValue).serializedBytes()]
    case .progress(let revision):
      return [try response(-1, revision: revision.rawValue).serializedBytes()]
    case .events(let id, let history, let origin):
      return try events.responses(to: id, with: history, origin.request.delivery)
    case .forwarded(let response): return [response]
    }
  }
}

extension WatchRequest {
  /// The reasons for which etcd refuses a watch.
  package static let emptyRange: String = "mvcc: watcher range is empty"
  package static let duplicateID: String = "mvcc: duplicate watch ID provided on the WatchStream"

  package init(_ request: Etcdserverpb_WatchCreateRequest) {
    // In etcd's API, an empty key stands for the smallest possible key.
    let key: [UInt8] = request.key.isEmpty ? [0] : [UInt8](request.key)
    var filters: Set<Filter> = []
    if request.filters.contains(.noput) { filters.insert(.noPut) }
    if request.filters.contains(.nodelete) { filters.insert(.noDelete) }
    self.init(
      KeyRange(key: key, rangeEnd: [UInt8](request.rangeEnd)),
      from: request.startRevision == 0 ? nil : Revision(request.startRevision),
      wantsPrevious: request.prevKv, filters: filters,
      delivery: request.fragment ? .fragments : .whole, wantsProgress: request.progressNotify)
  }
}

extension GRPCStatus {
  /// The status of a watch stream whose client sends requests without reading the responses.
  package static let tooManyPending: GRPCStatus = GRPCStatus(
    .resourceExhausted, "too many responses are pending on the stream")

  /// Returns the `cancel_reason` of a refused watch. A response has no trailer, so the cause is on a second line, and
  /// only for a client that asks for it: etcd's clients compare the whole text.
  package func cancelReason(for call: GRPCCall) -> String {
    guard call.metadata["configsync-detail"] == "true", let detail else { return goText }
    return goText + "\n" + detail
  }
}
