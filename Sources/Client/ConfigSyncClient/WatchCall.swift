import EtcdProtos
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
import StoreModel
import Synchronization

/// Position at which a watch continues after its stream has broken.
final class WatchCursor: Sendable {
  private struct State {
    var next: Int64
    /// Id of the cluster whose revisions are counted; 0 until a cluster has answered.
    var cluster: UInt64 = 0
  }

  private let state: Mutex<State>
  init(_ start: Int64, of cluster: UInt64 = 0) {
    state = Mutex(State(next: start, cluster: cluster))
  }
  var next: Int64 { state.withLock { $0.next } }
  func delivered(_ revision: Int64) { state.withLock { $0.next = max($0.next, revision + 1) } }
  /// Records that a stream began at `revision`. If the watch asked for the next change, its
  /// position is fixed by this: a later stream then delivers the changes that were missed in
  /// between.
  func began(at revision: Int64) { state.withLock { if $0.next == 0 { $0.next = revision + 1 } } }

  /// Records the id of the cluster that has answered.
  ///
  /// - Returns: false if the watch began in another cluster, whose revisions have another meaning.
  func heard(from cluster: UInt64) -> Bool {
    state.withLock { state in
      if state.cluster == 0 { state.cluster = cluster }
      // An etcd proxy does not pass on the cluster's id.
      return cluster == 0 || cluster == state.cluster
    }
  }
}

/// A watch on one connection.
struct WatchCall: Sendable {
  let range: ClientRange
  let connection: Connection
  let cursor: WatchCursor
  let last: Int64
  let secrets: ClientSecrets
  var wantsPrevious = true
  /// Further ranges on the same stream, and a function that returns false if one of their batches ends the watch.
  var others: (ranges: [ClientRange], body: @Sendable (ClientBatch) -> Bool)?

  /// Runs the watch until its stream ends.
  ///
  /// - Returns: false if the watch is complete or `body` returned false; true if the server ended
  ///   the stream.
  func run(
    created: @escaping @Sendable () -> Void,
    _ body: @escaping @Sendable (ClientBatch) async throws -> Bool
  ) async throws -> Bool {
    let requests: [Etcdserverpb_WatchRequest] = ([range] + (others?.ranges ?? [])).map(request)
    let (isOpen, finish) = AsyncStream.makeStream(of: Void.self)
    defer { finish.finish() }
    var options = CallOptions.defaults
    options.maxResponseMessageBytes = ConfigClient.messageBytes
    let (cursor, last, endpoint) = (cursor, last, connection.endpoint)
    let attempt: RequestProgress? = RequestProgress.current
    let client = Etcdserverpb_Watch.Client(wrapping: connection.client)
    return try await client.watch(metadata: metadata, options: options) { writer in
      try await writer.write(contentsOf: requests)
      if last < .max {
        var progress = Etcdserverpb_WatchRequest()
        progress.progressRequest = Etcdserverpb_WatchProgressRequest()
        try await writer.write(progress)
      }
      // Keeps the client's side of the stream open until the watch ends.
      for await _ in isOpen {}
    } onResponse: { response in
      defer { finish.finish() }
      // A server confirms the ranges in the order of their requests.
      var watchIDs: [Int64] = []
      for try await message in response.messages {
        guard cursor.heard(from: message.header.clusterID) else {
          throw WatchCall.elsewhere(endpoint)
        }
        if message.canceled { throw WatchCall.refusal(message) }
        if message.created {
          cursor.began(at: message.header.revision)
          watchIDs.append(message.watchID)
          if watchIDs.count == requests.count { created() }
        }
        if let others, message.watchID != watchIDs.first {
          guard WatchCall.batches(message.events).allSatisfy(others.body) else { return false }
          continue
        }
        if last < .max, confirmsRevision(message) {
          if message.header.revision >= last { return false }
          // The member lags behind, and would send no further notification. The watch is tried
          // again, at the next endpoint.
          throw ClientError(.unreachable, "\(endpoint) has not reached revision \(last) yet")
        }
        if WatchCall.isProgress(message) { cursor.delivered(message.header.revision) }
        for batch in WatchCall.batches(message.events) {
          // Leaving the member cancels this task, which must not interrupt `body`.
          try attempt?.pin()
          defer { attempt?.unpin() }
          cursor.delivered(batch.revision)
          let goesOn: Bool
          do { goesOn = try await body(batch) } catch { throw CallerError(cause: error) }
          if !goesOn { return false }
        }
      }
      return true
    }
  }

  private var metadata: Metadata {
    var metadata: Metadata = secrets.metadata
    // A watch is refused in a response, which has no trailer for the cause.
    metadata.addString("true", forKey: "configsync-detail")
    // A member without a leader never gets new changes, so it must refuse a watch for them. Past
    // changes can be read from any member.
    if last == .max { metadata.addString("true", forKey: "hasleader") }
    return metadata
  }

  /// Returns true if everything up to the message's revision has been delivered. A member sends no
  /// progress notification before it has reached the watch's start, so the creation counts then.
  private func confirmsRevision(_ message: Etcdserverpb_WatchResponse) -> Bool {
    message.watchID == -1 || (message.created && message.header.revision < cursor.next)
  }

  private func request(for range: ClientRange) -> Etcdserverpb_WatchRequest {
    let (key, end) = range.wire
    var request = Etcdserverpb_WatchRequest()
    request.createRequest.key = Data(key)
    request.createRequest.rangeEnd = Data(end)
    request.createRequest.startRevision = cursor.next
    request.createRequest.prevKv = wantsPrevious
    // Progress notifications move the cursor on while the watched keys do not change. Otherwise a
    // resumed watch might begin at a compacted revision.
    request.createRequest.progressNotify = true
    return request
  }

  /// Returns true for a progress notification: everything up to its revision has been delivered.
  private static func isProgress(_ message: Etcdserverpb_WatchResponse) -> Bool {
    message.events.isEmpty && !message.created && !message.canceled && message.watchID >= 0
  }

  /// Returns the error for an endpoint of another cluster. Without it the watch would wait there
  /// for a revision that may come much later, with other content.
  private static func elsewhere(_ endpoint: String) -> ClientError {
    ClientError(
      .refused,
      "\(endpoint) belongs to a different cluster than the one where the watch began, for "
        + "example after a restore: read the current keys, and start a new watch from their "
        + "revision")
  }

  private static func refusal(_ message: Etcdserverpb_WatchResponse) -> ClientError {
    if message.compactRevision > 0 {
      return ClientError(
        .refused, "the history before revision \(message.compactRevision) has been compacted",
        cause: .compacted, compactRevision: message.compactRevision)
    }
    // etcd sends a status as Go prints it. A member adds the cause on a second line.
    let lines: [Substring] = message.cancelReason.split(separator: "\n", maxSplits: 1)
    let reason: String = lines.first?.components(separatedBy: " desc = ").last ?? ""
    let detail: String? = lines.dropFirst().first.map(String.init)
    var error: ClientError = ClientError(
      .refused,
      ["the watch was cancelled", detail, reason].compactMap { $0 }.joined(separator: ": "),
      cause: FailureCause(message: reason))
    error.detail = detail
    return error
  }

  private static func batches(_ events: [Mvccpb_Event]) -> [ClientBatch] {
    var batches: [ClientBatch] = []
    for event in events {
      let converted = ClientEvent(event)
      if batches.last?.revision == event.kv.modRevision {
        batches[batches.count - 1].events.append(converted)
      } else {
        batches.append(ClientBatch(revision: event.kv.modRevision, events: [converted]))
      }
    }
    return batches
  }
}

extension ClientEvent {
  init(_ event: Mvccpb_Event) {
    self.init(
      kind: event.type == .delete ? .delete : .put, key: [UInt8](event.kv.key),
      value: [UInt8](event.kv.value), modRevision: event.kv.modRevision,
      previous: event.hasPrevKv ? [UInt8](event.prevKv.value) : nil)
  }
}

extension ClientItem {
  init(_ item: Mvccpb_KeyValue) {
    self.init(
      key: [UInt8](item.key), value: [UInt8](item.value), createRevision: item.createRevision,
      modRevision: item.modRevision, version: item.version, lease: item.lease,
      secrecy: Secrecy(rawValue: item.secrecy.rawValue) ?? .locked)
  }
}

extension ClientStatus {
  init(_ response: Etcdserverpb_StatusResponse) {
    self.init(
      member: response.header.memberID, leader: response.leader,
      revision: response.header.revision, term: response.raftTerm,
      appliedIndex: response.raftAppliedIndex, version: response.version,
      databaseBytes: response.dbSize, errors: response.errors)
  }
}

extension Etcdserverpb_TxnRequest {
  init(_ transaction: ClientTransaction) {
    self.init()
    compare = transaction.fences.map { fence in
      var compare = Etcdserverpb_Compare()
      compare.key = Data(fence.key)
      compare.target = .mod
      compare.modRevision = fence.revision
      return compare
    }
    success = transaction.puts.map { item in
      var operation = Etcdserverpb_RequestOp()
      operation.requestPut.key = Data(item.key)
      operation.requestPut.value = Data(item.value)
      return operation
    }
    success += transaction.deletes.map { key in
      var operation = Etcdserverpb_RequestOp()
      operation.requestDeleteRange.key = Data(key)
      return operation
    }
    success += transaction.deletedRanges.map { span in
      var operation: Etcdserverpb_RequestOp = Etcdserverpb_RequestOp()
      operation.requestDeleteRange.key = Data(span.wireKey)
      operation.requestDeleteRange.rangeEnd = Data(span.wireEnd)
      return operation
    }
    success += transaction.leasedPuts.map { put in
      var operation: Etcdserverpb_RequestOp = Etcdserverpb_RequestOp()
      operation.requestPut.key = Data(put.key)
      operation.requestPut.value = Data(put.value)
      operation.requestPut.lease = put.lease
      return operation
    }
  }
}
