package import Raft
import Store
import Synchronization

extension ClusterMember {
  /// True while the data directory is new and other members have not admitted it yet.
  package var isPending: Bool { admission.isPending }

  /// True if the data directory is new and has never had the cluster's state. Its content then says
  /// nothing about the cluster, not even about its past.
  package var needsFirstSync: Bool {
    get { isBehindSinceCreation.load(ordering: .acquiring) }
    set { isBehindSinceCreation.store(newValue, ordering: .releasing) }
  }

  /// The reason why other members have refused this data directory; nil if they have not.
  package var refusal: StartError? { admission.refusal }

  package var witnessState: WitnessState {
    published.withLock { status in
      WitnessState(
        isBlank: status.leadership.term == blankTerm, term: status.leadership.term,
        lastIndex: status.lastIndex, membership: status.membership)
    }
  }

  package func greeted(by member: MemberID) {
    admission.noteConnection(from: member, membership: status.membership)
  }

  package func received(_ claim: DirectoryClaim, respond: @escaping @Sendable (Testimony) -> Void) {
    let started: [MemberID] = roll.withLock { roll in
      roll.members.filter { !$0.name.isEmpty }.map { MemberID($0.id) }
    }
    admission.witness(claim, state: witnessState, started: Set(started), respond: respond)
  }
}
