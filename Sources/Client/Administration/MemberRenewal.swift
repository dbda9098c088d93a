package import ConfigSyncClient
import StoreModel

/// The replacement of a member that has lost its data by a new one at the same peer URLs.
///
/// The old id is removed first, so the cluster never needs a larger quorum than before, and it ends
/// with the same number of voters.
package struct MemberRenewal: Sendable {
  /// A failure after the old id was removed, or may have been.
  package struct Interrupted: Error, CustomStringConvertible {
    package var member: ClientMember
    package var cause: ClientError

    package var description: String { "the recovery did not finish: \(cause). \(nextSteps)" }

    package var nextSteps: String {
      let name: String = member.name.isEmpty ? "NAME" : member.name
      return "If 'configsync member list' still shows "
        + "\(String(member.id, radix: 16)), run this command again. If it shows no member at its "
        + "peer URLs, run 'configsync member add \(name) --peer-urls "
        + "\(member.peerURLs.joined(separator: ","))\(member.isLearner ? " --learner" : "")'"
    }
  }

  /// Limit on the time for retries of each step. A change is refused for a moment after an election, and
  /// etcd refuses one until all members have been connected for five seconds.
  private static let retryTime: Duration = .seconds(10)
  /// Limit on the retries once the old id may be gone. Running the command again can't finish the
  /// recovery then, because the cluster has forgotten the member's name and URLs.
  private static let finishingTime: Duration = .seconds(600)
  private static let pause: Duration = .milliseconds(500)
  /// The highest index of a log that has received no entry.
  private static let blankLogIndex: UInt64 = 1

  private static let finalCauses: Set<FailureCause> = [
    .permissionDenied, .unauthenticated, .wrongPassword, .invalidToken, .tlsFailed,
  ]

  private let client: ConfigClient
  private let lost: ClientMember
  private let delayed: @Sendable (Interrupted) -> Void

  /// - Parameter delayed: is called when a step that must be finished keeps failing.
  package init(
    of lost: ClientMember, client: ConfigClient,
    delayed: @escaping @Sendable (Interrupted) -> Void = { _ in }
  ) {
    self.delayed = delayed
    self.lost = lost
    self.client = client
  }

  /// Returns true if the members' statuses show that one of them is running with the cluster's data.
  ///
  /// Such a member may have no leader for a moment. An empty one either waits with a blank log, or has bootstrapped
  /// again and leads itself while the others have another leader.
  package static func hasData(member id: UInt64, among statuses: [ClientStatus]) -> Bool {
    guard let own: ClientStatus = statuses.first(where: { $0.member == id }) else { return false }
    guard own.leader != 0 else { return own.appliedIndex > blankLogIndex }
    let leaders: [UInt64] = statuses.filter { $0.member != id && $0.leader != 0 }.map(\.leader)
    return own.leader != id || leaders.isEmpty || leaders.contains(id)
  }

  /// Removes the old id and adds a new one.
  ///
  /// - Returns: the new member, and all members.
  /// - Throws: `ClientError` if nothing was changed; `Interrupted` otherwise.
  package func run() async throws -> (added: ClientMember, members: [ClientMember]) {
    do {
      try await removeOldID()
    } catch var error as ClientError where error.cause == .noLeader {
      error.description +=
        ". A member can only be recovered while the others have a quorum, so nothing was changed. "
        + "Start the other members. If a quorum of disks is lost, restart a survivor with "
        + "--force-new-cluster, then add the others with 'configsync member add'"
      throw error
    }
    return try await addNewID()
  }

  /// Repeating a step is safe: the cluster refuses to remove an id twice, or to add URLs twice.
  private func removeOldID() async throws {
    var wasListed: Bool = false
    var isInDoubt: Bool = false
    try await retrying(mustFinish: isInDoubt) {
      guard try await client.confirmedMembers().contains(where: { $0.id == lost.id }) else {
        return
      }
      wasListed = true
      do {
        _ = try await client.removeMember(lost.id)
      } catch let error as ClientError where error.kind == .unknownOutcome {
        isInDoubt = true
        throw error
      }
    }
    guard !wasListed else { return }
    throw ClientError(
      .refused,
      "member \(String(lost.id, radix: 16)) is no longer in the cluster, so nothing was changed: check 'configsync member list'"
    )
  }

  private func addNewID() async throws -> (added: ClientMember, members: [ClientMember]) {
    try await retrying(mustFinish: true) {
      let members: [ClientMember] = try await client.confirmedMembers()
      if let added = members.first(where: { $0.id != lost.id && $0.peerURLs == lost.peerURLs }) {
        return (added: added, members: members)
      }
      return try await client.addMember(
        peerURLs: lost.peerURLs, as: lost.isLearner ? .learner : .voter)
    }
  }

  private func retrying<Value>(
    mustFinish: @autoclosure () -> Bool, _ step: () async throws -> Value
  ) async throws -> Value {
    let start: ContinuousClock.Instant = .now
    var hasReported: Bool = false
    while true {
      do {
        return try await step()
      } catch let error as ClientError {
        let elapsed: Duration = .now - start
        let interruption = Interrupted(member: lost, cause: error)
        guard elapsed < (mustFinish() ? Self.finishingTime : Self.retryTime),
          !Self.finalCauses.contains(error.cause)
        else {
          if mustFinish() { throw interruption }
          throw error
        }
        if elapsed >= Self.retryTime, !exchange(&hasReported, with: true) { delayed(interruption) }
        try await Task.sleep(for: Self.pause)
      }
    }
  }
}
