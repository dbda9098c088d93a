import RecordModel
import Testing

/// Tests of `owners` for a merge that is refused for another reason, and repaired later.
struct RefusedMergeTests {
  @Test(arguments: [true, false])
  func aKeysAuthorCountsAndNotTheMerger(isOwner: Bool) async throws {
    var history = try await MergeHistory(.owners)
    let api: String = MergeHistory.api(replicas: 4)
    let main: CommitID = history.commit(
      [MergeHistory.api: api + "typo: [\n"], by: isOwner ? .ada : .cyd)
    let changes: [String: String?] = [MergeHistory.api: api, "other.yaml": "a: [\n"]
    let branch: CommitID = history.commit(changes, by: .ada)
    history.commit(changes, by: .bob, parents: [main, branch])
    try #require(try await !history.sync().isEmpty)

    history.commit(["other.yaml": "a: 2\n"], by: .ada)
    #expect(try await history.sync().map(\.code) == (isOwner ? [] : [.ownerDenied]))
    #expect(history.replicas == (isOwner ? "4" : "3"))
  }
}
