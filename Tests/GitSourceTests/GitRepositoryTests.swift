import ConfigModel
import Foundation
import TestSupport
import Testing

@testable import GitSource

struct GitRepositoryTests {
  /// Commits a tree object that the test has written byte by byte, and that Git would not write.
  private func commit(tree: String, in git: GitFixture) throws -> CommitID {
    let text = try git.run("commit-tree", "-m", "crafted", tree)
    return try #require(CommitID(text))
  }

  private func object(_ tree: [UInt8], in git: GitFixture) throws -> String {
    let file = git.path + "/.git/crafted"
    try Data(tree).write(to: URL(fileURLWithPath: file))
    return try git.run("hash-object", "-t", "tree", "-w", "--literally", file)
  }

  private func entry(_ mode: String, _ name: String, _ id: String) -> [UInt8] {
    let digits = Array(id)
    let bytes = stride(from: 0, to: digits.count, by: 2).map {
      UInt8(String(digits[$0...$0 + 1]), radix: 16)!
    }
    return Array("\(mode) \(name)\0".utf8) + bytes
  }

  /// Each of 60 tree objects contains the one before it twice, which makes 2^60 files.
  @Test func aTreeWithoutEndIsRefused() throws {
    let git = try GitFixture()
    let first = try #require(CommitID(try git.commit(["a.yaml": "x: 1\n"], "first")))
    var tree = try git.run("rev-parse", "HEAD^{tree}")
    for _ in 0..<60 {
      tree = try object(entry("40000", "d", tree) + entry("40000", "e", tree), in: git)
    }
    let commit = try commit(tree: tree, in: git)
    let limits = TreeLimits(entries: 1_000)
    let repository = try GitRepository(git.path, treeLimits: limits)
    #expect { try repository.tree(of: commit) } throws: { "\($0)".contains("1000 entries") }
    #expect(throws: GitError.self) { try repository.changes(from: first, to: commit) }
    #expect(try repository.tree(of: first).files.map(\.path) == ["a.yaml"])
    #expect(throws: GitError.self) { try repository.tree(of: commit) }
    // The limit applies to each of two compared trees, not to their sum.
    try git.run("mv", "a.yaml", "b.yaml")
    let second = try #require(CommitID(try git.commit([:], "second")))
    let exact = try GitRepository(git.path, treeLimits: TreeLimits(entries: 1))
    #expect(try exact.changes(from: first, to: second).count == 2)
    let narrow = try GitRepository(git.path, treeLimits: TreeLimits(pathBytes: 5))
    #expect(throws: GitError.self) { try narrow.tree(of: first) }
  }

  @Test(arguments: ["p/a.yaml", ".", "..", "/"])
  func aNameThatIsAPathIsRefused(name: String) throws {
    let git = try GitFixture()
    _ = try git.commit(["a.yaml": "x: 1\n"], "first")
    let blob = try git.run("rev-parse", "HEAD:a.yaml")
    let commit = try commit(tree: try object(entry("100644", name, blob), in: git), in: git)
    let repository = try GitRepository(git.path)
    #expect(throws: GitError.self) { try repository.tree(of: commit) }
  }

  @Test func commitsTreesAndChangesAreRead() throws {
    let git = try GitFixture()
    let first = try git.commit(["a/b.yaml": "x: 1\n", "c.txt": "one"], "first")
    let second = try git.commit(["a/b.yaml": "x: 2\n", "d/e/f.yaml": "y: 1\n"], "second")
    try git.run("rm", "-q", "c.txt")
    let third = try git.commit([:], "third")
    let repository = try GitRepository(git.path)
    #expect(try repository.resolve().text == third)
    #expect(try repository.resolve("HEAD~1").text == second)
    let tip = try #require(CommitID(third))
    let root = try #require(CommitID(first))
    #expect(try repository.firstParents(from: tip).map(\.text) == [third, second, first])
    #expect(try repository.firstParents(from: tip, until: root).map(\.text) == [third, second])
    let facts = try repository.facts(of: tip)
    #expect(facts.author.name == "Ada" && facts.subject == "third")
    #expect(facts.author.time == "2024-05-06T07:08:09+02:00")
    let tree = try repository.tree(of: tip)
    #expect(tree.files.map(\.path) == ["a/b.yaml", "d/e/f.yaml"])
    let file = try #require(tree.file(at: "a/b.yaml"))
    #expect(try file.bytes() == Array("x: 2\n".utf8))
    #expect(file.byteCount == 5)
    let changes = try repository.changes(from: root, to: tip)
    #expect(
      changes == [
        TreeChange(path: "a/b.yaml", kind: .modified), TreeChange(path: "c.txt", kind: .removed),
        TreeChange(path: "d/e/f.yaml", kind: .added),
      ])
    #expect(try repository.isAncestor(root, of: tip))
    #expect(try !repository.isAncestor(tip, of: root))
    let gone = try #require(CommitID(String(repeating: "ab", count: 20)))
    #expect(try !repository.isAncestor(gone, of: tip), "a commit that is not there")
  }

  @Test func bareRepositoriesAndFileURLsAreReadToo() throws {
    let git = try GitFixture()
    let commit = try git.commit(["a.yaml": "x: 1\n"], "first")
    let bare = git.path + ".git"
    try git.run("clone", "-q", "--bare", git.path, bare)
    defer { try? FileManager.default.removeItem(atPath: bare) }
    let repository = try GitRepository("file://" + bare)
    #expect(try repository.resolve("main").text == commit)
    #expect(throws: GitError.self) { _ = try repository.workingTree() }
  }

  @Test func whatCantBeReadIsNamed() throws {
    let folder = try TemporaryFolder()
    #expect {
      _ = try GitRepository(folder.path)
    } throws: { error in
      if case GitError.notRepository = error { true } else { false }
    }
    #expect(throws: GitError.notLocal(url: "https://example.com/x.git")) {
      _ = try GitRepository("https://example.com/x.git")
    }
    let git = try GitFixture()
    let repository = try GitRepository(git.path)
    #expect(throws: GitError.unbornBranch(name: "main")) { _ = try repository.resolve() }
    _ = try git.commit(["a": "1"], "first")
    #expect(throws: GitError.unknownRevision("nope")) { _ = try repository.resolve("nope") }
  }

  @Test func linksAndSubmodulesKeepTheirKind() throws {
    let git = try GitFixture()
    try FileManager.default.createSymbolicLink(
      atPath: git.path + "/link.yaml", withDestinationPath: "/etc/passwd")
    let commit = try git.commit(["a.yaml": "x: 1\n"], "first")
    let repository = try GitRepository(git.path)
    let tree = try repository.tree(of: try #require(CommitID(commit)))
    #expect(tree.files.map(\.kind) == [.file, .symlink])
    #expect(try repository.workingTree().files.map(\.kind) == [.file, .symlink])
  }

  @Test(arguments: [
    (
      "subject\n\nA body.\n\nSigned-off-by: Ada <a@b>\nAllow: true\n",
      ["Signed-off-by=Ada <a@b>", "Allow=true"]
    ),
    ("subject\r\n\r\nAllow: true\r\n", ["Allow=true"]),
    ("subject\n\nAllow: true \t\n", ["Allow=true"]),
    ("subject\n\nAllow: true\n\nThat was no trailer.\n", []), ("Allow: true", []),
    ("subject\n\nA body that says\nAllow: true\nin its middle.\n", []),
  ])
  func trailersAreTheEndOfAMessage(message: String, expected: [String]) throws {
    let git = try GitFixture()
    let commit = try #require(CommitID(try git.commit(["a": "1"], message)))
    let trailers = try GitRepository(git.path).facts(of: commit).trailers
    #expect(trailers.map { "\($0.key)=\($0.value)" } == expected)
  }

  /// A tree that is derived from the one before it equals the tree that another `GitRepository`
  /// reads as a whole.
  @Test func treesThatAreMadeFromEachOtherAreWhole() throws {
    let git = try GitFixture()
    let steps: [[String: String?]] = [
      ["a/b.yaml": "x: 1\n", "a/c/d.yaml": "y: 1\n", "e": "1"],
      ["a/b.yaml": "x: 2\n"],
      ["a/c/d.yaml": nil, "a/c": "a file where a folder was"],
      ["e": nil, "e/f/g": "a folder where a file was", "a/b": "beside b.yaml"],
      ["a/b.yaml": nil, "a/b": nil, "a/c": nil],
      ["a/b.yaml": "x: 1\n", "a/c/d.yaml": "y: 1\n", "e/f/g": nil, "e": "1"],
    ]
    let repository = try GitRepository(git.path)
    var last = SourceTree([])
    for (number, step) in steps.enumerated() {
      for case (let path, nil) in step { try git.run("rm", "-q", path) }
      let written = step.compactMapValues(\.self)
      let commit = try #require(CommitID(try git.commit(written, "\(number)")))
      let tree = try repository.tree(of: commit)
      let anew = try GitRepository(git.path).tree(of: commit)
      #expect(tree.differences(from: anew).isEmpty)
      #expect(try tree.files.map { try $0.bytes() } == anew.files.map { try $0.bytes() })
      #expect(!tree.differences(from: last).isEmpty)
      last = tree
    }
    #expect(last.files.map(\.path) == ["a/b.yaml", "a/c/d.yaml", "e"])
  }

  @Test func textsOfACommitAreInItsOwnEncoding() throws {
    let git = try GitFixture()
    let tree = try git.run("write-tree")
    let person = "J\u{fc}rgen <j@example.com> 1700000000 +0100"
    let text =
      "tree \(tree)\nauthor \(person)\ncommitter \(person)\nencoding ISO-8859-1\n\nGr\u{f6}\u{df}e\n"
    let folder = try TemporaryFolder()
    let file = folder.path + "/commit"
    try #require(text.data(using: .isoLatin1)).write(to: URL(fileURLWithPath: file))
    let id = try git.run("hash-object", "-t", "commit", "-w", file)
    let facts = try GitRepository(git.path).facts(of: #require(CommitID(id)))
    #expect(facts.subject == "Gr\u{f6}\u{df}e" && facts.author.name == "J\u{fc}rgen")
  }

  @Test func theWorkingTreeIsWhatGitWouldCommit() throws {
    let git = try GitFixture()
    _ = try git.commit(
      [
        "kept/a.yaml": "a: 1\n", "left/b.yaml": "b: 1\n", "tracked.tmp": "c: 1\n",
        "gone.yaml": "d: 1\n", "crlf.yaml": "e: 1\n", "wide.yaml": "f: 1\n",
      ], "first")
    try git.write([
      ".gitignore": "*.tmp\n", "new.tmp": "no", "crlf.yaml": "e: 2\r\n",
      ".gitattributes": "crlf.yaml text\nwide.yaml working-tree-encoding=UTF-16\n",
    ])
    try Data([0xff, 0xfe] + Array("f: ü\n".utf16).flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] })
      .write(to: URL(fileURLWithPath: git.path + "/wide.yaml"))
    // Of two submodules that are not checked out, one has lost its folder.
    let head = try git.run("rev-parse", "HEAD")
    for name in ["parts", "gone"] {
      try git.run("update-index", "--add", "--cacheinfo", "160000,\(head),\(name)")
    }
    try FileManager.default.createDirectory(
      atPath: git.path + "/parts", withIntermediateDirectories: false)
    try FileManager.default.removeItem(atPath: git.path + "/gone.yaml")
    // A file that a sparse checkout leaves out still belongs to the tree.
    try git.run("update-index", "--skip-worktree", "left/b.yaml")
    try FileManager.default.removeItem(atPath: git.path + "/left/b.yaml")
    let tree = try GitRepository(git.path).workingTree()
    try git.run("add", "-A")
    let written = try git.run("write-tree")
    let listed = try git.run("ls-tree", "-r", "--name-only", written)
    #expect(tree.files.map(\.path) == listed.split(separator: "\n").map(String.init))
    for (path, text) in [
      ("left/b.yaml", "b: 1\n"), ("tracked.tmp", "c: 1\n"), ("crlf.yaml", "e: 2\n"),
      ("wide.yaml", "f: ü\n"),
    ] {
      #expect(try tree.file(at: path)?.bytes() == Array(text.utf8), "\(path)")
    }
  }

  @Test func theWorkingTreeHasUncommittedFilesAndNoIgnoredOnes() throws {
    let git = try GitFixture()
    _ = try git.commit([".gitignore": "*.tmp\n", "a.yaml": "x: 1\n"], "first")
    try git.write(["a.yaml": "x: 2\n", "b.tmp": "no", "new/c.yaml": "y: 1\n"])
    // With a split index, Git keeps most entries in a second file.
    try git.run("update-index", "--split-index")
    let tree = try GitRepository(git.path).workingTree()
    #expect(tree.files.map(\.path) == [".gitignore", "a.yaml", "new/c.yaml"])
    #expect(try tree.file(at: "a.yaml")?.bytes() == Array("x: 2\n".utf8))
  }

}
