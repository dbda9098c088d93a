import Foundation
import HostSystem
import TestSupport
import Testing

@Suite(.onSeparateThreads) struct GitIgnoreTests {
  private let git: GitFixture

  init() throws { git = try GitFixture() }

  private func changes(in tree: String = ".") throws -> [Substring] {
    try git.run("-C", tree, "status", "--porcelain", "-uall").split(separator: "\n")
  }

  @Test func aDirectoryWithOnlyOurFilesIgnoresThemButNotLaterOnes() throws {
    try git.write(["data/master.key": "k", "data/member1/log": "l"])
    try GitIgnore.ignore(["master.key", "member*"], in: git.path + "/data")
    #expect(try changes().isEmpty)
    #expect(FileStatus(path: git.path + "/data/.gitignore") != nil)
    try git.write(["data/notes.md": "n"])
    #expect(try changes() == ["?? data/notes.md"])
  }

  @Test func theUsersFilesStayVisibleAndUnchanged() throws {
    try git.commit([".gitignore": "*.tmp"], "Start")
    try git.write(["master.key": "k", "api.yaml": "a", "other/master.key": "o"])
    for _ in 1...2 { try GitIgnore.ignore(["master.key"], in: git.path) }
    #expect(try changes() == ["?? api.yaml", "?? other/master.key"])
    let rules: String = try String(contentsOfFile: git.path + "/.git/info/exclude", encoding: .utf8)
    #expect(rules.ranges(of: "/master.key").count == 1)
  }

  @Test func aFileNameIsNoPattern() throws {
    try git.write(["a [1]/*.key ": "k", "a [1]/b.key": "b"])
    try GitIgnore.ignore(file: git.path + "/a [1]/*.key ")
    #expect(try changes() == ["?? \"a [1]/b.key\""])
  }

  @Test func aLinkedWorkTreeIsCovered() throws {
    try git.commit(["a": "a"], "Start")
    try git.run("worktree", "add", "-q", "../linked")
    try git.write(["../linked/ca.key": "k", "../linked/ca.pem": "c"])
    try GitIgnore.ignore(file: git.path + "/../linked/ca.key")
    #expect(try changes(in: "../linked") == ["?? ca.pem"])
  }
}
