import Cluster
package import Console
import EtcdAPI
package import GRPCServer
import Raft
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
      view: view, hasKeyring: member.store.keyring != nil, isEncrypted: running.encrypts)
  }

  package func health() async -> ClusterHealth {
    // A database that can't be read stops the member.
    let (known, alarms) = ((try? member.members()) ?? [], (try? member.store.alarms()) ?? [])
    let rows = await withTaskGroup { group in
      for stored in known { group.addTask { await row(of: stored, alarms) } }
      return await group.reduce(into: []) { $0.append($1) }
    }
    var health = ClusterHealth(rows)
    health.compacted = member.store.current.compactRevision.rawValue
    health.quotaBytes = member.configuration.limits.quotaBytes
    return health
  }

  private func row(of stored: MemberDescription, _ alarms: [Alarm]) async -> ClusterHealth.Member {
    let start = ContinuousClock.now
    let report = await running.report(
      of: Peer(id: MemberID(stored.id), name: stored.name, urls: stored.peerURLs))
    let status = member.status
    var row = ClusterHealth.Member(
      stored.name.isEmpty ? String(stored.id, radix: 16) : stored.name,
      at: stored.clientURLs.first ?? "",
      as: status.isLearner(stored.id) ? .learner : status.leader == stored.id ? .leader : .follower)
    (row.appliedIndex, row.databaseBytes, row.upSeconds) = (
      report?.applied.rawValue, report?.databaseBytes, report?.upSeconds
    )
    row.answerMs = report.map { _ in start.duration(to: .now) / .milliseconds(1) }
    row.alarms = alarms.filter { $0.member == stored.id }.map {
      $0.kind == .noSpace
        ? "Its data are above the quota, so writes are refused" : "Its data differ from the others'"
    }
    return row
  }
}
