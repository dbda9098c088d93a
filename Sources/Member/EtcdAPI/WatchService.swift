import Cluster
import EtcdProtos
import Foundation
import GRPCServer
import Store
import SwiftProtobuf

/// The service etcdserverpb.Watch: many watches on one stream.
struct WatchService: Sendable {
  /// Size up to which ready responses are sent together.
  private static let togetherBytes = 64 << 10
  /// Size of the events, and number of deliveries, up to which they are encoded on the event loop.
  private static let lightBytes: Int = 64 << 10
  private static let lightDeliveries: Int = 256

  let base: ServiceBase
  private let encoder = EventEncoder()

  init(base: ServiceBase) { self.base = base }

  func register(in services: inout GRPCServices) {
    services.add("/etcdserverpb.Watch/Watch", base.streaming(serve))
  }

  private func serve(
    _ requests: AsyncStream<[UInt8]>, _ writer: GRPCResponseWriter, _ session: Session
  ) async throws {
    try base.checkVoter()
    let session = await session.pinned()
    let stream = base.member.hub.openStream(for: (try? await session.caller()) ?? .nobody)
    let user = await session.limited()
    defer {
      stream.close()
      base.shares?.end(stream, of: user)
    }
    try await withThrowingTaskGroup(of: Bool.self) { group in
      // On the connection's event loop, a change reaches thousands of streams without a thread switch for each.
      group.addTask(executorPreference: writer.executor) {
        try await deliver(from: stream, to: writer, WatchPermits(session: session))
        try await session.checkNotLockedOut()
        return true
      }
      group.addTask {
        // If a client ends its side of the stream, its watches go on, as with etcd.
        for await bytes in requests {
          guard stream.waiting < WatchLimits.pendingDeliveries else {
            throw GRPCStatus(.resourceExhausted, "too many responses are pending on the stream")
          }
          try await take(bytes, on: stream, session, of: user)
        }
        return false
      }
      group.addTask {
        while !Task.isCancelled {
          // If the sleep is cancelled, the loop ends after this turn.
          try? await Task.sleep(for: base.options.progressInterval)
          stream.tellProgress()
        }
        return false
      }
      // An error on either side ends the stream, so that no client waits on one that is dead.
      do {
        while let isOver = try await group.next() {
          if isOver { group.cancelAll() }
        }
      } catch {
        stream.close()
        group.cancelAll()
        throw error
      }
    }
  }

  /// Sends what the watches are to be told, until the stream is closed.
  private func deliver(
    from stream: WatchStream, to writer: GRPCResponseWriter, _ permits: WatchPermits
  ) async throws {
    var permits: WatchPermits = permits
    let read: WatchStream.Reader = { read in try await offEventLoop { try read() } }
    while let deliveries = try await stream.next(readingWith: read) {
      if WatchService.isLight(deliveries) {
        try await send(deliveries, of: stream, to: writer, &permits)
        continue
      }
      permits = try await offEventLoop { [permits] in
        var permits: WatchPermits = permits
        try await send(deliveries, of: stream, to: writer, &permits)
        return permits
      }
    }
  }

  private static func isLight(_ deliveries: [WatchDelivery]) -> Bool {
    guard deliveries.count <= lightDeliveries else { return false }
    var bytes: Int = 0
    for case .events(_, let history, _) in deliveries { bytes += history.byteCount }
    return bytes <= lightBytes
  }

  private func send(
    _ deliveries: [WatchDelivery], of stream: WatchStream, to writer: GRPCResponseWriter,
    _ permits: inout WatchPermits
  ) async throws {
    var events = EventResponses(encoder: encoder, header: base.encodedHeader)
    var answers: [[UInt8]] = []
    var bytes = 0
    for stored in deliveries {
      guard let delivery = await permits.released(stored, of: stream) else { continue }
      for answer in try encode(delivery, &events, &permits) {
        answers.append(answer)
        bytes += answer.count
      }
      guard bytes >= WatchService.togetherBytes else { continue }
      try await writer.send(all: answers)
      (answers, bytes) = ([], 0)
    }
    try await writer.send(all: answers)
  }

  private func take(
    _ bytes: [UInt8], on stream: WatchStream, _ session: Session, of user: String
  ) async throws {
    let request: Etcdserverpb_WatchRequest = try ServiceBase.decode(bytes)
    switch request.requestUnion {
    case .createRequest(let create):
      try await self.create(create, on: stream, session, of: user)
    case .cancelRequest(let cancel): stream.cancel(cancel.watchID)
    case .progressRequest: stream.requestProgress()
    case nil: break
    }
  }

  private func create(
    _ request: Etcdserverpb_WatchCreateRequest, on stream: WatchStream, _ session: Session,
    of user: String
  ) async throws {
    // In etcd's API, an empty key stands for the smallest possible key.
    let key = request.key.isEmpty ? [0] : [UInt8](request.key)
    let range = KeyRange(key: key, rangeEnd: [UInt8](request.rangeEnd))
    guard !range.isEmpty else {
      return stream.refuse("mvcc: watcher range is empty")
    }
    do {
      _ = try await session.reader(of: range)
    } catch {
      let name = await session.audit.user(of: session)
      session.audit.note(name, error, about: auditNames(of: request))
      return stream.refuse(await session.refusal(of: request, by: error))
    }
    var filters: Set<WatchRequest.Filter> = []
    if request.filters.contains(.noput) { filters.insert(.noPut) }
    if request.filters.contains(.nodelete) { filters.insert(.noDelete) }
    let start = request.startRevision == 0 ? nil : Revision(request.startRevision)
    let wanted = WatchRequest(
      range, from: start, wantsPrevious: request.prevKv, filters: filters,
      delivery: request.fragment ? .fragments : .whole, wantsProgress: request.progressNotify)
    let id = request.watchID == 0 ? nil : request.watchID
    do throws(GRPCStatus) {
      let id =
        if let shares = base.shares {
          try shares.addWatch(on: stream, of: user) { stream.add(wanted, id: id) }
        } else {
          stream.add(wanted, id: id)
        }
      guard id != nil else {
        return stream.refuse("mvcc: duplicate watch ID provided on the WatchStream")
      }
    } catch {
      stream.refuse(error.goText)
    }
  }

  private func response(_ id: WatchID, revision: Int64? = nil) -> Etcdserverpb_WatchResponse {
    var response = Etcdserverpb_WatchResponse()
    response.header = base.header(
      revision: revision ?? base.member.store.current.revision.rawValue)
    response.watchID = id
    return response
  }

  /// Returns the responses that tell a client of a delivery, in order.
  private func encode(
    _ delivery: WatchDelivery, _ events: inout EventResponses, _ permits: inout WatchPermits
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
      response.cancelReason = permits.takeReason(of: id) ?? ""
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
    }
  }
}
