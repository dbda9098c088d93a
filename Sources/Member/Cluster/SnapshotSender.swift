import Logging
import Raft
import Store
import Synchronization

/// Copies the state, and streams it to members that need entries which the log no longer holds.
final class SnapshotSender: Sendable {
  private let member: ClusterMember
  private let transport: any Transport
  private let queue: any WorkQueue
  /// The term in which the last copy for a member has failed. Raft asks again at each heartbeat, so only the first
  /// failure is logged.
  private let failures = Mutex<[MemberID: Term]>([:])

  init(member: ClusterMember, transport: any Transport) {
    self.member = member
    self.transport = transport
    queue = member.environment.makeQueue("configsync.snapshot")
  }

  func send(to peer: MemberID, term: Term) {
    queue.async { [self] in
      let path = member.store.outgoingPath(to: peer.rawValue)
      do {
        let state = try member.store.writeSnapshot(to: path)
        failures.withLock { $0[peer] = nil }
        let mark = SnapshotMark(
          index: LogIndex(state.appliedIndex), term: Term(state.appliedTerm))
        member.logger.info(
          "sending a snapshot",
          metadata: [
            "to": "\(peer)", "peerName": "\(member.displayNames(of: [peer]))",
            "index": "\(mark.index)",
          ])
        let snapshot = OutgoingSnapshot(to: peer, term: term, mark: mark, path: path)
        transport.sendSnapshot(snapshot) { [member] arrived in
          member.store.removeSnapshot(at: path)
          member.inbox.post(.raft(.snapshotSent(to: peer, mark: arrived ? mark : nil)))
        }
      } catch {
        if failures.withLock({ $0.updateValue(term, forKey: peer) }) != term {
          member.logger.error("can't write a snapshot", metadata: ["error": "\(error)"])
        }
        member.store.removeSnapshot(at: path)
        member.inbox.post(.raft(.snapshotSent(to: peer, mark: nil)))
      }
    }
  }
}
