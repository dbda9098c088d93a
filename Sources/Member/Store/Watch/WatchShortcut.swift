/// A way to send a single change while the stream's task stays suspended. With thousands of streams, resuming
/// each task costs about as much as the rest of a delivery outside the kernel.
package struct WatchShortcut: Sendable {
  package typealias Work = @Sendable () -> Void

  let schedule: @Sendable (@escaping Work) -> Bool
  let send: @Sendable (WatchID, EventHistory, WatchOrigin) -> Bool

  /// - Parameters:
  ///   - schedule: runs work later, on the thread that sends. Returns false if the work will never run.
  ///   - send: sends events without waiting. Returns false if it sent nothing; the task then gets them.
  package init(
    schedule: @escaping @Sendable (@escaping Work) -> Bool,
    send: @escaping @Sendable (WatchID, EventHistory, WatchOrigin) -> Bool
  ) {
    self.schedule = schedule
    self.send = send
  }
}
