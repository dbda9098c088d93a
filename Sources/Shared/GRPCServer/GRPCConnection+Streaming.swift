import NIOCore

extension GRPCConnection {
  /// Number of streams up to which a response is flushed at once, while the connection's state is in the CPU's
  /// cache. With more, the responses of a turn of the event loop share one system call.
  private static let fewStreams: Int = 4

  func start(_ call: GRPCStream, _ body: @escaping GRPCMethod.Streaming) {
    guard let loop = context?.eventLoop, let client else { return }
    let bound = NIOLoopBound(self, eventLoop: loop)
    let id = call.id
    var head = GRPCCall(path: call.path, metadata: call.metadata, peer: peer, over: client)
    head.isStreamFromGo = call.isFromGo
    let requests = RequestQueue(limits: limits)
    call.requests = requests
    let writer = GRPCResponseWriter(on: executor) { framed in
      bound.value.writeAndFlushIfReady(framed, stream: id)
    } transmit: { messages in
      let framed = GRPCMessageReader.frame(messages)
      if loop.inEventLoop, bound.value.writeIfReady(framed, stream: id) { return }
      try await client.write { bound.value.write(framed, stream: id, $0) }
    }
    call.task = Task {
      let status = await body(head, requests.stream, writer)
      client.perform {
        guard let call = bound.value.streams[id] else { return }
        bound.value.finish(call, status)
      }
    }
  }

  private func writeAndFlushIfReady(_ bytes: [UInt8], stream: Int32) -> Bool {
    guard streams.count <= GRPCConnection.fewStreams else {
      return writeIfReady(bytes, stream: stream)
    }
    return flushing { writeIfReady(bytes, stream: stream) }
  }

  /// Sends the bytes and returns true, unless the caller would have to wait for the client.
  private func writeIfReady(_ bytes: [UInt8], stream: Int32) -> Bool {
    guard let call: GRPCStream = streams[stream], call.status == nil,
      call.outputBytes + bytes.count < limits.streamBufferBytes
    else { return false }
    send(bytes, on: call)
    return true
  }

  private func write(
    _ bytes: [UInt8], stream: Int32, _ continuation: CheckedContinuation<Void, any Error>
  ) {
    guard let call = streams[stream], call.status == nil else {
      return continuation.resume(throwing: GRPCStatus(.cancelled, "the call has ended"))
    }
    send(bytes, on: call)
    if call.outputBytes < limits.streamBufferBytes {
      continuation.resume()
    } else {
      call.writers.append(continuation)
    }
  }

  private func send(_ bytes: [UInt8], on call: GRPCStream) {
    call.append(bytes)
    respond(call)
  }
}
