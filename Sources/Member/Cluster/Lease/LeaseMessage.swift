package import Raft

/// A question to the leader about a lease, or its answer. Only the leader measures leases, so the
/// other members ask it for their clients.
///
/// A message may be lost; the member that asked then asks again.
package struct LeaseMessage: Hashable, Sendable {
  package enum Body: Hashable, Sendable {
    case question(LeaseQuestion)
    case answer(LeaseAnswer)
  }
  package var from: MemberID
  package var to: MemberID
  /// Identifies the question among those of the member that asked.
  package var number: UInt64
  package var body: Body

  package init(from: MemberID, to: MemberID, number: UInt64, body: Body) {
    self.from = from
    self.to = to
    self.number = number
    self.body = body
  }
}

package enum LeaseQuestion: Hashable, Sendable {
  case renew(id: Int64)
  case timeLeft(id: Int64)
}

package enum LeaseAnswer: Hashable, Sendable {
  /// The lease exists; the values are the seconds left and the seconds granted.
  case alive(left: Int64, ttl: Int64)
  case unknown
  /// The asked member does not lead, or the lease is about to end. The question must be asked
  /// again.
  case undecided
}
