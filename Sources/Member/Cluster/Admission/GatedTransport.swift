import Raft

/// A transport that sends Raft's messages only to the members that an admission allows.
struct GatedTransport<Base: Transport>: Transport {
  let base: Base
  let admission: AdmissionKeeper

  func send(_ messages: [Message]) {
    let gate: PeerGate = admission.gate
    let areAllowed: Bool = messages.allSatisfy { gate.allows($0.to) }
    base.send(areAllowed ? messages : messages.filter { gate.allows($0.to) })
  }

  func send(_ message: LeaseMessage) {
    if admission.gate.allows(message.to) { base.send(message) }
  }

  func sendSnapshot(
    _ snapshot: OutgoingSnapshot, completion: @escaping @Sendable (Bool) -> Void
  ) {
    guard admission.gate.allows(snapshot.to) else { return completion(false) }
    base.sendSnapshot(snapshot, completion: completion)
  }

  func send(_ claim: DirectoryClaim, completion: @escaping @Sendable (ClaimResponse) -> Void) {
    base.send(claim, completion: completion)
  }

  func afterSending(_ work: @escaping @Sendable () -> Void) { base.afterSending(work) }

  func membersChanged(_ members: [Peer], removed: Set<MemberID>) {
    base.membersChanged(members, removed: removed)
  }
}
