import Cluster
package import Console
import EtcdAPI
package import GRPCServer
import Raft
import Records
package import Server
import Store

/// The member of this process as the store of a console.
package struct MemberStore: ConsoleStore {
  private let running: RunningMember
  private var member: ClusterMember { running.member }

  package init(_ running: RunningMember) { self.running = running }

  package func access(of request: HTTPRequest) -> Access {
    let call = GRPCCall(path: request.path, metadata: [:], peer: request.peer)
    return { try await reader(for: running.logins.caller(of: call)) }
  }

  /// Checks the proof once. Like a watch, the access then outlives the token, but not a new password.
  package func signIn(_ proof: Proof, by request: HTTPRequest) async throws -> Access {
    guard member.store.auth.isEnabled else {
      throw ConsoleError(
        .forbidden, "The cluster has permissions switched off, so nobody can sign in.")
    }
    let call = GRPCCall(
      path: request.path, metadata: ["token": try await token(for: proof, request)])
    guard let caller = try? await running.logins.caller(of: call), caller.user != nil else {
      throw ConsoleError(
        .unknownUser, "The cluster has no such user, or does not accept the issuer's token.")
    }
    return { try reader(for: caller) }
  }

  private func token(for proof: Proof, _ request: HTTPRequest) async throws -> String {
    switch proof {
    case .token(let token): return token
    case .password(let user, let password):
      do {
        return try await running.logins.token(
          of: user, password: password, over: request.connection)
      } catch let status as GRPCStatus {
        if status.code == .invalidArgument { throw ConsoleError.wrongPassword }
        throw ConsoleError(
          .unavailable,
          "The password can't be checked now. That takes a majority (\(status.message)).")
      }
    }
  }

  package func recordReader() throws -> any StoreReader { try reader(for: .cluster) }

  private func reader(for caller: Caller) throws -> any StoreReader {
    guard let view = try? StoreView(of: member.store, for: caller) else {
      throw ConsoleError.signIn
    }
    guard !member.status.isFenced else {
      throw ConsoleError(
        .unavailable, "This member's data differ from the others'. Open the console of another.")
    }
    return MemberReader(
      view: view, logins: running.logins, hasKeyring: member.store.keyring != nil,
      isEncrypted: running.encrypts)
  }

  package func health() async -> HealthTable {
    // A database that can't be read stops the member.
    let (known, alarms) = ((try? member.members()) ?? [], (try? member.store.alarms()) ?? [])
    let probes: [EndpointProbe] = await withTaskGroup(of: EndpointProbe?.self) { group in
      for stored in known { group.addTask { await probe(stored, alarms: alarms) } }
      return await group.reduce(into: []) { probes, probe in
        if let probe { probes.append(probe) }
      }
    }
    let status = member.status
    let listed: [ListedMember] = known.map { stored in
      ListedMember(
        id: stored.id, name: stored.name, clientURLs: stored.clientURLs,
        isLearner: status.isLearner(stored.id))
    }
    var health: HealthTable = HealthTable(ClusterHealth(members: listed, probes: probes))
    health.compacted = member.store.current.compactRevision.rawValue
    health.quotaBytes = member.configuration.limits.quotaBytes
    return health
  }

  /// Asks a member over the peer protocol. Its response names no leader, so this member's is used.
  ///
  /// - Returns: nil if the member does not respond.
  private func probe(_ stored: MemberDescription, alarms: [Alarm]) async -> EndpointProbe? {
    let start: ContinuousClock.Instant = .now
    let peer: Peer = Peer(id: MemberID(stored.id), name: stored.name, urls: stored.peerURLs)
    guard let response = await running.report(of: peer) else { return nil }
    let status = member.status
    var report: MemberReport = MemberReport(
      member: stored.id, leader: status.leader, term: status.term)
    report.appliedIndex = response.applied.rawValue
    report.databaseBytes = response.databaseBytes
    report.upSeconds = response.upSeconds
    report.responseTime = start.duration(to: .now)
    report.errors = alarms.filter { $0.member == stored.id }.map {
      $0.kind == .noSpace
        ? "Its data are above the quota, so writes are refused" : "Its data differ from the others'"
    }
    return EndpointProbe(endpoint: String(stored.id, radix: 16), response: .report(report))
  }
}
