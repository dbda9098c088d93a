import GRPCCore
import GRPCNIOTransportHTTP2
package import Identity
package import StoreModel

/// A call whose messages a relay passes on without decoding them.
package struct RawCall: Sendable {
  package enum Kind: Sendable {
    case read
    /// A read that times out only if its connection stops receiving data.
    case download
    case write
    /// A write that may take arbitrarily long, such as a lock.
    case wait
  }

  /// The path of the method, `/package.Service/Method`.
  package var path: String
  package var kind: Kind
  package var metadata: [String: String]

  package init(_ path: String, kind: Kind = .read, metadata: [String: String] = [:]) {
    self.path = path
    self.kind = kind
    self.metadata = metadata
  }

  fileprivate var method: MethodDescriptor {
    let parts: [Substring] = path.split(separator: "/")
    return MethodDescriptor(fullyQualifiedService: String(parts[0]), method: String(parts[1]))
  }

  fileprivate var headers: Metadata {
    var headers: Metadata = Metadata()
    for (name, value) in metadata.sorted(by: <) { headers.addString(value, forKey: name) }
    return headers
  }
}

/// A server's refusal of a raw call, unchanged.
package struct RawStatus: Error, Sendable, CustomStringConvertible {
  package var code: Int
  package var message: String
  package var detail: String?
  package var cause: FailureCause

  package var description: String { [detail, message].compactMap(\.self).joined(separator: ": ") }
}

private struct RawBytes: MessageSerializer, MessageDeserializer {
  func serialize<Bytes: GRPCContiguousBytes>(_ message: [UInt8]) throws -> Bytes { Bytes(message) }

  func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) throws -> [UInt8] {
    bytes.withUnsafeBytes { Array($0) }
  }
}

extension ConfigClient {
  /// Makes a unary call, with the usual failover.
  ///
  /// - Throws: `RawStatus` if a server refuses it; `ClientError` if none serves it.
  package func call(_ call: RawCall, request: [UInt8]) async throws -> [UInt8] {
    var options: CallOptions = options
    if call.kind == .wait { options.timeout = nil }
    if call.kind == .download { options.timeout = FailoverLimits.longestDownload }
    let attempt: Call<[UInt8]> = { [options] connection in
      try await self.keepingStatus(on: connection) {
        try await connection.client.unary(
          request: ClientRequest(message: request, metadata: call.headers), descriptor: call.method,
          serializer: RawBytes(), deserializer: RawBytes(), options: options
        ) { try $0.message }
      }
    }
    guard call.kind == .download else {
      return try await send(policy: call.kind == .read ? .read : .write, attempt)
    }
    return try await send(policy: .read) { try await self.whileReceiving(on: $0, attempt) }
  }

  /// The bytes that the open connections have received, including those of incomplete messages.
  package var receivedBytes: Int { pool.established.reduce(0) { $0 + $1.socket.receivedBytes } }

  package var tlsIdentity: TLSIdentity? { pool.identity }

  /// Notes that the last response came from a relay that can't reach the cluster.
  package func noteStaleResponse() { pool.preferred.map(pool.noteLeaderless) }

  private func whileReceiving(on connection: Connection, _ call: @escaping Call<[UInt8]>)
    async throws -> [UInt8]
  {
    try await withThrowingTaskGroup(of: [UInt8].self) { group in
      defer { group.cancelAll() }
      group.addTask { try await call(connection) }
      group.addTask { [timeout] in
        var before: Int
        repeat {
          before = connection.socket.receivedBytes
          try await Task.sleep(for: timeout)
        } while connection.socket.receivedBytes - before >= FailoverLimits.busyBytes
        throw ClientError.noResponse(from: connection.endpoint)
      }
      return try await group.next() ?? []
    }
  }

  /// Runs one streaming call on one connection, until the server ends it.
  ///
  /// - Throws: as `call(_:request:)`; the errors of `receive`.
  package func stream(
    _ call: RawCall, requests: AsyncStream<[UInt8]>,
    receive: @escaping @Sendable ([UInt8]) async throws -> Void
  ) async throws {
    var options: CallOptions = options
    options.timeout = nil
    let request: StreamingClientRequest<[UInt8]> = .init(metadata: call.headers) { writer in
      for await message in requests { try await writer.write(message) }
    }
    try await send(policy: RequestPolicy(repetition: .never)) { [options] connection in
      try await self.keepingStatus(on: connection) {
        try await connection.client.bidirectionalStreaming(
          request: request, descriptor: call.method, serializer: RawBytes(),
          deserializer: RawBytes(), options: options
        ) { response in
          for try await message in response.messages {
            do { try await receive(message) } catch { throw CallerError(cause: error) }
          }
        }
      }
    }
  }

  /// Turns the errors that neither a failover nor a new login can cure into `RawStatus`.
  private func keepingStatus<Value>(
    on connection: Connection, _ body: () async throws -> Value
  ) async throws -> Value {
    do {
      return try await body()
    } catch let error as RPCError where error.code != .cancelled {
      connection.noteRefusal()
      let cause: FailureCause = error.failureCause
      var curable: [FailureCause] = [.connectionFailed, .timedOut, .noLeader, .learner, .fenced]
      if login.hasCredentials { curable += [.invalidToken, .unauthenticated] }
      guard !curable.contains(cause) else { throw error }
      throw CallerError(
        cause: RawStatus(
          code: error.code.rawValue, message: error.message, detail: error.detail, cause: cause))
    }
  }
}
