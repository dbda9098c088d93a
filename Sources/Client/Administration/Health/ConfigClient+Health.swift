package import ConfigSyncClient
package import Records
import StoreModel

extension ConfigClient {
  /// The requests that a health check sends to each endpoint.
  package enum HealthDepth: Sendable {
    case status
    /// The status, a linearizable read and a hash of the data. Hashes require the role `root`.
    case data
  }

  /// Probes every endpoint of this client.
  ///
  /// - Parameter named: the number of leading endpoints that must be reachable from here; nil for all. Behind a load balancer
  ///   or a port-forward the others aren't, so a member is asked about them.
  /// - Throws: `ClientError` if no endpoint responds, or if the cluster refuses this user.
  package func health(depth: HealthDepth, named: Int? = nil) async throws -> ClusterHealth {
    var listed: [ListedMember] = []
    var listingError: ClientError?
    do {
      // This comes first because it logs in at a voter. A learner issues no tokens.
      listed = try await members().map(ListedMember.init)
    } catch let error as ClientError {
      listingError = error
    }
    var probes: [EndpointProbe] = await statuses().map(EndpointProbe.init)
    let health: ClusterHealth = ClusterHealth(members: listed, probes: probes)
    if let listingError, health.hasLeader || health.members.isEmpty { throw listingError }
    // Without a leader, every read would only wait for its timeout.
    if depth == .data, health.hasLeader {
      try await checkData(of: &probes, at: health.commonRevision)
    }
    if let named { await askMember(about: &probes, of: listed, afterFirst: named, depth: depth) }
    return ClusterHealth(members: listed, probes: probes)
  }

  private func checkData(of probes: inout [EndpointProbe], at revision: Int64) async throws {
    for (index, read) in await readTimes().enumerated() {
      guard case .failure(let error) = read.result else { continue }
      // The cluster tells an anonymous client nothing, so its health is unknown.
      if error.cause == .unauthenticated { throw error }
      probes[index].readFailure = error.description
    }
    for (index, hash) in await hashes(at: revision).enumerated() {
      probes[index].hash = EndpointProbe.DataHash(hash.result)
    }
  }

  /// Replaces the failed probes of members by the status that another member gets from them.
  private func askMember(
    about probes: inout [EndpointProbe], of members: [ListedMember], afterFirst named: Int,
    depth: HealthDepth
  ) async {
    let failed: [Int] = probes.indices.dropFirst(named).filter {
      [.name, .route].contains(probes[$0].obstacle)
    }
    // Without an answer, the failed probes stand.
    guard !failed.isEmpty, let peers = try? await peers() else { return }
    for index in failed {
      let endpoint: String = probes[index].endpoint
      let owners: [UInt64] = members.filter { $0.clientURLs.contains(endpoint) }.map(\.id)
      guard owners.count == 1, let peer = peers.first(where: { $0.status.member == owners[0] }),
        // A client port that neither can use is a problem, unless neither knows its address.
        peer.isComplete || peer.isUnresolved && probes[index].obstacle == .name
      else { continue }
      probes[index] = EndpointProbe(endpoint: endpoint, response: .report(.init(peer.status)))
      if depth == .data { probes[index].gaps.insert(.data) }
      if !peer.isComplete { probes[index].gaps.insert(.alarms) }
    }
  }
}

extension ListedMember {
  package init(_ member: ClientMember) {
    self.init(
      id: member.id, name: member.name, clientURLs: member.clientURLs, isLearner: member.isLearner)
  }
}

extension EndpointProbe {
  package init(_ endpoint: EndpointStatus) {
    switch endpoint.status {
    case .failure(let error):
      self.init(endpoint: endpoint.endpoint, response: .failure(error.description))
      isDenied = error.cause == .permissionDenied
      let isSilent: Bool = [.connectionFailed, .noResponse, .timedOut].contains(error.cause)
      obstacle = error.isUnresolved ? .name : isSilent ? .route : .endpoint
    case .success(let status):
      self.init(endpoint: endpoint.endpoint, response: .report(MemberReport(status)))
    }
  }
}

extension MemberReport {
  fileprivate init(_ status: ClientStatus) {
    self.init(member: status.member, leader: status.leader, term: status.term)
    revision = status.revision
    appliedIndex = status.appliedIndex
    databaseBytes = status.databaseBytes
    errors = status.errors
  }
}

extension EndpointProbe.DataHash {
  package init(_ result: Result<ClientHash, ClientError>) {
    switch result {
    case .success(let found): self = .value(found.hash, compactRevision: found.compactRevision)
    case .failure(let error) where error.cause == .permissionDenied: self = .forbidden
    case .failure(let error): self = .failure(error.description)
    }
  }
}
