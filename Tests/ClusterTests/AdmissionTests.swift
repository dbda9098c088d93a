import Raft
import RaftLog
import Testing

@testable import Cluster

/// Admissions of several members that exchange claims directly.
private struct Members {
  var admissions: [UInt64: Admission] = [:]
  /// Members that have taken part in an election.
  var withLog: Set<UInt64> = []
  /// Members that have published their names.
  var started: Set<UInt64> = []
  var membership: Membership
  private let founders: [MemberID]
  private let rule: BootstrapRule
  private var lastDirectory: UInt64 = 100

  init(founders count: UInt64, rule: BootstrapRule = .quorum) {
    self.founders = (1...count).map(MemberID.init)
    self.membership = Membership(voters: founders)
    self.rule = rule
  }

  /// Starts a member on an empty directory.
  mutating func startEmpty(_ id: UInt64, contacts: [UInt64]? = nil) {
    lastDirectory += 1
    withLog.remove(id)
    admissions[id] = Admission(
      own: MemberID(id),
      registry: DirectoryRegistry(
        origin: .cluster, directories: [MemberID(id): DirectoryID(lastDirectory)]),
      standing: .pending, founders: contacts == nil ? founders : [],
      contacts: contacts?.map(MemberID.init) ?? founders, rule: rule, retryTicks: 1)
  }

  /// Bootstraps a cluster of `ids`, which then elects a leader.
  mutating func bootstrap(_ ids: Set<UInt64>) {
    for id in ids.sorted() { startEmpty(id) }
    exchange(among: ids)
    withLog.formUnion(ids)
  }

  /// Lets the members of `running` send claims for some ticks. All others are unreachable.
  mutating func exchange(among running: Set<UInt64>) {
    for id in Array(repeating: running.sorted(), count: 4).joined() {
      let ownState: WitnessState = state(of: id)
      for claim in admissions[id]?.tick(membership: ownState.membership) ?? [] {
        let witness: UInt64 = claim.to.rawValue
        let names: Set<MemberID> = withLog.contains(witness) ? Set(started.map(MemberID.init)) : []
        let witnessState: WitnessState = state(of: witness)
        let testimony: Testimony? =
          running.contains(witness)
          ? admissions[witness]?.witness(claim, state: witnessState, started: names) : nil
        admissions[id]?.receive(
          testimony.map(ClaimResponse.testimony) ?? .unreachable, to: claim)
      }
    }
  }

  func standing(of id: UInt64) -> Admission.Standing? { admissions[id]?.standing }

  func talks(_ id: UInt64, to other: UInt64) -> Bool {
    admissions[id]?.gate.allows(MemberID(other)) == true
  }

  private func state(of id: UInt64) -> WitnessState {
    let hasLog: Bool = withLog.contains(id)
    return WitnessState(
      isBlank: !hasLog, term: Term(hasLog ? 1 : 0), lastIndex: LogIndex(hasLog ? 1 : 0),
      membership: hasLog ? membership : Membership(voters: founders))
  }
}

struct AdmissionTests {
  @Test func aSoleFounderIsAdmittedAtOnce() {
    var members = Members(founders: 1)
    members.startEmpty(1)
    #expect(members.standing(of: 1) == .admitted)
  }

  @Test func aQuorumOfFoundersBootstrapsAndFewerWait() {
    var members = Members(founders: 5)
    members.bootstrap([1, 2])
    #expect(members.standing(of: 1) == .pending)
    #expect(!members.talks(1, to: 2))
    members.withLog = []
    members.startEmpty(3)
    members.exchange(among: [1, 2, 3])
    #expect([1, 2, 3].allSatisfy { members.standing(of: $0) == .admitted })
    #expect(members.talks(1, to: 3) && !members.talks(1, to: 4))
  }

  @Test func theRuleAllWaitsForEveryFounder() {
    var members = Members(founders: 3, rule: .all)
    members.startEmpty(1)
    members.startEmpty(2)
    members.exchange(among: [1, 2])
    #expect(members.standing(of: 1) == .pending)
    members.startEmpty(3)
    members.exchange(among: [1, 2, 3])
    #expect([1, 2, 3].allSatisfy { members.standing(of: $0) == .admitted })
  }

  @Test func aLateFounderNeedsAMajorityOfTheOthers() {
    var members = Members(founders: 3)
    members.bootstrap([1, 2])
    members.startEmpty(3)
    members.exchange(among: [1, 3])
    #expect(members.standing(of: 3) == .pending)
    members.exchange(among: [1, 2, 3])
    #expect(members.standing(of: 3) == .admitted)
    #expect(members.talks(1, to: 3) && members.talks(3, to: 2))
  }

  @Test(arguments: [Set<UInt64>(), [1, 2, 3]])
  func anyWitnessRefusesASecondDirectory(started: Set<UInt64>) {
    var members = Members(founders: 3)
    members.bootstrap([1, 2, 3])
    members.started = started
    members.startEmpty(3)
    members.exchange(among: [3])
    #expect(members.standing(of: 3) == .pending)
    members.exchange(among: [2, 3])
    #expect(members.standing(of: 3) == .refused(witness: MemberID(2)))
    #expect(!members.talks(3, to: 2))
  }

  @Test func aBlankFounderRemembersTheDirectoriesThatItMet() {
    var members = Members(founders: 3)
    members.bootstrap([1, 2, 3])
    members.withLog.remove(2)
    members.startEmpty(3)
    members.exchange(among: [2, 3])
    #expect(members.standing(of: 3) == .refused(witness: MemberID(2)))
  }

  @Test func aWitnessWithoutARegistryGoesByPublishedNames() {
    var members = Members(founders: 3)
    members.admissions[1] = Admission(
      own: MemberID(1),
      registry: DirectoryRegistry(origin: .cluster, directories: [MemberID(1): DirectoryID(7)]),
      standing: .admitted, founders: [], contacts: [], rule: .quorum, retryTicks: 1)
    members.withLog = [1]
    members.started = [1, 2, 3]
    members.startEmpty(3)
    members.exchange(among: [1, 3])
    #expect(members.standing(of: 3) == .refused(witness: MemberID(1)))
  }

  @Test func aSecondBootstrapNeverTalksToTheSurvivorOfTheFirst() {
    var members = Members(founders: 3)
    members.bootstrap([1, 2, 3])
    members.bootstrap([2, 3])
    #expect(members.talks(2, to: 3) && !members.talks(2, to: 1))
    members.exchange(among: [1, 2, 3])
    #expect(members.standing(of: 1) == .admitted)
    #expect([2, 3].allSatisfy { members.standing(of: $0) == .refused(witness: MemberID(1)) })
  }

  @Test func aFounderOfASecondBootstrapAndOneOfTheFirstIgnoreEachOther() {
    var members = Members(founders: 3)
    members.bootstrap([1, 3])
    members.bootstrap([2, 3])
    members.exchange(among: [1, 2])
    #expect(!members.talks(1, to: 2) && !members.talks(2, to: 1))
    #expect(members.admissions[1]?.diverged == [MemberID(2)])
    #expect(members.standing(of: 1) == .admitted)
  }

  @Test func theWipedSoleFounderOfAGrownClusterIsRefusedOnContact() {
    var members = Members(founders: 1)
    members.bootstrap([1])
    members.membership = Membership(voters: [MemberID(1), MemberID(2)])
    members.startEmpty(2, contacts: [1])
    members.exchange(among: [1, 2])
    #expect(members.standing(of: 2) == .admitted)
    members.withLog.insert(2)
    members.startEmpty(1)
    #expect(!members.talks(1, to: 2))
    members.admissions[1]?.noteSender(MemberID(2))
    members.exchange(among: [1, 2])
    #expect(members.standing(of: 1) == .refused(witness: MemberID(2)))
  }

  @Test func onlyASoleFounderWithoutPeersIsRefusedByAConnection() throws {
    var members = Members(founders: 1)
    members.bootstrap([1])
    var admission: Admission = try #require(members.admissions[1])
    let alone = Membership(voters: [MemberID(1)])
    let grown = Membership(voters: [MemberID(1)], learners: [MemberID(2)])
    admission.noteConnection(from: MemberID(2), membership: grown)
    admission.noteConnection(from: MemberID(2), membership: .unknown)
    #expect(admission.standing == .admitted)
    admission.noteConnection(from: MemberID(2), membership: alone)
    #expect(admission.standing == .refused(witness: MemberID(2)))
  }

  @Test func aPendingWitnessDoesNotCount() {
    var members = Members(founders: 5)
    members.bootstrap([1, 2, 3])
    members.startEmpty(4)
    members.startEmpty(5)
    members.exchange(among: [1, 2, 4, 5])
    #expect(members.standing(of: 4) == .pending && members.standing(of: 5) == .pending)
  }

  @Test func theRegistryDropsRemovedMembersAtItsLimit() throws {
    var members = Members(founders: 1)
    members.bootstrap([1])
    for id in UInt64(2)...UInt64(DirectoryRegistry.entryLimit + 10) {
      members.membership = Membership(voters: [MemberID(1)], learners: [MemberID(id)])
      members.startEmpty(id, contacts: [1])
      members.exchange(among: [1, id])
      #expect(members.standing(of: id) == .admitted)
    }
    let registry: DirectoryRegistry = try #require(members.admissions[1]?.registry)
    #expect(registry.directories.count == DirectoryRegistry.entryLimit)
    #expect(registry.directories[MemberID(1)] != nil)
  }
}
