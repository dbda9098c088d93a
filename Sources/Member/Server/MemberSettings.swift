import Cluster
import Foundation
import Identity
import PeerTransport
import Raft
import RaftLog

extension ServerOptions {
  /// Returns the configuration of this member. A data directory that was used before decides which
  /// member it is; else the settings name the cluster that it founds or joins.
  ///
  /// - Parameter identity: this member's certificate, to ask others over TLS.
  /// - Throws: `OptionsError`, or `LogError` if the directory can't be read.
  func clusterConfiguration(as identity: TLSIdentity? = nil) async throws -> ClusterConfiguration {
    if let known = try DirectoryIdentity.read(in: dataDirectory) {
      return try restarting(as: known)
    }
    switch initialClusterState {
    case .new:
      let founded = try foundedConfiguration()
      try await checkIsNew(founded, identity)
      return founded
    case .existing: return try await joiningConfiguration(identity)
    }
  }

  /// Returns the configuration of a member that has started before.
  ///
  /// The store then says who belongs to the cluster. Settings about that no longer count, as in
  /// etcd.
  private func restarting(as known: DirectoryIdentity) throws -> ClusterConfiguration {
    guard known.name == name else {
      throw OptionsError(
        "\(dataDirectory) belongs to member '\(known.name)', and --name is '\(name)'. Check "
          + "--data-dir and --name")
    }
    let (stated, own) = try statedMembers()
    // A founder may have crashed before it stored the members of its cluster. With the founders in
    // its configuration, it does so now.
    if initialClusterState == .new {
      let founded = try foundedConfiguration()
      if founded.clusterID == known.ids.cluster, founded.id == known.ids.member { return founded }
    }
    return try complete(
      ClusterConfiguration(
        clusterID: known.ids.cluster, id: known.ids.member, name: name,
        contacts: stated.filter { $0.id != own.id }, peerURLs: own.urls,
        clientURLs: advertisedClientURLs, dataDirectory: dataDirectory))
  }

  /// Checks that the cluster does not know this founder as a member that has started.
  ///
  /// Such a member has lost its data: it would vote twice, and lacks entries that it has
  /// acknowledged. Founders that can't be reached are ignored, since the cluster may only be about
  /// to begin.
  ///
  /// - Throws: `OptionsError`, or `RemovedError` if the cluster has removed this member.
  private func checkIsNew(
    _ founded: ClusterConfiguration, _ identity: TLSIdentity?
  ) async throws {
    let addresses = founded.founders.filter { $0.id != founded.id }
      .flatMap(\.urls).compactMap(PeerAddress.init(url:))
    let rosters = await withTaskGroup(of: ClusterRoster?.self) { group in
      for address in addresses { group.addTask { try? await inquire(at: address, as: identity) } }
      var found: [ClusterRoster] = []
      for await roster in group { if let roster { found.append(roster) } }
      return found
    }
    // A restored snapshot may found a new cluster at the addresses of the former one.
    let isRestored = FileManager.default.fileExists(atPath: dataDirectory + "/state")
    for roster in rosters where !roster.peers.isEmpty {
      guard roster.cluster == founded.clusterID else {
        if isRestored { continue }
        throw belongsToAnother(roster.cluster)
      }
      guard let own = roster.peers.first(where: { $0.id == founded.id }) else {
        throw RemovedError(directory: dataDirectory)
      }
      // The cluster knows a member's name only once the member has started.
      guard own.name.isEmpty else { throw hasForgotten }
    }
  }

  /// Returns the error for a founder whose settings name members of another cluster.
  ///
  /// Without it, two founders with empty directories would have a majority, and would serve an
  /// empty cluster beside the real one.
  private func belongsToAnother(_ cluster: UInt64) -> OptionsError {
    OptionsError(
      "a member of --initial-cluster belongs to cluster \(String(cluster, radix: 16)) already, which is not the "
        + "one that these settings found. Nothing was changed. To join that cluster, add '\(name)' to it "
        + "('configsync member add') and start it with --initial-cluster-state existing; to found another one, "
        + "check --initial-cluster and --initial-cluster-token")
  }

  private var hasForgotten: OptionsError {
    OptionsError(
      "the cluster knows '\(name)' as a member that has started, and \(dataDirectory) holds nothing "
        + "of it: it has forgotten what it promised to others. Nothing was changed. Bring its data "
        + "directory back; or remove the member from the cluster ('configsync member remove'), add "
        + "it anew ('configsync member add'), and start it in an empty --data-dir with "
        + "--initial-cluster-state existing")
  }

  /// Returns the configuration of a member that joins a running cluster.
  ///
  /// The members of `--initial-cluster` tell the cluster's id, and the id that `configsync member
  /// add` gave to this member.
  ///
  /// - Throws: `OptionsError` if no member tells them, or if this member has started before.
  private func joiningConfiguration(_ identity: TLSIdentity?) async throws -> ClusterConfiguration {
    let (stated, own) = try statedMembers()
    var problems: [String] = []
    for contact in stated where contact.id != own.id {
      for url in contact.urls {
        guard let address = PeerAddress(url: url) else { continue }
        do {
          let roster = try await inquire(at: address, as: identity)
          let member = roster.peers.first { !Set($0.urls).isDisjoint(with: own.urls) }
          guard let member else {
            problems.append("\(contact.name) knows no member at \(own.urls.joined(separator: ","))")
            continue
          }
          guard member.name.isEmpty else { throw hasForgotten }
          return try complete(
            ClusterConfiguration(
              clusterID: roster.cluster, id: member.id, name: name,
              contacts: roster.peers.filter { $0.id != member.id }, peerURLs: own.urls,
              clientURLs: advertisedClientURLs, dataDirectory: dataDirectory))
        } catch let error as OptionsError {
          throw error
        } catch {
          problems.append("\(contact.name) at \(url): \(error)")
        }
      }
    }
    let reasons =
      problems.isEmpty ? "--initial-cluster names no other" : problems.joined(separator: "; ")
    throw OptionsError(
      "no member of the existing cluster has told who it is: \(reasons). A member is added with "
        + "'configsync member add' before it starts")
  }
}
