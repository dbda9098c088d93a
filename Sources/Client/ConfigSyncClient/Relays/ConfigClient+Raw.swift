import GRPCCore
import GRPCNIOTransportHTTP2
package import StoreModel

/// A call whose messages a relay passes on without decoding them.
package struct RawCall: Sendable {
  package enum Kind: Sendable {
    case read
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
    return try await send(policy: call.kind == .read ? .read : .write) { [options] connection in
      try await self.keepingStatus(on: connection) {
        try await connection.client.unary(
          request: ClientRequest(message: request, metadata: call.headers), descriptor: call.method,
          serializer: RawBytes(), deserializer: RawBytes(), options: options
        ) { try $0.message }
      }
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
