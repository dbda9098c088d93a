/// The effect of a consumer's function, which decides how the consumer takes a candidate back.
package enum ConsumerKind: Sendable {
  /// The function replaces a value in memory, and a rejection leaves that value alone. It does not get the values
  /// that are in use a second time.
  case value
  /// The function writes files, which outlive the process. It gets the live keys after every candidate, even at exit.
  case files
  /// The function starts a program. It gets the live keys after every candidate.
  ///
  /// - Parameter withdrawn: is called if the candidate is withdrawn, so that the function stops waiting for it.
  /// - Parameter returned: is called after the attempt to return to the live keys.
  case program(withdrawn: @Sendable () -> Void, returned: @Sendable () -> Void)
}
