import ConfigModel
import Foundation
import TestSupport
import Testing

@testable import GitSource

/// Tests that a mirror's files stay bounded, and that a corrupt mirror is fetched again.
struct MirrorMaintenanceTests {
  /// A repository behind a Git server.
  private final class Origin {
    let git: GitFixture
    private let served: TemporaryFolder
    private let scratch: TemporaryFolder
    private let server: Any
    private let url: String

    init() throws {
      git = try GitFixture()
      served = try TemporaryFolder()
      scratch = try TemporaryFolder()
      try git.commit(["a.yaml": "x: 0\n", "b.yaml": "y: 0\n"], "First")
      let remote = try GitServers.daemon(served.path, scratch: scratch.path)
      server = remote
      url = remote.url
      try setReachable(true)
    }

    func setReachable(_ isReachable: Bool) throws {
      let link: String = served.path + "/repository.git"
      guard isReachable else { return try FileManager.default.removeItem(atPath: link) }
      try FileManager.default.createSymbolicLink(
        atPath: link, withDestinationPath: git.path + "/.git")
    }

    func mirror(following revision: String = "main") throws -> GitMirror {
      try GitMirror(
        of: try #require(try GitRemote(url)), following: revision, with: GitCredentials(),
        in: scratch.path + "/mirrors")
    }
  }

  /// Shell commands that corrupt a mirror's repository.
  private static let corruptions: [String] = [
    "truncate -s 0 refs/configsync/*", "truncate -s 0 HEAD config", "echo '[[' >config",
    "echo junk >packed-refs", "echo junk >shallow", "truncate -s 40 objects/pack/*.pack",
    "truncate -s 0 objects/pack/*.idx", "rm objects/pack/*.pack", "rm -r objects",
    "truncate -s 0 ../kind", "touch refs/configsync/incoming.lock",
  ]

  private func corrupt(_ path: String, by command: String) throws {
    let result = try execute("sh", ["-c", "cd \"$0\" && chmod -R u+w . && " + command, path])
    try #require(result.status == 0, "\(result.output)")
  }

  private func content(of file: String, in mirror: GitMirror) throws -> String {
    let tip: CommitID = try #require(try mirror.tip())
    let found: SourceTree.File = try #require(try mirror.repository.tree(of: tip).file(at: file))
    return String(decoding: try found.bytes(), as: UTF8.self)
  }

  @Test(.integration, arguments: corruptions, [true, false])
  func aCorruptMirrorIsFetchedAgain(command: String, whileOpen: Bool) async throws {
    let origin = try Origin()
    var mirror: GitMirror? = try origin.mirror()
    _ = try await mirror?.fetch()
    let path: String = try #require(mirror?.repository.path)
    if !whileOpen { mirror = nil }
    try corrupt(path, by: command)
    let pushed: String = try origin.git.commit(["a.yaml": "x: 1\n"], "Second")
    let reopened: GitMirror = try mirror ?? origin.mirror()
    #expect(try await reopened.fetch().text == pushed)
    #expect(try content(of: "a.yaml", in: reopened) == "x: 1\n")
    #expect(try content(of: "b.yaml", in: reopened) == "y: 0\n")
  }

  /// A fetch with nothing new succeeds although an old pack is gone. Only a read notices.
  @Test func aFailedReadRepairsTheMirror() async throws {
    let origin = try Origin()
    let mirror: GitMirror = try origin.mirror()
    _ = try await mirror.fetch()
    let first: String = try execute(
      "sh", ["-c", "cd \"$0\" && ls objects/pack/*", mirror.repository.path]
    ).output
    try origin.git.commit(["a.yaml": "x: 1\n"], "Second")
    _ = try await mirror.fetch()
    #expect(try await !mirror.repair())
    try corrupt(mirror.repository.path, by: "rm " + first.replacing("\n", with: " "))
    mirror.repository.closeFiles()
    #expect(throws: GitError.self) { try content(of: "b.yaml", in: mirror) }
    #expect(try await mirror.repair())
    #expect(try content(of: "b.yaml", in: mirror) == "y: 0\n")
  }

  @Test func aCorruptMirrorServesItsCommitWhileGitIsDown() async throws {
    let origin = try Origin()
    let mirror: GitMirror = try origin.mirror()
    _ = try await mirror.fetch()
    try corrupt(mirror.repository.path, by: "truncate -s 0 refs/configsync/incoming")
    try origin.setReachable(false)
    for _ in 0..<2 {
      await #expect(throws: GitError.self) { try await mirror.fetch() }
      #expect(try content(of: "a.yaml", in: mirror) == "x: 0\n")
    }
    try origin.setReachable(true)
    let pushed: String = try origin.git.commit(["a.yaml": "x: 1\n"], "Second")
    #expect(try await mirror.fetch().text == pushed)
  }

  @Test func checksBackOffUntilAPollSucceeds() {
    var schedule = IntegritySchedule()
    let start: ContinuousClock.Instant = .now
    let due: [Int] = (0..<20).filter { schedule.noteFailure(at: start + .seconds($0)) }
    #expect(due == [0, 1, 3, 7, 15])
    schedule.noteSuccess()
    let isDue: Bool = schedule.noteFailure(at: start + .seconds(20))
    #expect(isDue)
  }

  /// Each `apply` opens the mirror, fetches once and exits.
  @Test(.integration) func shortLivedProcessesRepack() async throws {
    let origin = try Origin()
    for number in 1...GitMirror.packLimit + 2 {
      try origin.git.commit(["a.yaml": "x: \(number)\n"], "Change")
      let mirror: GitMirror = try origin.mirror()
      _ = try await mirror.fetch()
      #expect(await mirror.packCount < GitMirror.packLimit)
      #expect(try content(of: "a.yaml", in: mirror) == "x: \(number)\n")
    }
  }

  @Test func onlyTheLatestUnusedMirrorsOfCommitsAndTagsAreKept() async throws {
    let origin = try Origin()
    let branch: String = try await Self.fetchOnce(origin.mirror())
    let inUse: GitMirror = try origin.mirror(following: origin.git.run("rev-parse", "HEAD"))
    _ = try await inUse.fetch()
    var pinned: [String] = []
    for number in 0..<GitMirror.pinnedMirrorLimit + 2 {
      let commit: String = try origin.git.commit(["a.yaml": "x: \(number)\n"], "Change")
      try origin.git.run("tag", "v\(number)")
      let revision: String = number.isMultiple(of: 2) ? commit : "v\(number)"
      pinned.append(try await Self.fetchOnce(origin.mirror(following: revision)))
    }
    #expect(pinned.filter(FileManager.default.fileExists) == Array(pinned.dropFirst(2)))
    #expect([branch, inUse.repository.path].allSatisfy(FileManager.default.fileExists))
  }

  /// Fetches, and returns the path of the mirror's repository.
  private static func fetchOnce(_ mirror: GitMirror) async throws -> String {
    _ = try await mirror.fetch()
    return mirror.repository.path
  }

  @Test func closedPacksAreOpenedOnDemand() async throws {
    let origin = try Origin()
    let mirror: GitMirror = try origin.mirror()
    let tree: SourceTree = try await mirror.repository.tree(of: mirror.fetch())
    mirror.repository.closeFiles()
    let maps: String = try String(contentsOfFile: "/proc/self/maps", encoding: .utf8)
    #expect(!maps.contains(mirror.repository.path))
    #expect(try tree.file(at: "a.yaml")?.bytes() == Array("x: 0\n".utf8))
  }

  @Test func onlyAbandonedScratchDirectoriesAreRemoved() throws {
    let parent = try TemporaryFolder()
    let live = try ScratchFolder(in: parent.path)
    let (abandoned, foreign) = (parent.path + "/configsync-scratch-1", parent.path + "/other")
    for path in [abandoned, foreign] {
      try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
    }
    ScratchFolder.removeAbandoned(in: parent.path)
    let exists: [Bool] = [live.path, abandoned, foreign].map(FileManager.default.fileExists)
    #expect(exists == [true, false, true])
    withExtendedLifetime(live) {}
  }
}
