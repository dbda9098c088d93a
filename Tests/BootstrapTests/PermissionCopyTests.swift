import Testing

@testable import Bootstrap

struct PermissionCopyTests {
  private func copy(cluster: UInt64 = 2, revision: UInt64, users: [String: [String]] = [:])
    -> PermissionCopy
  {
    PermissionCopy(
      cluster: cluster, revision: revision, earlierClusters: [1],
      roles: ["reader": [], "writer": []], users: users)
  }

  @Test func aCopyAppliesOnlyToAnEmptyStoreOrAnOlderSnapshot() {
    let saved: PermissionCopy = copy(revision: 10)
    #expect(saved.isNewer(than: PermissionCopy(cluster: 3, revision: 50), from: nil))
    #expect(saved.isNewer(than: copy(cluster: 3, revision: 9), from: 2))
    #expect(saved.isNewer(than: copy(cluster: 3, revision: 50), from: 1))
    #expect(!saved.isNewer(than: copy(cluster: 3, revision: 10), from: 2))
    #expect(!saved.isNewer(than: copy(cluster: 3, revision: 11), from: 2))
    // Someone else has rebuilt the cluster since, so its revisions say nothing.
    #expect(!saved.isNewer(than: copy(cluster: 4, revision: 5), from: 3))
    #expect(!saved.isNewer(than: copy(cluster: 4, revision: 5), from: nil))
  }

  @Test func aChangeBeforeTheCopyIsAppliedSurvivesIt() {
    var saved: PermissionCopy = copy(
      revision: 10, users: ["ada": ["reader", "writer"], "bob": ["reader"], "cara": ["reader"]])
    let restored: PermissionCopy = copy(revision: 5, users: ["ada": ["reader"], "bob": ["reader"]])
    let changed: PermissionCopy = copy(revision: 7, users: ["ada": []])
    saved.adoptChanges(from: restored, to: changed)
    #expect(
      saved.changes(from: changed) == [
        .addUser("cara"), .give(role: "writer", user: "ada"), .give(role: "reader", user: "cara"),
      ])
  }
}
