import Checkout
import Compiler
import Foundation
import GitSource
import RecordModel
import TestSupport
import Testing

@Suite(.onSeparateThreads) struct JudgedTreeTests {
  private let git: GitFixture

  init() throws {
    git = try GitFixture()
    try git.commit(["a.yaml": "x: 1\n"], "first")
    try git.commit(["a.yaml": "x: 1\ny: 2\n"], "second")
  }

  private func validate(_ revision: String?, in path: String) async throws -> JudgedTree {
    try await JudgedTree(at: revision, of: GitRepository(path), CompileCache())
  }

  @Test func onlyTheWorkingTreeIncludesUncommittedChanges() async throws {
    try git.write(["a.yaml": "x: [\n"])
    #expect(try await validate(nil, in: git.path).compilation.keySpace == nil)
    let committed: JudgedTree = try await validate("HEAD", in: git.path)
    #expect(committed.compilation.keySpace?.count == 2)
    #expect(!committed.lacksParent)
  }

  @Test func aShallowCloneReportsWhatItLacks() async throws {
    let clone: TemporaryFolder = try TemporaryFolder()
    try git.run("clone", "-q", "--depth", "1", "file://" + git.path, clone.path)
    let tip: JudgedTree = try await validate("HEAD", in: clone.path)
    #expect(tip.lacksParent)
    #expect(tip.compilation.keySpace?.count == 2)
    let error = await #expect(throws: OperationError.self) {
      try await validate("HEAD~1", in: clone.path)
    }
    #expect(error?.kind == .unknown)
    #expect(error?.description.contains("git fetch --deepen") == true)
  }
}

@Suite(.onSeparateThreads) struct SealingFolderTests {
  private let git: GitFixture

  init() throws {
    git = try GitFixture()
    try git.commit(["app/a.yaml": "x: needle\n", "app/b.yaml": "x: hay\n"], "first")
  }

  private func checkout() throws -> SealingFolder { try SealingFolder(GitRepository(git.path)) }

  @Test func pathsAreRelativeToTheRepositoryAndStayInsideIt() throws {
    let outside: TemporaryFolder = try TemporaryFolder()
    try FileManager.default.createSymbolicLink(
      atPath: git.path + "/link", withDestinationPath: outside.path)
    let checkout: SealingFolder = try checkout()
    #expect(try checkout.path(of: git.path + "/app/a.yaml") == "app/a.yaml")
    #expect(try checkout.path(of: "app/new.yaml") == "app/new.yaml")
    for name in [outside.path + "/a.yaml", git.path + "/link/a.yaml"] {
      #expect(throws: OperationError.self) { try checkout.path(of: name) }
    }
  }

  @Test func aMissingFileIsEmptyOnlyOnRequest() throws {
    let checkout: SealingFolder = try checkout()
    #expect(throws: OperationError.self) { try checkout.read("new/c.yaml") }
    #expect(try checkout.read("new/c.yaml", absence: .isEmpty).bytes.isEmpty)
    try checkout.write(Array("x: 3\n".utf8), to: "new/c.yaml")
    #expect(try checkout.read("new/c.yaml").bytes == Array("x: 3\n".utf8))
  }

  @Test func filesAreFoundByTheirContent() throws {
    #expect(try checkout().files(with: "needle").map(\.path) == ["app/a.yaml"])
  }

  @Test func invalidSettingsDifferFromAMissingPublicKey() throws {
    let missing = #expect(throws: OperationError.self) {
      try checkout().publicKeys(for: "app/a.yaml")
    }
    #expect(missing?.kind == .unknown)
    try git.write(["configsync.yaml": "apiVersion: [\n"])
    let error = #expect(throws: OperationError.self) { try checkout() }
    #expect(error?.kind == .refused)
  }
}
