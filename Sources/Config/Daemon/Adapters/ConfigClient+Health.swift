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
  /// - Throws: `ClientError` if no endpoint responds, or if the cluster refuses this user.
  package func health(depth: HealthDepth) async throws -> ClusterHealth {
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
    guard depth == .data, health.hasLeader else { return health }
    for (index, read) in await readTimes().enumerated() {
      guard case .failure(let error) = read.result else { continue }
      // The cluster tells an anonymous client nothing, so its health is unknown.
      if error.cause == .unauthenticated { throw error }
      probes[index].readFailure = error.description
    }
    for (index, hash) in await hashes(at: health.commonRevision).enumerated() {
      probes[index].hash = EndpointProbe.DataHash(hash.result)
    }
    return ClusterHealth(members: listed, probes: probes)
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
    case .success(let status):
      var report: MemberReport = MemberReport(
        member: status.member, leader: status.leader, term: status.term)
      report.revision = status.revision
      report.appliedIndex = status.appliedIndex
      report.databaseBytes = status.databaseBytes
      report.errors = status.errors
      self.init(endpoint: endpoint.endpoint, response: .report(report))
    }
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
