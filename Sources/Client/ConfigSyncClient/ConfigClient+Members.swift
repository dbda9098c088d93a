import EtcdProtos
import GRPCCore

extension ConfigClient {
  package func members() async throws -> [ClientMember] {
    let response: Etcdserverpb_MemberListResponse = try await repeatable { [self] connection in
      let client = Etcdserverpb_Cluster.Client(wrapping: connection.client)
      return try await client.memberList(
        Etcdserverpb_MemberListRequest(), options: options)
    }
    return response.members.map(ClientMember.init)
  }

  /// Adds a member, which may start once this returns.
  ///
  /// - Returns: the new member, and all members.
  package func addMember(
    peerURLs: [String], as role: ClientMemberRole
  ) async throws -> (added: ClientMember, members: [ClientMember]) {
    var request = Etcdserverpb_MemberAddRequest()
    request.peerUrls = peerURLs
    request.isLearner = role == .learner
    let message = request
    let response: Etcdserverpb_MemberAddResponse = try await once { [self] connection in
      let client = Etcdserverpb_Cluster.Client(wrapping: connection.client)
      return try await client.memberAdd(message, options: options)
    }
    return (ClientMember(response.member), response.members.map(ClientMember.init))
  }

  /// Removes a member for good.
  ///
  /// - Returns: the remaining members.
  package func removeMember(_ id: UInt64) async throws -> [ClientMember] {
    var request = Etcdserverpb_MemberRemoveRequest()
    request.id = id
    let message = request
    let response: Etcdserverpb_MemberRemoveResponse = try await once { [self] connection in
      let client = Etcdserverpb_Cluster.Client(wrapping: connection.client)
      return try await client.memberRemove(message, options: options)
    }
    return response.members.map(ClientMember.init)
  }

  /// Changes the URLs at which other members reach a member.
  ///
  /// - Returns: all members.
  package func updateMember(_ id: UInt64, peerURLs: [String]) async throws -> [ClientMember] {
    var request = Etcdserverpb_MemberUpdateRequest()
    request.id = id
    request.peerUrls = peerURLs
    let message = request
    let response: Etcdserverpb_MemberUpdateResponse = try await once { [self] connection in
      let client = Etcdserverpb_Cluster.Client(wrapping: connection.client)
      return try await client.memberUpdate(message, options: options)
    }
    return response.members.map(ClientMember.init)
  }

  /// Makes a learner a voter.
  ///
  /// - Returns: all members.
  package func promoteMember(_ id: UInt64) async throws -> [ClientMember] {
    var request = Etcdserverpb_MemberPromoteRequest()
    request.id = id
    let message = request
    let response: Etcdserverpb_MemberPromoteResponse = try await once { [self] connection in
      let client = Etcdserverpb_Cluster.Client(wrapping: connection.client)
      return try await client.memberPromote(message, options: options)
    }
    return response.members.map(ClientMember.init)
  }

  /// Gives the vote of a member to a learner, and removes the member for good.
  ///
  /// The cluster does both in one change. A real etcd promotes the learner first. If the second change
  /// fails there, another call makes up for it.
  package func replaceMember(_ old: UInt64, by new: UInt64) async throws {
    var request = Configsync_V1_ReplaceRequest()
    (request.oldID, request.newID) = (old, new)
    let message = request
    let isDone = try await once { [self] connection in
      do {
        let client = Configsync_V1_Members.Client(wrapping: connection.client)
        _ = try await client.replace(message, options: options)
        return true
      } catch let error as RPCError where error.code == .unimplemented {
        return false
      }
    }
    guard !isDone else { return }
    let isLearner = try await members().contains { $0.id == new && $0.isLearner }
    if isLearner { _ = try await promoteMember(new) }
    _ = try await removeMember(old)
  }

  /// Hands leadership to a voter. The request goes to the endpoint that reports itself as the
  /// leader.
  ///
  /// - Returns: the id of the former leader.
  /// - Throws: `ClientError`; its kind is `.refused` if no endpoint is the leader.
  package func moveLeader(to target: UInt64) async throws -> UInt64 {
    var request = Etcdserverpb_MoveLeaderRequest()
    request.targetID = target
    let message: Etcdserverpb_MoveLeaderRequest = request
    for (connection, status) in await respondingMembers() where status.leader == status.member {
      let client = Etcdserverpb_Maintenance.Client(wrapping: connection.client)
      do {
        _ = try await client.moveLeader(message, options: options)
      } catch {
        throw RequestPolicy.write.interpret(
          ClientError(error, on: connection), wasSent: true, to: connection.endpoint)
      }
      return status.member
    }
    throw ClientError(
      .refused, "none of the endpoints is the leader: pass the endpoints of all members")
  }

  /// Returns the status of each endpoint, or the error if it reports none.
  package func statuses() async -> [EndpointStatus] {
    await each { try await self.status(on: $0) }
      .map { EndpointStatus(endpoint: $0.endpoint, status: $0.result) }
  }

  /// Returns the status of each endpoint that reports one, with the connection to it.
  func respondingMembers() async -> [(connection: Connection, status: ClientStatus)] {
    await each { (connection: $0, status: try await self.status(on: $0)) }
      .compactMap { try? $0.result.get() }
  }

  private func status(on connection: Connection) async throws -> ClientStatus {
    let client = Etcdserverpb_Maintenance.Client(wrapping: connection.client)
    return ClientStatus(try await client.status(Etcdserverpb_StatusRequest(), options: options))
  }
}

extension ClientMember {
  init(_ member: Etcdserverpb_Member) {
    self.init(
      id: member.id, name: member.name, peerURLs: member.peerUrls, clientURLs: member.clientUrls,
      isLearner: member.isLearner)
  }
}
