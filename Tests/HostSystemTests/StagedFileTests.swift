import Foundation
import HostSystem
import TestSupport
import Testing

struct StagedFileTests {
  private let directory: TemporaryFolder
  private var file: String { directory.path + "/file" }

  init() throws { directory = try TemporaryFolder() }

  private func names() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: directory.path).sorted()
  }

  private func content() throws -> String { try String(contentsOfFile: file, encoding: .utf8) }

  private func mode() throws -> Int? {
    try FileManager.default.attributesOfItem(atPath: file)[.posixPermissions] as? Int
  }

  @Test func aNewFileIsPrivateAndAppearsAtTheCommit() throws {
    let staged: StagedFile = try StagedFile(Array("key".utf8), creating: file)
    #expect(try !names().contains("file"))
    try staged.commit()
    #expect(try names() == ["file"])
    #expect(try content() == "key")
    #expect(try mode() == 0o600)
  }

  @Test func creatingNeverReplacesAFile() throws {
    let late: StagedFile = try StagedFile(Array("second".utf8), creating: file)
    try StagedFile(Array("first".utf8), creating: file).commit()
    #expect(throws: FileProblem.self) { try late.commit() }
    #expect(throws: FileProblem.self) { try StagedFile([], creating: file) }
    #expect(try content() == "first")
  }

  @Test func creatingDoesNotFollowASymbolicLink() throws {
    try FileManager.default.createSymbolicLink(atPath: file, withDestinationPath: "other")
    #expect(throws: FileProblem.self) { try StagedFile([], creating: file).commit() }
    #expect(try names() == ["file"])
  }

  @Test func aStagingPathOfAnotherWriterIsLeftAlone() throws {
    let first: StagedFile = try StagedFile(
      Array("first".utf8), creating: file, stagingPath: file + ".part")
    #expect(throws: FileProblem.self) {
      try StagedFile([], creating: file, stagingPath: first.path)
    }
    try first.commit()
    #expect(try content() == "first")
  }

  @Test func anAbandonedFileLeavesNothingBehind() throws {
    _ = try StagedFile([1], creating: file)
    _ = try StagedFile([1], for: file, .ownerOnly)
    #expect(try names().isEmpty)
  }

  @Test func aReplacementKeepsTheModeUnlessOneIsGiven() throws {
    try StagedFile([], for: file, FileAccess(mode: 0o644)).commit()
    try StagedFile(Array("next".utf8), for: file, FileAccess()).commit()
    #expect(try content() == "next")
    #expect(try mode() == 0o644)
    try StagedFile([], for: file, .ownerOnly).commit()
    #expect(try mode() == 0o600)
  }
}
