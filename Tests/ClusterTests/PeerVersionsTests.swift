import Raft
import Store
import Testing

@testable import Cluster

struct PeerVersionsTests {
  private let ids = (1...5).map { MemberID($0) }
  private var versions = PeerVersions()

  @Test mutating func onlyUpgradedVotersMakeTheMajority() {
    let three = Membership(voters: Array(ids[..<3]), learners: [ids[3]])
    versions.note(Schema.version, of: ids[3])
    versions.note(PeerVersions.first, of: ids[1])
    #expect(!versions.hasMajority(in: three, with: ids[0]))
    versions.note(Schema.version, of: ids[1])
    #expect(versions.hasMajority(in: three, with: ids[0]))
    #expect(!versions.hasMajority(in: .unknown, with: ids[0]))
    let joint = Membership(voters: three.voters, outgoing: [ids[0], ids[2], ids[4]])
    #expect(!versions.hasMajority(in: joint, with: ids[0]))
  }

  @Test mutating func aLostMemberMayComeBackWithTheFormerProgram() {
    versions.note(Schema.version, of: ids[0])
    versions.note(PeerVersions.first, of: ids[1])
    for id in ids { versions.lose(id) }
    #expect(!versions.isUpgraded(ids[0]))
    #expect(ids.filter(versions.isFormer) == [ids[1]])
  }
}
