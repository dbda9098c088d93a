import Synchronization

/// The numbers of calls of one method: started, and ended with each status code.
package struct GRPCCounts: Sendable {
  package var started = 0
  /// Ended calls, indexed by the number of the status code.
  package var handled = [Int](repeating: 0, count: GRPCStatus.Code.allCases.count)
}

/// Bytes that a server has received and sent over HTTP/2 since it started.
package final class GRPCTraffic: Sendable {
  private let received = Atomic(0)
  private let sent = Atomic(0)

  package var receivedBytes: Int { received.load(ordering: .relaxed) }
  package var sentBytes: Int { sent.load(ordering: .relaxed) }

  func receive(_ bytes: Int) { received.add(bytes, ordering: .relaxed) }
  func send(_ bytes: Int) { sent.add(bytes, ordering: .relaxed) }
}

/// A method that counts its calls.
final class CountedMethod: Sendable {
  let isStreaming: Bool
  private let body: GRPCMethod
  private let state = Mutex(GRPCCounts())

  init(_ body: GRPCMethod) {
    self.body = body
    if case .streaming = body { isStreaming = true } else { isStreaming = false }
  }

  var counts: GRPCCounts { state.withLock { $0 } }

  /// The wrapped method, which counts each call.
  var method: GRPCMethod {
    switch body {
    case .unary(let body, let place, let shortcut):
      .unary(
        { [self] call, request in
          if call.barrier == nil { state.withLock { $0.started += 1 } }
          let result = await body(call, request)
          if case .failure(let status) = result { ended(status) } else { ended(.ok) }
          return result
        }, runs: place, shortcut: shortcut.map(counted))
    case .streaming(let body):
      .streaming { [self] call, requests, writer in
        state.withLock { $0.started += 1 }
        let status = await body(call, requests, writer)
        ended(status)
        return status
      }
    }
  }

  /// Returns a shortcut that counts a call as started before its barrier, and only then.
  private func counted(_ shortcut: UnaryShortcut) -> UnaryShortcut {
    UnaryShortcut(
      attempt: { [self] call, request in
        let outcome: UnaryShortcut.Outcome = shortcut.attempt(call, request)
        if case .declined = outcome { return outcome }
        state.withLock { counts in
          if call.barrier == nil { counts.started += 1 }
          if case .answered = outcome { counts.handled[GRPCStatus.Code.ok.rawValue] += 1 }
        }
        return outcome
      }, barrier: shortcut.barrier,
      abandon: { [self] in
        shortcut.abandon()
        state.withLock { $0.handled[GRPCStatus.Code.cancelled.rawValue] += 1 }
      })
  }

  /// Counts the end of a call. If the client has left or the deadline has passed, the call counts
  /// as cancelled, whatever the method returned.
  private func ended(_ status: GRPCStatus) {
    let code = Task.isCancelled ? GRPCStatus.Code.cancelled : status.code
    state.withLock { $0.handled[code.rawValue] += 1 }
  }
}
