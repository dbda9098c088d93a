import Raft

/// Proposals that wait for a reachable leader, oldest first.
struct HeldProposals: Sendable {
  private let limit: Int
  private(set) var proposals: [Proposal] = []

  init(limit: Int) { self.limit = limit }

  var isEmpty: Bool { proposals.isEmpty }

  /// Adds a proposal; returns false if too many wait.
  mutating func add(_ proposal: Proposal) -> Bool {
    guard proposals.count < limit else { return false }
    proposals.append(proposal)
    return true
  }

  /// Removes proposals whose clients have given up. They must not take effect late, nor be kept for
  /// ever if no leader is found.
  mutating func removeAbandoned(_ isWaiting: (UInt64) -> Bool) {
    proposals.removeAll { !isWaiting($0.id) }
  }

  mutating func take() -> [Proposal] {
    defer { proposals = [] }
    return proposals
  }
}
