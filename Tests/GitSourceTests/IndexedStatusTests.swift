import ConfigModel
import Foundation
import HostSystem
import TestSupport
import Testing

@testable import GitSource

/// A working tree's file has an object ID only if Git, too, would take it for unchanged.
struct IndexedStatusTests {
  private let git: GitFixture

  init() throws {
    git = try GitFixture()
    try git.commit(["a.yaml": "x: 1\n"], "first")
    try setModificationTime(of: ".git/index", to: .now + 60)
  }

  private func setModificationTime(of path: String, to date: Date) throws {
    try FileManager.default.setAttributes(
      [.modificationDate: date], ofItemAtPath: git.path + "/" + path)
  }

  private func file() throws -> SourceTree.File {
    try #require(try GitRepository(git.path).workingTree().file(at: "a.yaml"))
  }

  @Test func anUnchangedFileHasTheIDOfItsBlob() throws {
    #expect(try file().objectID == git.run("rev-parse", "HEAD:a.yaml"))
    #expect(try file().bytes() == Array("x: 1\n".utf8))
  }

  @Test func anEditThatKeepsSizeAndModificationTimeIsRead() throws {
    let past: Date = Date(timeIntervalSince1970: 1_000_000_000)
    try setModificationTime(of: "a.yaml", to: past)
    try git.run("add", "a.yaml")
    try setModificationTime(of: ".git/index", to: .now + 60)
    let added: Duration? = FileStatus(path: git.path + "/a.yaml")?.changeTime
    try #require(try file().objectID != nil)
    // The file system's clock may need some milliseconds to advance.
    repeat {
      try git.write(["a.yaml": "x: 2\n"])
      try setModificationTime(of: "a.yaml", to: past)
    } while FileStatus(path: git.path + "/a.yaml")?.changeTime == added
    #expect(try file().objectID == nil)
    #expect(try file().bytes() == Array("x: 2\n".utf8))
  }

  @Test func aFileThatIsNotOlderThanTheIndexIsRead() throws {
    try setModificationTime(of: ".git/index", to: .now - 60)
    #expect(try file().objectID == nil)
  }

  @Test func aFileIsReadEvenIfItsBlobIsLost() throws {
    let listed: SourceTree.File = try file()
    let id: String = try #require(listed.objectID)
    try FileManager.default.removeItem(
      atPath: "\(git.path)/.git/objects/\(id.prefix(2))/\(id.dropFirst(2))")
    #expect(try listed.bytes() == Array("x: 1\n".utf8))
    #expect(try file().bytes() == Array("x: 1\n".utf8))
  }

  @Test func anIDKeepsItsBytesIfTheFileIsEditedLater() throws {
    let listed: SourceTree.File = try file()
    try git.write(["a.yaml": "x: 2\n"])
    #expect(try listed.objectID != nil && listed.bytes() == Array("x: 1\n".utf8))
  }

  /// `--cache-dir` stores files that have an ID, and a staged one may hold a secret by mistake.
  @Test func aStagedFileHasNoID() throws {
    try git.write(["a.yaml": "x: 2\n"])
    try git.run("add", "a.yaml")
    try setModificationTime(of: ".git/index", to: .now + 60)
    #expect(try file().objectID == nil)
  }

  @Test func newAttributesApplyOnlyToChangedFiles() throws {
    try git.commit(["a.yaml": "x: 1\r\n"], "second")
    try setModificationTime(of: ".git/index", to: .now + 60)
    try #require(try file().objectID != nil)
    try git.write([".gitattributes": "*.yaml text\n"])
    #expect(try file().bytes() == Array("x: 1\r\n".utf8))
    #expect(try git.run("add", "--all", "--dry-run") == "add '.gitattributes'")
    try git.write(["a.yaml": "x: 22\r\n"])
    #expect(try file().bytes() == Array("x: 22\n".utf8))
  }

  @Test func aSparseIndexIsRead() throws {
    try git.commit(["d/b.yaml": "x: 1\n"], "second")
    try git.run("sparse-checkout", "set", "--cone", "--sparse-index", "e")
    #expect(try GitRepository(git.path).workingTree().file(at: "d/b.yaml") != nil)
  }
}
