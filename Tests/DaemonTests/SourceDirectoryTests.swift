import Compiler
import Foundation
import GitSource
import Reconciler
import RecordModel
import TestSupport
import Testing

@testable import Checkout
@testable import Daemon

/// Tests of the source in `teams/a`, in a repository that also has `teams/b`.
struct SourceDirectoryTests {
  private static let header: String = "apiVersion: configsync/v1\n"

  private let git: GitFixture
  private let directory: SourceDirectory
  private let first: String

  init() throws {
    git = try GitFixture()
    directory = try #require(SourceDirectory("teams/a"))
    try git.commit(["README.md": "Before the source\n"], "Start")
    first = try git.commit(
      [
        "teams/a/configsync.yaml": Self.header, "teams/a/app.yaml": "x: 1\n",
        "teams/b/configsync.yaml": Self.header, "teams/b/app.yaml": "y: 1\n",
      ], "Add both")
  }

  private func open() throws -> GitRepository { try GitRepository(git.path, directory: directory) }

  private func codes(at revision: String?, since base: String? = nil) async throws -> [String] {
    try await JudgedTree(at: revision, of: open(), since: base, CompileCache())
      .compilation.diagnostics.filter { $0.severity == .error }.map(\.code.rawValue)
  }

  @Test func pathsAreNormalizedOrRefused() {
    #expect(SourceDirectory("./teams//a/") == directory)
    #expect(SourceDirectory(".") == .root)
    for path in ["/teams/a", "../a", "teams/../a", ".git/hooks", "a\nb"] {
      #expect(SourceDirectory(path) == nil)
    }
    #expect(directory.relative("teams/a/app.yaml") == "app.yaml")
    #expect(directory.relative("teams/ab/app.yaml") == nil)
  }

  @Test func onlyTheDirectoryIsRead() throws {
    try git.write(["teams/a/new.yaml": "z: 1\n", "teams/ab/new.yaml": "z: 1\n"])
    let repository: GitRepository = try open()
    #expect(
      try repository.tree(of: repository.resolve()).files.map(\.path) == [
        "app.yaml", "configsync.yaml",
      ])
    #expect(
      try repository.workingTree().files.map(\.path) == ["app.yaml", "configsync.yaml", "new.yaml"])
  }

  @Test func commitsOfOtherDirectoriesAreSkipped() async throws {
    let source: GitConfigSource = GitConfigSource(try open())
    try git.commit(["teams/b/app.yaml": "y: [\n"], "Break b")
    #expect(try await source.tip().text == first)
    let own: String = try git.commit(["teams/a/app.yaml": "x: 2\n"], "Change a")
    let empty: String = try git.commit([:], "Approve")
    try git.commit(["teams/b/app.yaml": "y: 2\n"], "Fix b")
    let tip: CommitID = try await source.tip()
    #expect(
      try await source.firstParents(from: tip, until: nil, limit: 9).map(\.text) == [
        empty, own, first,
      ])
    #expect(try await source.facts(of: source.resolve(own)).parents.map(\.text) == [first])
    #expect(try await codes(at: "HEAD", since: "HEAD^") == [])
  }

  @Test func signaturesAreNeededForEveryCommitThatContributes() async throws {
    try git.run("checkout", "-q", "-b", "other")
    try git.commit(["teams/b/app.yaml": "y: 2\n"], "Change b")
    try git.run("checkout", "-q", "-b", "topic", "main")
    let own: String = try git.commit(["teams/a/app.yaml": "x: 2\n"], "Change a")
    try git.commit(["README.md": "Changed\n"], "Document")
    try git.run("checkout", "-q", "main")
    try git.run("merge", "-q", "--no-ff", "-m", "Merge b", "other")
    try git.run("merge", "-q", "--no-ff", "-m", "Merge a", "topic")
    let source: GitConfigSource = GitConfigSource(try open())
    let tip: CommitID = try await source.tip()
    #expect(
      try await source.commits(reachableFrom: tip, butNotFrom: CommitID(first)).map(\.text) == [
        own, tip.text,
      ])
  }

  @Test func aTrailerOfAnotherDirectoryWaivesNothing() async throws {
    try git.run("rm", "-q", "teams/a/app.yaml")
    try git.commit([:], "Delete all keys of a")
    try git.commit(["teams/b/app.yaml": "y: 2\n"], "Change b\n\nConfigsync-Allow-Prune: true")
    #expect(try await codes(at: "HEAD", since: first) == ["prune.empty"])
  }

  @Test(arguments: ["teams/missing", "teams", "link", "README.md"])
  func aPathWithoutSettingsIsAnError(path: String) async throws {
    try FileManager.default.createSymbolicLink(
      atPath: git.path + "/link", withDestinationPath: "teams/a")
    try git.commit([:], "Link")
    let repository = try GitRepository(git.path, directory: #require(SourceDirectory(path)))
    await #expect(throws: GitError.noSource(directory: path)) {
      try await GitConfigSource(repository).tip()
    }
    await #expect(throws: OperationError.self) {
      try await JudgedTree(at: nil, of: repository, CompileCache())
    }
  }

  @Test func aShallowCloneThatEndsInOtherCommitsHasNoTip() async throws {
    try git.commit(["teams/b/app.yaml": "y: 2\n"], "Change b")
    try git.run("clone", "-q", "--depth=1", "file://" + git.path, git.path + "-shallow")
    let source = GitConfigSource(try GitRepository(git.path + "-shallow", directory: directory))
    await #expect(throws: GitError.self) { try await source.tip() }
  }

  @Test func attributesAboveTheDirectoryApply() async throws {
    try git.write([".gitattributes": "teams/a/app.yaml filter=unset-here\n"])
    #expect(try await codes(at: nil) == ["file.converted"])
    try git.commit(["teams/a/app.yaml": "x: 2\n"], "Filter")
    #expect(try await codes(at: "HEAD") == ["file.converted"])
    try git.commit(["teams/a/.gitattributes": "app.yaml -filter\n"], "Exempt")
    #expect(try await codes(at: "HEAD") == [])
  }

  @Test func aProposalWritesIntoTheDirectory() throws {
    let repository: GitRepository = try open()
    let tip: CommitID = try repository.resolve()
    let file = SourceTree.File(path: "app.yaml", byteCount: 5) { Array("x: 5\n".utf8) }
    let tree: String = try repository.writeTree(
      repository.tree(of: tip).applying([(file.path, file)]), onto: tip)
    let written: CommitID = try repository.commit(
      .tree(tree), onto: tip, by: "ada", message: "Edit")
    #expect(try git.run("diff", "--name-only", "HEAD", written.text) == "teams/a/app.yaml")
  }

  @Test func aPullRequestIsCheckedForItsOwnDirectory() async throws {
    let scratch: TemporaryFolder = try TemporaryFolder()
    let clone = try BranchClone(
      of: git.path, with: nil, in: scratch.path + "/clone", directory: directory)
    let check = MergeCheck(
      clone: clone, context: "c", signers: TrustedSigners(), requiresSignatures: false,
      cache: CompileCache())
    func status() async throws -> String {
      let tip: CommitID = try await clone.fetch(following: "main").tip
      let status: CommitStatus = try await check.result(
        of: clone.repository.resolve("topic"), into: tip,
        given: SourceFacts(live: CommitID(first))
      ).status
      return "\(status.state): \(status.description)"
    }
    try git.run("checkout", "-q", "-b", "topic")
    try git.commit(["teams/b/app.yaml": "y: [\n"], "Break b")
    #expect(try await status() == "success: no changes in teams/a")
    try git.commit(["teams/a/app.yaml": "x: [\n"], "Break a")
    #expect(try await status().contains(#/^failure: .* \(teams/a/app.yaml:/#))
    try git.run("rm", "-q", "-r", "teams/a")
    try git.commit([:], "Remove a")
    #expect(try await status() == "failure: teams/a/configsync.yaml is missing")
  }

  @Test func aWebhookReachesEveryDirectoryOfItsRepository() throws {
    let text: String =
      Self.header + """
        sources:
          - {name: a, url: /repository, path: ./teams/a/}
          - {name: b, url: /repository, path: teams/b}
          - {name: c, url: /other, path: teams/b}

        """
    let file: DaemonFile = try #require(
      DaemonFileReader.read(Array(text.utf8), named: "run.yaml").file)
    #expect(file.sources[0].directory == directory)
    #expect(file.sourcesNotified(byHookOf: "a") == ["a", "b"])
    let invalid: String = text.replacing("./teams/a/", with: "../a")
    #expect(
      DaemonFileReader.read(Array(invalid.utf8), named: "run.yaml").diagnostics.map(
        \.span.start.line) == [3])
  }
}
