// Format of a membership entry's payload, little-endian: four lists (voters, outgoing, learners,
// next learners), each a count (u16) and its ids (u64), then bytes that only the state machine
// reads. An entry holds the whole configuration, not the change, so that it can be read without the
// entries before it (thesis §4.1).

extension Membership {
  /// Returns the payload of this configuration's entry, with `context` for the state machine.
  package func encoded(context: [UInt8]) -> [UInt8] {
    var bytes: [UInt8] = []
    for list in [voters, outgoing, learners, learnersNext] {
      let count = UInt16(list.count)
      bytes += [UInt8(truncatingIfNeeded: count), UInt8(truncatingIfNeeded: count >> 8)]
      for id in list {
        for shift in stride(from: UInt64(0), to: 64, by: 8) {
          bytes.append(UInt8(truncatingIfNeeded: id.rawValue >> shift))
        }
      }
    }
    return bytes + context
  }

  /// Returns the configuration and the state machine's bytes in `payload`; nil if it is malformed.
  package static func decode(_ payload: [UInt8]) -> (membership: Membership, context: [UInt8])? {
    var rest = payload[...]
    var lists: [[MemberID]] = []
    for _ in 0..<4 {
      guard let low = rest.popFirst(), let high = rest.popFirst() else { return nil }
      let count = Int(low) | Int(high) << 8
      guard count <= memberLimit, rest.count >= 8 * count else { return nil }
      lists.append(
        (0..<count).map { _ in
          let id = rest.prefix(8).reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
          rest.removeFirst(8)
          return MemberID(id)
        })
    }
    guard !lists[0].isEmpty else { return nil }
    let membership = Membership(
      voters: lists[0], outgoing: lists[1], learners: lists[2], learnersNext: lists[3])
    return (membership, Array(rest))
  }
}

/// Configuration with the index of its log entry. Index 0 stands for the initial configuration,
/// which is in no entry.
package struct PlacedMembership: Hashable, Sendable {
  package var index: LogIndex
  package var membership: Membership
  package init(index: LogIndex, membership: Membership) {
    self.index = index
    self.membership = membership
  }
}

/// Newest committed configuration, and the later ones in the log.
///
/// The last configuration is in force, committed or not (thesis §4.1). If its entry is truncated,
/// the one before it is in force again.
struct MembershipHistory: Sendable {
  /// Configurations, ascending by index and never empty. All but the first are uncommitted.
  private(set) var known: [PlacedMembership]

  init(committed: PlacedMembership) { known = [committed] }

  var current: PlacedMembership { known[known.count - 1] }
  /// Newest committed configuration, which can't be truncated.
  var committed: PlacedMembership { known[0] }

  mutating func append(_ entry: Entry) {
    guard entry.kind == .membership, entry.index > current.index else { return }
    guard let found = Membership.decode(entry.payload) else {
      preconditionFailure("a membership entry that can't be read at \(entry.index)")
    }
    known.append(PlacedMembership(index: entry.index, membership: found.membership))
  }

  /// Removes the configurations at or after `index`; returns true if there were any.
  mutating func truncate(from index: LogIndex) -> Bool {
    let before = known.count
    while known.count > 1, current.index >= index { known.removeLast() }
    return known.count < before
  }

  mutating func commit(through index: LogIndex) {
    while known.count > 1, known[1].index <= index { known.removeFirst() }
  }
}
