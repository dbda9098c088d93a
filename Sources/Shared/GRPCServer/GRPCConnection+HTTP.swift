import CNGHTTP2
import NIOCore
import NIOHTTP1

/// Plain HTTP requests on an HTTP/2 connection.
///
/// A reverse proxy offers both HTTP versions and needs HTTP/2 for gRPC. So the server prefers HTTP/2, and
/// the gateway, health checks and metrics must work over it.
extension GRPCConnection {
  /// Response headers that HTTP/2 forbids (RFC 9113, section 8.2.2).
  private static let connectionHeaders: Set<String> = [
    "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade",
  ]

  func beginPlainRequest(_ call: GRPCStream) {
    // A second header block holds trailers, which no handler reads.
    guard call.plain == nil else { return }
    let head: HTTPRequestHead? = headerBlock.requestHead()
    call.plain = PlainRequest(head: head)
    if http == nil {
      reject(call, with: .unsupportedMediaType)
    } else if call.headerBytes > limits.headerBytes {
      reject(call, with: .requestHeaderFieldsTooLarge)
    } else if head == nil {
      reject(call, with: .badRequest)
    } else {
      setPatience(of: call)
    }
  }

  func receivePlainBody(_ data: UnsafeBufferPointer<UInt8>, of call: GRPCStream) {
    if call.requestBytes > limits.messageBytes {
      reject(call, with: .payloadTooLarge)
    } else if share.refusal(ofBytes: call.requestBytes) != nil {
      reject(call, with: .tooManyRequests)
    } else {
      call.plain?.body.append(contentsOf: data)
    }
  }

  func startPlainRequest(_ call: GRPCStream) {
    guard let loop = context?.eventLoop, let client, let http, let head = call.plain?.head,
      call.task == nil
    else { return }
    let request = HTTPRequest(head, body: call.plain?.body ?? [], from: peer, over: client)
    call.plain?.body = []
    let bound = NIOLoopBound(self, eventLoop: loop)
    let id: Int32 = call.id
    let writer = HTTPResponseWriter { parts in
      try await client.write { bound.value.write(parts, stream: id, continuation: $0) }
    }
    call.task = Task {
      await http(request, writer)
      client.perform {
        // This has no effect if the handler has completed its response.
        guard let call = bound.value.streams[id] else { return }
        bound.value.finish(call, GRPCStatus(.internalError, "the response is incomplete"))
      }
    }
  }

  /// Ends the stream. An incomplete response is reset, so that no client takes it for complete.
  func endPlainResponse(_ call: GRPCStream, status: GRPCStatus) {
    call.plain?.body = []
    if status.code == .ok { return wake(call) }
    if call.hasSentHeaders {
      session?.reset(stream: call.id, error: NGHTTP2_INTERNAL_ERROR)
    } else {
      let code: HTTPResponseStatus =
        status.code == .deadlineExceeded ? .requestTimeout : .internalServerError
      sendHead(of: call, status: code, headers: [:], hasBody: false)
    }
    scheduleFlush()
  }

  private func reject(_ call: GRPCStream, with status: HTTPResponseStatus) {
    sendHead(of: call, status: status, headers: [:], hasBody: false)
    finish(call, .ok)
  }

  private func sendHead(
    of call: GRPCStream, status: HTTPResponseStatus, headers: HTTPHeaders, hasBody: Bool
  ) {
    let fields: [(String, String)] = headers.map { ($0.name.lowercased(), $0.value) }
      .filter { !GRPCConnection.connectionHeaders.contains($0.0) }
    call.hasSentHeaders = true
    session?.respond(
      stream: call.id, headers: HTTP2Fields([(":status", "\(status.code)")] + fields),
      withData: hasBody)
  }

  private func write(
    _ parts: [HTTPResponseWriter.Part], stream: Int32,
    continuation: CheckedContinuation<Void, any Error>
  ) {
    guard let call = streams[stream], call.status == nil else {
      return continuation.resume(throwing: GRPCStatus(.cancelled, "the client disconnected"))
    }
    for part in parts {
      switch part {
      case .head(let status, let headers):
        sendHead(of: call, status: status, headers: headers, hasBody: true)
      // A response to HEAD has a length but no body (RFC 9110, section 9.3.2).
      case .body where call.plain?.head?.method == .HEAD: break
      case .body(let bytes): call.append(bytes)
      case .end:
        // The handler may go on after its response, and must not be cancelled.
        call.task = nil
        finish(call, .ok)
        return continuation.resume()
      }
    }
    wake(call)
    if call.outputBytes < limits.streamBufferBytes {
      continuation.resume()
    } else {
      call.writers.append(continuation)
    }
  }
}
