import Raft
import Testing

@testable import Cluster

struct PeerFeaturesTests {
  @Test func groupsNeedAQuorumAndNoEarlierRelease() {
    let ids: [MemberID] = (1...4).map { MemberID($0) }
    let membership: Membership = Membership(voters: Array(ids[..<3]), learners: [ids[3]])
    var features: PeerFeatures = PeerFeatures()
    #expect(!features.areAvailable(in: membership, with: ids[0]))
    features.note(isSupported: true, by: ids[1])
    #expect(features.areAvailable(in: membership, with: ids[0]))
    features.note(isSupported: false, by: ids[3])
    #expect(!features.needsInquiry(ids[3]))
    features.doubt(ids[3])
    #expect(features.needsInquiry(ids[3]))
    #expect(!features.areAvailable(in: membership, with: ids[0]), "it may return unchanged")
    features.note(isSupported: true, by: ids[3])
    features.doubt(ids[1])
    #expect(features.areAvailable(in: membership, with: ids[0]), "a member may be down")
  }
}
