/// A way to answer the common requests of a unary method on the event loop, without a task for each call.
package final class UnaryShortcut: Sendable {
  package enum Outcome: Sendable {
    case answered([UInt8])
    /// The call is to be attempted again, once a barrier that starts after its arrival has ended.
    case needsBarrier
    /// The method's own function must answer. It also reports every error.
    case declined
  }

  let attempt: @Sendable (GRPCCall, [UInt8]) -> Outcome
  let barrier: @Sendable () async -> Result<Void, GRPCStatus>
  /// Is called for each call that ended while it waited for the barrier.
  let abandon: @Sendable () -> Void

  /// - Parameters:
  ///   - attempt: must not block, and must not ask for a barrier if `GRPCCall.barrier` is set.
  ///   - barrier: runs once for all calls that a connection has read together.
  package init(
    attempt: @escaping @Sendable (GRPCCall, [UInt8]) -> Outcome,
    barrier: @escaping @Sendable () async -> Result<Void, GRPCStatus>,
    abandon: @escaping @Sendable () -> Void = {}
  ) {
    self.attempt = attempt
    self.barrier = barrier
    self.abandon = abandon
  }
}
