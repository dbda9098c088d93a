import Cluster
import EtcdAPI
import Gateway
import MetricsText
import PeerTransport
import Raft

/// Metrics of the connections to other members, under etcd's names.
enum PeerMetrics {
  static func text(_ figures: [MemberID: PeerFigures], own: MemberID) -> String {
    let peers = figures.sorted { $0.key < $1.key }
    guard !peers.isEmpty else { return "" }
    func family(
      _ name: String, _ kind: MetricFamily.Kind, _ help: String, _ label: String,
      _ value: (PeerFigures) -> Int
    ) -> MetricFamily {
      // Like etcd, metrics of connections name both members, and metrics of messages only the other
      // one.
      let ends = label == "Remote" ? [("Local", own.description)] : []
      return MetricFamily(
        "etcd_network_" + name, kind, help,
        peers.map { peer, figures in
          .init(labels: ends + [(label, peer.description)], value: "\(value(figures))")
        })
    }
    let families = [
      family(
        "active_peers", .gauge, "The current number of active peer connections.", "Remote"
      ) { $0.isConnected ? 1 : 0 },
      family(
        "disconnected_peers_total", .counter, "The total number of disconnected peers.", "Remote"
      ) { $0.losses },
      family(
        "peer_sent_bytes_total", .counter, "The total number of bytes sent to peers.", "To"
      ) { $0.sentBytes },
      family(
        "peer_received_bytes_total", .counter, "The total number of bytes received from peers.",
        "From"
      ) { $0.receivedBytes },
      family(
        "peer_sent_failures_total", .counter, "The total number of send failures from peers.", "To"
      ) { $0.failures },
      MetricFamily.histogram(
        "etcd_network_peer_round_trip_time_seconds",
        "Round-Trip-Time histogram between peers.",
        peers.map { peer, figures in
          ([("To", peer.description)], MemberProbe.Distribution(figures.roundTrips))
        }),
    ]
    return families.map(\.text).joined()
  }
}
