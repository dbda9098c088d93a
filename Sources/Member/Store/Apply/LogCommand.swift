/// A log entry for the store to apply.
package struct LogCommand: Sendable {
  package var index: UInt64
  package var term: UInt64
  /// The encoded command; nil if the entry has none.
  package var payload: [UInt8]?
  /// The members and voters from this entry on; nil if the entry does not change them.
  package var membership: LogMembership?

  package init(
    index: UInt64, term: UInt64, payload: [UInt8]?, membership: LogMembership? = nil
  ) {
    self.index = index
    self.term = term
    self.payload = payload
    self.membership = membership
  }
}

/// The effects of an applied command.
package struct AppliedCommand: Sendable {
  package var outcome: Outcome
  package var events: [KeyEvent]
  /// True if the command changed the members or their addresses.
  package var changesMembers = false
  package var lease: LeaseEffect?
  package var changesAlarms = false
  /// True if the states of members differ and the reports so far do not tell which state is right.
  package var isDisagreement = false
  package var admitted: AdmittedToken?
}
