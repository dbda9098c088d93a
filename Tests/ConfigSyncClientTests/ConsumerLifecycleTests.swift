import RecordModel
import Testing

@testable import ConfigSyncClient

struct ConsumerLifecycleTests {
  private let lifecycle = ConsumerLifecycle()

  @Test func aConsumerThatIsClosedFirstDoesNotRun() async {
    #expect(await lifecycle.close(as: .clean) == .notStarted)
    #expect(!lifecycle.begin())
    #expect(await lifecycle.close(as: .error) == .signedOff)
  }

  @Test func aRunningConsumerSignsOffItself() async {
    #expect(lifecycle.begin())
    async let remainder: ConsumerLifecycle.Remainder = lifecycle.close(as: .error)
    await lifecycle.waitForClose()
    #expect(lifecycle.takeOutcome() == .error)
    lifecycle.finish()
    #expect(await remainder == .signedOff)
  }

  @Test func anErrorAfterTheEndOfRunIsLeftToClose() async {
    #expect(lifecycle.begin())
    lifecycle.finish()
    #expect(await lifecycle.close(as: .error) == .finished)
  }

  @Test(
    arguments: [("", false), ("0", false), ("TRUE", true), ("1", true), ("yes", nil)]
      as [(String, Bool?)])
  func aJobIsDeclaredOnlyByAKnownWord(text: String, isJob: Bool?) {
    #expect(ConsumerEnvironment(["CONFIGSYNC_ONCE": text]).isJob == isJob)
  }

  @Test func aFakePublishesChanges() async {
    let fake = FakeConfiguration(1)
    var values = fake.live.snapshots.map(\.value).makeAsyncIterator()
    #expect(await values.next() == 1)
    fake.publish(2)
    #expect(await values.next() == 2)
    #expect(await fake.live.status().revision == 2)
  }
}
