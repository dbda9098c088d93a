import Foundation
import GitSource
import Reconciler
import RecordModel
import TestSupport
import Testing

@testable import Checkout
@testable import Daemon

/// Tests that a source with a shallow mirror gives the same answers as one with the whole history.
struct ShallowSourceTests {
  private let git: GitFixture
  private let folder: TemporaryFolder
  private let ids: [CommitID]

  init() throws {
    git = try GitFixture()
    folder = try TemporaryFolder()
    var ids: [CommitID] = []
    for number in 1...8 {
      ids.append(try #require(CommitID(try git.commit(["a.yaml": "x: \(number)\n"], "c\(number)"))))
    }
    // This branch begins before the commits that a shallow mirror has, and is merged into the
    // newest commit.
    try git.run("checkout", "-q", "-b", "side", ids[1].text)
    ids.append(try #require(CommitID(try git.commit(["b.yaml": "y: 1\n"], "side"))))
    try git.run("checkout", "-q", "main")
    try git.run("merge", "-q", "--no-edit", "side")
    ids.append(try #require(CommitID(try git.run("rev-parse", "HEAD"))))
    try git.run("clone", "-q", "--bare", git.path, folder.path + "/repository.git")
    self.ids = ids
  }

  private func source(_ url: String, depth: Int?) async throws -> GitConfigSource {
    let mirror = try GitMirror(
      of: try #require(try GitRemote(url)), following: "main", with: GitCredentials(),
      in: folder.path + "/mirrors-\(UUID().uuidString)", depth: depth)
    let source = GitConfigSource(mirror, trusting: TrustedSigners())
    try await source.refresh()
    return source
  }

  @Test func aPathAndAURLFollowTheBranchWhereATagHasItsName() async throws {
    let bare = folder.path + "/repository.git"
    try git.run("--git-dir", bare, "tag", "main", ids[0].text)
    let repository = try GitRepository(bare)
    let remote = try GitServers.daemon(folder.path, scratch: folder.path)
    let mirrored = try await source(remote.url, depth: nil).tip()
    #expect(mirrored == ids.last)
    #expect(try await GitConfigSource(repository, branch: "main").tip() == mirrored)
    let tag = GitConfigSource(repository, branch: "refs/tags/main")
    #expect(try await tag.tip() == ids[0])
    #expect(repository.isBranchAndTag("main") && !repository.isBranchAndTag("side"))
    // `validate`, `diff` and `--base` resolve names like this.
    #expect(try repository.resolve("main") == mirrored && repository.resolve("main^2") == ids[8])
    // The tag doesn't take the place of a deleted branch.
    let followed = GitConfigSource(repository, branch: "main")
    try git.run("--git-dir", bare, "update-ref", "-d", "refs/heads/main")
    await #expect(throws: GitError.self) { try await followed.tip() }
  }

  @Test(.slow) func itAnswersAsAWholeOne() async throws {
    let remote = try GitServers.daemon(folder.path, scratch: folder.path)
    let whole = try await source(remote.url, depth: nil)
    let tip = try await whole.tip()
    typealias Question = (GitConfigSource) async throws -> String
    let questions: [Question] = [
      { "\(try await $0.firstParents(from: tip, until: nil, limit: .max))" },
      { source in "\(try await source.firstParents(from: tip, until: ids[0], limit: .max))" },
      { source in "\(try await source.isAncestor(ids[0], of: tip))" },
      { source in "\(try await source.isAncestor(tip, of: ids[0]))" },
      { source in "\(try await source.holds(ids[0]))" },
      { source in "\(try await source.holds(CommitID(String(repeating: "f", count: 40))!))" },
      { source in "\(try await source.facts(of: ids[2]).parents)" },
      { source in "\(try await source.facts(of: ids[5]).parents)" },
      { source in "\(try await source.tree(of: ids[0]).files.map(\.path).sorted())" },
      { source in "\(try await source.commits(reachableFrom: tip, butNotFrom: ids[6]))" },
      { source in "\(try await source.resolve(ids[3].text))" },
      { source in "\(try await source.resolve(tip.text + "~5"))" },
    ]
    for (place, question) in questions.enumerated() {
      for depth in [1, 2, 4] {
        let shallow = try await source(remote.url, depth: depth)
        let isCut = try !shallow.repository.shallowCommits().isEmpty
        #expect(isCut, "there is something to leave out")
        let (answer, expected) = (try await question(shallow), try await question(whole))
        #expect(answer == expected, "question \(place) at depth \(depth)")
      }
    }
  }

  @Test func aFirstSyncNeedsNoMore() async throws {
    var remote: (url: String, port: Int, server: ServerProcess)? = try GitServers.daemon(
      folder.path, scratch: folder.path)
    let source = try await source(try #require(remote).url, depth: 4)
    let tip = try await source.tip()
    // The remote is no longer reachable.
    remote = nil
    #expect(remote == nil)
    #expect(try await source.tree(of: tip).count == 2)
    #expect(try await source.facts(of: tip).parents.count == 2)
    #expect(try await source.firstParents(from: tip, until: nil, limit: 3).count == 3)
    // Answers that need missing commits are errors, not "no".
    await #expect(throws: GitError.self) { try await source.holds(ids[3]) }
    await #expect(throws: GitError.self) { try await source.isAncestor(ids[3], of: tip) }
    await #expect(throws: GitError.self) {
      try await source.commits(reachableFrom: tip, butNotFrom: ids[6])
    }
  }
}
