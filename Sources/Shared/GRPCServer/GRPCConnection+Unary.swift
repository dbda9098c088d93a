import NIOCore

/// A unary call whose request is complete.
struct UnaryCall: Sendable {
  let stream: Int32
  var head: GRPCCall
  let request: [UInt8]
  let body: GRPCMethod.Unary
  /// True if the call may run on the event loop.
  let isLight: Bool
}

/// The calls of one read that wait for the barrier of a shortcut. The limit of streams bounds them.
struct HeldCalls: Sendable {
  let shortcut: UnaryShortcut
  var calls: [UnaryCall] = []
}

extension GRPCConnection {
  /// Answers a call by the shortcut if possible, and otherwise starts its task.
  func run(_ call: UnaryCall, on stream: GRPCStream, shortcut: UnaryShortcut?) {
    guard call.isLight, let shortcut else { return start(call, on: stream) }
    switch shortcut.attempt(call.head, call.request) {
    case .answered(let message): answer(call.stream, .success(message), call.head.answer)
    case .declined: start(call, on: stream)
    case .needsBarrier:
      if held?.shortcut !== shortcut {
        startBarrier()
        held = HeldCalls(shortcut: shortcut)
      }
      held?.calls.append(call)
    }
  }

  /// Starts one barrier for the calls that are held. Calls that arrive later need another one.
  func startBarrier() {
    guard let waiting: HeldCalls = held.take() else { return }
    guard let loop = context?.eventLoop, let client else { return waiting.abandon() }
    let bound: NIOLoopBound<GRPCConnection> = NIOLoopBound(self, eventLoop: loop)
    Task.immediate(executorPreference: executor) { @Sendable in
      let result: Result<Void, GRPCStatus> = await waiting.shortcut.barrier()
      if loop.inEventLoop {
        bound.value.resume(waiting, after: result)
      } else if !client.perform({ bound.value.resume(waiting, after: result) }) {
        waiting.abandon()
      }
    }
  }

  private func resume(_ waiting: HeldCalls, after barrier: Result<Void, GRPCStatus>) {
    flushing {
      for var call in waiting.calls {
        guard let stream: GRPCStream = streams[call.stream], stream.status == nil else {
          waiting.shortcut.abandon()
          continue
        }
        call.head.barrier = barrier
        run(call, on: stream, shortcut: waiting.shortcut)
      }
    }
  }

  private func start(_ call: UnaryCall, on stream: GRPCStream) {
    guard let loop = context?.eventLoop, let client else { return }
    let bound = NIOLoopBound(self, eventLoop: loop)
    let work = { @Sendable in
      let result = await call.body(call.head, call.request)
      if loop.inEventLoop {
        bound.value.answer(call.stream, result, call.head.answer)
      } else if !client.perform({ bound.value.answer(call.stream, result, call.head.answer) }) {
        call.head.answer.lose()
      }
    }
    // The stream owns this task and cancels it when the client leaves or the deadline passes. A light
    // call begins at once, and is often answered before this function returns.
    stream.task =
      (call.isLight ? executor : nil).map {
        Task.immediate(executorPreference: $0, operation: work)
      }
      ?? Task(operation: work)
  }

  private func answer(
    _ stream: Int32, _ result: Result<[UInt8], GRPCStatus>, _ answer: UndeliveredAnswer
  ) {
    guard let call = streams[stream], call.status == nil else { return answer.lose() }
    call.task = nil
    switch result {
    case .success(let message):
      call.append(message: message)
      respond(call)
      finish(call, .ok)
    case .failure(let status): finish(call, status)
    }
  }
}

extension HeldCalls {
  fileprivate func abandon() { for _ in calls { shortcut.abandon() } }
}
