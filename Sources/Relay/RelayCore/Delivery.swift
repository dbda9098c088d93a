/// The rule that keeps an HTTP client from going back. An ETag has no order, and even a relay that
/// is online may be a moment behind another.
package enum Delivery: Hashable, Sendable {
  case send
  /// Confirm the replica with the cluster, and decide again.
  case confirm
  case withhold

  /// The version that a client has.
  package enum Held: Hashable, Sendable {
    case nothing
    case unknownAge
    case revision(Int64)
    /// A candidate that this relay gave it, and that it must give up.
    case candidate
  }

  package enum Contact: Hashable, Sendable {
    /// The replica has all that the cluster had when the request arrived.
    case confirmed
    case online
    case offline
    /// The replica is from a restored store whose source has not caught up.
    case lagging
  }

  /// Decides about a version at a revision that differs from the client's.
  package init(of revision: Int64, over held: Held, contact: Contact) {
    self =
      switch (held, contact) {
      // After a restore, a confirmed revision may be lower than the client's.
      case (.nothing, _), (_, .confirmed), (.candidate, .offline), (.candidate, .lagging): .send
      case (_, .lagging): .withhold
      case (_, .online): .confirm
      case (.revision(let theirs), .offline): theirs <= revision ? .send : .withhold
      case (.unknownAge, .offline): .withhold
      }
  }
}
