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

  @Test func aRejectionIsOutdatedOnceAnotherPrefixOfItsConsumerChanges() {
    var adoption = Adoption(of: 10)
    adoption.goals[ExactText("/app/")] = Adoption.Goal(changedAt: 10)
    adoption.goals[ExactText("/files/")] = Adoption.Goal(revision: 10, lastPut: 8, keys: 3)
    let app: ConsumerRecord = consumer("a", accepted: 7, rejected: 9)
    var files: ConsumerRecord = app
    files.prefix = "/files/"
    adoption.update(consumers: [app, files])
    #expect(adoption.rejecting == [files], "a separate consumer of /files/ gets no new keys")

    files.firstPrefix = "/app/"
    adoption.update(consumers: [app, files])
    #expect(adoption.behind == [app, files])
    #expect(!adoption.isDecided(minimumInstances: 1))

    var ended: [ConsumerRecord] = [app, files]
    for index in ended.indices { ended[index].hasEnded = true }
    adoption.update(consumers: ended)
    #expect(adoption.rejecting == [ended[1]], "an instance that has ended gives no new verdict")

    files.rejected?.revision = 10
    adoption.update(consumers: [app, files])
    #expect(adoption.rejecting == [files], "the record of an earlier process hides no new verdict")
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
