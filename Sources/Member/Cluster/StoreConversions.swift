import Raft
import Store

extension LogCommand {
  /// Converts a log entry to the store's form.
  init(_ entry: Entry) {
    var payload: [UInt8]?
    var membership: LogMembership?
    switch entry.kind {
    case .noOperation: break
    case .command: payload = entry.payload
    case .membership:
      guard let found = Membership.decode(entry.payload) else {
        preconditionFailure("a membership entry that can't be read at \(entry.index)")
      }
      membership = LogMembership(found.membership)
      payload = found.context.isEmpty ? nil : found.context
    }
    self.init(
      index: entry.index.rawValue, term: entry.term.rawValue, payload: payload,
      membership: membership)
  }
}

extension LogMembership {
  init(_ membership: Membership) {
    self.init(
      voters: membership.encoded(context: []), members: membership.all.map(\.rawValue),
      voting: membership.all.filter(membership.isVoter).map(\.rawValue))
  }
}

extension PlacedMembership {
  /// - Throws: `StartError` if the store's bytes can't be decoded.
  init(_ stored: StoredMembership) throws {
    guard let found = Membership.decode(stored.voters) else {
      throw StartError("the store's membership can't be read: replace this member")
    }
    self.init(index: LogIndex(stored.index), membership: found.membership)
  }
}
