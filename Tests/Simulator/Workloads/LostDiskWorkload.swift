import Cluster
import Raft

/// Wipes a member's disk and starts the member again with its old settings. Later, an operator gives
/// it a new id, as `configsync member recover` does.
struct LostDiskWorkload {
  private let world: World
  private let clock: SimulatedClock
  private var random: SeededRandom

  init(_ world: World) {
    self.world = world
    clock = SimulatedClock(world: world, owner: nil, driftPermille: 0)
    random = SeededRandom(seed: world.options.seed, purpose: "lost disks")
  }

  mutating func run() async {
    do {
      while !world.isHealing {
        try await clock.sleep(for: .milliseconds(random.number(in: 1...1500)))
        guard !world.isHealing, let victim = random.pick(from: candidates) else { continue }
        world.isRecovering = true
        let role: JoiningRole =
          world.checks.truth.membership?.membership.isVoter(victim.id) == true ? .voter : .learner
        wipe(victim)
        try await clock.sleep(for: .milliseconds(random.spread(10, 6000)))
        try await recover(victim, as: role)
        world.isRecovering = false
      }
    } catch {
      // The world has ended.
      return
    }
  }

  /// The members whose disk may be lost now: a quorum of healthy disks with the log must survive.
  private var candidates: [SimulatedMember] {
    guard !world.isOperating, !world.checks.hasUncommittedChange,
      let membership = world.checks.truth.membership?.membership, !membership.isJoint
    else { return [] }
    let members: [SimulatedMember] = membership.all.compactMap { world.members[$0] }
    return members.filter { victim in
      let survivors: Int = members.count { other in
        other.id != victim.id && membership.isVoter(other.id) && other.hasLog && !other.isUnreliable
      }
      return !victim.isRetired && 2 * survivors > membership.voters.count
    }
  }

  private mutating func wipe(_ victim: SimulatedMember) {
    // Empty founders that make up a quorum can't be told from a new cluster. If the victim would
    // complete one, it restarts with the settings of a member that joins.
    let blankFounders: Int = world.members.values.count { member in
      !member.configuration.founders.isEmpty && !member.isRetired
        && (member.id == victim.id || !member.hasLog)
    }
    victim.wipe(restartingAs: 2 * blankFounders > world.options.founders ? .joiner : .before)
    world.checks.count("wiped disks")
    let everyoneRestarts: Bool = random.happens(permille: 500)
    for id in [victim.id] + (everyoneRestarts ? world.up.map(\.id) : []) {
      let downTime = VirtualTime(random.spread(10, world.options.downMilliseconds)) * 1000
      world.crash(id, losingPower: false, downFor: downTime)
    }
  }

  private mutating func recover(_ victim: SimulatedMember, as role: JoiningRole) async throws {
    let urls: [String] = ["http://recovered-\(victim.id)"]
    while true {
      try await clock.sleep(for: .milliseconds(100))
      guard let host = random.pick(from: world.hosts.filter { $0.id != victim.id })?.member else {
        continue
      }
      do {
        try await host.readBarrier()
        let members: [MemberDescription] = try host.members()
        if let added = members.first(where: { $0.peerURLs == urls }) {
          world.join(MemberID(added.id))
          return world.checks.count("recoveries")
        }
        if members.contains(where: { $0.id == victim.id.rawValue }) {
          try await host.removeMember(victim.id.rawValue)
        }
        victim.crash(losingPower: false)
        victim.isRetired = true
        _ = try await host.addMember(peerURLs: urls, as: role)
      } catch ClusterError.membership(.tooManyLearners) {
        return
      } catch {
        // The change was refused, or its outcome is unknown. The next attempt finds out.
        world.checks.count("refused changes")
      }
    }
  }
}
