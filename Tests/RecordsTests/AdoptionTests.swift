import RecordModel
import Testing

@testable import Records

struct AdoptionTests {
  /// At revision 10 the prefix has 3 keys, the last of which was put at 5.
  @Test(arguments: [
    (10, 3, true), (12, 9, true), (5, 3, true), (4, 3, false), (7, 4, false), (0, 3, false),
  ])
  func anOlderRevisionCountsUnlessAKeyWasPutOrDeleted(revision: Int, keys: Int, counts: Bool) {
    let position = ConsumerRecord.Position(revision: Int64(revision), keys: keys, since: "")
    #expect(Adoption.Goal(revision: 10, lastPut: 5, keys: 3).isReached(by: position) == counts)
  }

  private func consumer(
    _ instance: String, accepted: Int64, rejected: Int64? = nil, pending: Int64? = nil
  ) -> ConsumerRecord {
    var record: ConsumerRecord = ConsumerRecord(instance: instance, prefix: "/app/")
    record.accepted = ConsumerRecord.Position(revision: accepted, keys: 3, since: "")
    record.rejected = rejected.map { ConsumerRecord.Position(revision: $0, keys: 3, since: "") }
    record.pending = pending
    return record
  }

  @Test func aRejectionCountsEvenIfItsRevisionPutNoKey() {
    let goal: Adoption.Goal = Adoption.Goal(revision: 10, lastPut: 5, keys: 3)
    #expect(goal.standing(of: consumer("a", accepted: 5, rejected: 10)) == .rejecting)
    #expect(goal.standing(of: consumer("a", accepted: 5, rejected: 11)) == .ready)
  }

  @Test func aConsumerThatIsLoadingNewKeysIsBehind() {
    let goal: Adoption.Goal = Adoption.Goal(changedAt: 10)
    #expect(goal.standing(of: consumer("a", accepted: 9)) == .behind)
    #expect(goal.standing(of: consumer("a", accepted: 9, rejected: 10)) == .rejecting)
    #expect(goal.standing(of: consumer("a", accepted: 9, rejected: 10, pending: 11)) == .behind)
    #expect(goal.standing(of: consumer("a", accepted: 10, pending: 11)) == .ready)
  }

  @Test func aRolloutIsDecidedByARejectionOrByEnoughReadyInstances() {
    var rollout: Adoption = Adoption(of: 10)
    rollout.goals[ExactText("/app/")] = Adoption.Goal(changedAt: 10)
    rollout.update(consumers: [consumer("a", accepted: 10), consumer("a", accepted: 10)])
    #expect(rollout.isDecided(minimumInstances: 1))
    #expect(!rollout.isDecided(minimumInstances: 2), "two records of one instance count once")
    rollout.update(consumers: [consumer("a", accepted: 10), consumer("b", accepted: 9)])
    #expect(!rollout.isDecided(minimumInstances: 1))
    rollout.update(consumers: [
      consumer("a", accepted: 9, rejected: 10), consumer("b", accepted: 9),
    ])
    #expect(rollout.isDecided(minimumInstances: 5) && rollout.rejecting.count == 1)
  }
}
