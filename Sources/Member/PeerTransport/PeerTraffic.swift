package import Cluster
import Raft
import Synchronization

/// Statistics of the connections with one other member, since the start of this process.
package struct PeerFigures: Sendable {
  package fileprivate(set) var isConnected = false
  package fileprivate(set) var sentBytes = 0
  package fileprivate(set) var receivedBytes = 0
  /// Frames that could not be sent.
  package fileprivate(set) var failures = 0
  /// Number of connections to the member that have ended.
  package fileprivate(set) var losses = 0
  package fileprivate(set) var roundTrips = Histogram(bounds: Histogram.networkBounds)
}

/// Statistics of the connections with all other members.
final class PeerTraffic: Sendable {
  private let figures = Mutex<[MemberID: PeerFigures]>([:])

  var all: [MemberID: PeerFigures] { figures.withLock { $0 } }

  private func change(_ peer: MemberID, _ body: (inout PeerFigures) -> Void) {
    figures.withLock { body(&$0[peer, default: PeerFigures()]) }
  }

  /// Removes the statistics of members that no longer belong to the cluster.
  func keep(only members: Set<MemberID>) {
    figures.withLock { $0 = $0.filter { members.contains($0.key) } }
  }

  func sent(_ bytes: Int, to peer: MemberID) { change(peer) { $0.sentBytes += bytes } }
  func received(_ bytes: Int, from peer: MemberID) { change(peer) { $0.receivedBytes += bytes } }
  func failed(to peer: MemberID) { change(peer) { $0.failures += 1 } }
  func tookRoundTrip(_ time: Duration, to peer: MemberID) {
    change(peer) { $0.roundTrips.observe(time) }
  }
  func connected(to peer: MemberID) { change(peer) { $0.isConnected = true } }
  func lost(_ peer: MemberID) {
    change(peer) { figures in
      figures.isConnected = false
      figures.losses += 1
    }
  }
}
