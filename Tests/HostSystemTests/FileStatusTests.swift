import Foundation
import HostSystem
import TestSupport
import Testing

struct FileStatusTests {
  @Test func aLinkDiffersFromItsTarget() throws {
    let directory: TemporaryFolder = try TemporaryFolder()
    let path: String = directory.path + "/link"
    try StagedFile([1, 2, 3], creating: directory.path + "/file").commit()
    try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: "file")
    let file: FileStatus = try #require(FileStatus(path: directory.path + "/file"))
    let link: FileStatus = try #require(FileStatus(path: path))
    #expect(file.kind == .file && file.byteCount == 3)
    #expect(link.kind == .symbolicLink && !link.isSameFile(as: file))
    #expect(FileStatus(resolving: path)?.isSameFile(as: file) == true)
    #expect(FileStatus(path: directory.path)?.kind == .directory)
    #expect(FileStatus(path: directory.path + "/missing") == nil)
  }
}
