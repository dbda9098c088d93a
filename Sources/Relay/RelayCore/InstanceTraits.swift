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
  /// Nil except in a sign-off, and for a library of 0.13.0.
  package var outcome: ConsumerRecord.Outcome?
  /// See `ConsumerRecord.isPlannedExit`.
  package var isPlannedExit: Bool = false

  package init() {}
}
