import Store
import Synchronization

/// Numbers of requests and ids, drawn from a seed that differs between the starts of a member.
final class MemberNumbers: Sendable {
  private let member: UInt64
  private let random: Mutex<SeededNames>
  private let lastRequest: Atomic<UInt64>

  init(member: UInt64, _ names: SeededNames) {
    self.member = member
    var names = names
    lastRequest = Atomic(names.next() >> 1)
    random = Mutex(names)
  }

  func nextRandom() -> UInt64 { random.withLock { $0.next() } }

  func nextRequest() -> RequestID {
    RequestID(member: member, number: lastRequest.add(1, ordering: .relaxed).newValue)
  }
}
