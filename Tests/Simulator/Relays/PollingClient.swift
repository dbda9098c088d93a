import RelayCore
import Store

/// An HTTP client behind a load balancer: each request may reach another relay.
final class PollingClient {
  private static let range: KeyRange = ModelCluster.ranges[0]

  private let cluster: ModelCluster
  /// False for a client of release 1a9946b, which sends only an ETag.
  private let sendsRevision: Bool
  private var version: (items: [ReplicaItem], revision: Revision)?
  private var isWaiting: Bool = false
  private(set) var violation: RelayViolation?
  private(set) var refusals: Int = 0

  init(of cluster: ModelCluster, sendsRevision: Bool) {
    self.cluster = cluster
    self.sendsRevision = sendsRevision
  }

  var isCurrent: Bool {
    version?.items == cluster.current.items(in: Self.range, at: cluster.current.revision)
  }

  func poll(_ relay: SimulatedRelay) {
    if !isWaiting { look(at: relay, contact: relay.isOnline ? .online : .offline) }
  }

  private func look(at relay: SimulatedRelay, contact: Delivery.Contact) {
    isWaiting = false
    guard let state: ReplicaState = relay.replica?.newest,
      case let items = state.items(in: Self.range), items != version?.items
    else { return }
    let held: Delivery.Held =
      version.map { sendsRevision ? .revision($0.revision.rawValue) : .unknownAge } ?? .nothing
    switch Delivery(of: state.revision.rawValue, over: held, contact: contact) {
    case .withhold: refusals += 1
    case .confirm:
      isWaiting = true
      relay.readLinearizably { [self] in look(at: relay, contact: $0 == nil ? .offline : .confirmed)
      }
    case .send:
      if let last: Revision = version?.revision, state.revision < last, cluster.timelines.count == 1
      {
        violation = RelayViolation(
          6, "an HTTP client at revision \(last) goes back to \(state.revision)")
      }
      version = (items, state.revision)
    }
  }
}
