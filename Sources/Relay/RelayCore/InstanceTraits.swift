package import RecordModel

/// The facts about a polling instance that each of its requests carries.
package struct InstanceTraits: Sendable {
  /// The declared name of its program.
  package var program: String?
  package var isJob: Bool = false
  /// See `ConsumerRecord.isInTerminal`.
  package var isInTerminal: Bool = false
  /// See `ConsumerRecord.certificateExpiry`.
  package var certificateExpiry: String?
  /// The name `HOST:PID` of the process that has started it, or its own if it has no parent; nil if it doesn't say.
  package var parent: String?
  /// Nil except in a sign-off.
  package var outcome: ConsumerRecord.Outcome?
  /// True in the sign-off of a worker that has timed out, has exceeded a memory limit, or had an unfinished task.
  package var isUnhealthy: Bool = false
  /// Nil for a client that sends no ID.
  package var process: ProcessIdentity?
  /// The ID of a worker's server, if it knows that.
  package var server: Int64?

  package init() {}

  /// Returns true if this process names another as its parent, and no ID contradicts that.
  func mayBeChild(of other: InstanceTraits) -> Bool {
    guard parent != nil, parent == other.parent else { return false }
    guard let process else { return true }
    return process.isWorker && (server == nil || server == other.process?.id)
  }
}
