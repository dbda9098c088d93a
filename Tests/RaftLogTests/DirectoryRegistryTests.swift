import Foundation
import Raft
import RaftLog
import TestSupport
import Testing

struct DirectoryRegistryTests {
  private let registry = DirectoryRegistry(
    origin: .bootstrap, directories: [MemberID(0xb): DirectoryID(0xff), MemberID(0xa): .unknown])

  @Test func theFileHasItsDocumentedLayout() throws {
    let folder = try TemporaryFolder()
    #expect(try DirectoryRegistry.read(in: folder.path, disk: FileDisk()) == nil)
    try registry.write(in: folder.path, disk: FileDisk())
    let text = try String(contentsOfFile: folder.path + "/directories", encoding: .utf8)
    #expect(text.hasPrefix("configsync directories 1\norigin bootstrap\na 0\nb ff\ncrc "))
    #expect(try DirectoryRegistry.read(in: folder.path, disk: FileDisk()) == registry)
  }

  @Test(arguments: [("b ff", "b fe"), ("b ff", "b zz"), ("a 0\n", ""), ("bootstrap", "other")])
  func aChangedFileIsCorrupt(right: String, wrong: String) throws {
    let folder = try TemporaryFolder()
    let path: String = folder.path + "/directories"
    try registry.write(in: folder.path, disk: FileDisk())
    try String(contentsOfFile: path, encoding: .utf8).replacing(right, with: wrong)
      .write(toFile: path, atomically: false, encoding: .utf8)
    #expect(throws: LogError.self) { try DirectoryRegistry.read(in: folder.path, disk: FileDisk()) }
  }

  @Test func aPendingIdentityIsNoIdentityUntilItIsAdmitted() throws {
    let folder = try TemporaryFolder()
    let identity = DirectoryIdentity(ids: LogIdentity(cluster: 1, member: MemberID(2)), name: "a")
    try identity.keep(in: folder.path, disk: FileDisk(), as: .pending)
    #expect(try DirectoryIdentity.read(in: folder.path) == nil)
    #expect(try DirectoryIdentity.read(in: folder.path, as: .pending) == identity)
    try identity.keep(in: folder.path, disk: FileDisk())
    #expect(try DirectoryIdentity.read(in: folder.path) == identity)
    #expect(try DirectoryIdentity.read(in: folder.path, as: .pending) == nil)
  }
}
