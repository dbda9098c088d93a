import Administration
import Testing

@testable import ConfigSyncClient

struct MemberRenewalTests {
  private func status(of member: UInt64, leader: UInt64, applied: UInt64)
    -> ClientStatus
  {
    ClientStatus(
      member: member, leader: leader, revision: 1, term: 2, appliedIndex: applied, version: "",
      databaseBytes: 0, errors: [])
  }

  private func hasData(_ own: ClientStatus) -> Bool {
    let others: [ClientStatus] = [1, 2].map { status(of: $0, leader: 1, applied: 20) }
    return MemberRenewal.hasData(member: 3, among: others + [own])
  }

  @Test(arguments: [0, 1, 2] as [UInt64])
  func aRunningMemberHasDataWhicheverLeaderItKnows(leader: UInt64) {
    let own: ClientStatus = status(of: 3, leader: leader, applied: 20)
    #expect(hasData(own))
    #expect(MemberRenewal.hasData(member: 3, among: [own]))
  }

  @Test(arguments: [0, 3] as [UInt64])
  func aLeaderHasDataUnlessTheOthersHaveAnother(theirLeader: UInt64) {
    let statuses: [ClientStatus] = [
      status(of: 1, leader: theirLeader, applied: 20), status(of: 3, leader: 3, applied: 20),
    ]
    #expect(MemberRenewal.hasData(member: 3, among: statuses))
  }

  @Test func aMemberThatIsCatchingUpCountsAsHavingData() {
    #expect(hasData(status(of: 3, leader: 1, applied: 0)))
  }

  @Test(arguments: [0, 1] as [UInt64])
  func aMemberThatWaitsWithABlankLogHasNone(applied: UInt64) {
    #expect(!hasData(status(of: 3, leader: 0, applied: applied)))
  }

  @Test func aMemberThatHasBootstrappedItsOwnClusterHasNone() {
    #expect(!hasData(status(of: 3, leader: 3, applied: 20)))
  }

  @Test func aMemberThatDoesNotRespondHasNone() {
    #expect(!hasData(status(of: 4, leader: 1, applied: 20)))
  }
}
