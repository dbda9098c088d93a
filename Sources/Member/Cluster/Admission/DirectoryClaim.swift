package import Raft
package import RaftLog

/// A member's request to another one, the witness, to record which data directory it uses.
package struct DirectoryClaim: Hashable, Sendable {
  package var from: MemberID
  package var to: MemberID
  /// True if the claimant has not been admitted yet.
  package var isPending: Bool
  /// The claimant's registry, which includes its own directory.
  package var directories: [MemberID: DirectoryID]

  package init(
    from: MemberID, to: MemberID, isPending: Bool, directories: [MemberID: DirectoryID]
  ) {
    self.from = from
    self.to = to
    self.isPending = isPending
    self.directories = directories
  }
}

/// A member's position in the cluster, as far as admission depends on it.
package struct WitnessState: Hashable, Sendable {
  /// True if the member has never seen an election or received an entry.
  package var isBlank: Bool
  package var term: Term
  package var lastIndex: LogIndex
  package var membership: Membership

  package init(isBlank: Bool, term: Term, lastIndex: LogIndex, membership: Membership) {
    self.isBlank = isBlank
    self.term = term
    self.lastIndex = lastIndex
    self.membership = membership
  }
}

/// A witness's response to a `DirectoryClaim`.
package struct Testimony: Hashable, Sendable {
  package enum Verdict: UInt8, Sendable {
    /// The witness has durably recorded the claimant's directory.
    case recorded = 0
    /// The claimant is not in the witness's membership, which may be out of date.
    case unknownMember = 1
    /// The claimant's id has been used with another directory.
    case identityUsed = 2
    /// Witness and claimant were bootstrapped separately, so their logs must not be mixed.
    case otherHistory = 3
  }

  package var verdict: Verdict
  /// True if the witness itself has not been admitted yet.
  package var isPending: Bool
  package var state: WitnessState
  /// The witness's registry.
  package var directories: [MemberID: DirectoryID]

  package init(
    verdict: Verdict, isPending: Bool, state: WitnessState, directories: [MemberID: DirectoryID]
  ) {
    self.verdict = verdict
    self.isPending = isPending
    self.state = state
    self.directories = directories
  }
}

/// Result of sending a `DirectoryClaim`.
package enum ClaimResponse: Hashable, Sendable {
  case testimony(Testimony)
  case unreachable
}

/// The founders that must be running before a new cluster is bootstrapped.
package enum BootstrapRule: String, Sendable {
  /// A quorum of them, as in etcd.
  case quorum
  /// All of them. Then no set of lost disks short of all can be mistaken for a new cluster.
  case all
}
