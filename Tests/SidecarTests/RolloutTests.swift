import ConfigModel
import Testing

@testable import Sidecar

struct RolloutTests {
  /// At revision 10 the prefix has 3 keys, the last of which was put at 5.
  @Test(arguments: [
    (10, 3, true), (12, 9, true), (5, 3, true), (4, 3, false), (7, 4, false), (0, 3, false),
  ])
  func anOlderRevisionCountsUnlessAKeyWasPutOrDeleted(revision: Int, keys: Int, counts: Bool) {
    let position = ConsumerRecord.Position(revision: Int64(revision), keys: keys, since: "")
    #expect(Rollout.Goal(revision: 10, lastPut: 5, keys: 3).isReached(by: position) == counts)
  }
}
