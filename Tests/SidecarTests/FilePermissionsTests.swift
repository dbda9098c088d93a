import CProcess
import Foundation
import HostSystem
import Testing

@testable import Sidecar

/// Returns an ACL with read access for the user 4242, in the kernel's format.
private func acl(mask: UInt8, group: UInt8 = 0) -> [UInt8] {
  let none: [UInt8] = [0xff, 0xff, 0xff, 0xff]
  let entries: [[UInt8]] = [
    [2, 0, 0, 0], [0x01, 0, 6, 0], none, [0x02, 0, 4, 0], [0x92, 0x10, 0, 0], [0x04, 0, group, 0],
    none, [0x10, 0, mask, 0], none, [0x20, 0, 0, 0], none,
  ]
  return Array(entries.joined())
}

private func set(_ name: String, _ value: [UInt8], on path: FilePath) -> Bool {
  setxattr(path.description, name, value, value.count, 0) == 0
}

private let hasAttributes: Bool = {
  guard let fixture: RenderFixture = try? RenderFixture() else { return false }
  return withExtendedLifetime(fixture) {
    set(FilePermissions.aclName, acl(mask: 4), on: fixture.out)
      && set("user.a", [1], on: fixture.out)
  }
}()

@Suite(.enabled(if: hasAttributes, "the temporary directory supports no ACLs"))
struct FilePermissionsTests {
  private let fixture: RenderFixture
  private var file: FilePath { fixture.out / "a" }

  init() async throws {
    fixture = try RenderFixture()
    try await fixture.shell("printf old >out/a; chmod 640 out/a")
  }

  @Test func theACLAndOtherAttributesAreKeptEvenAfterARemoval() async throws {
    #expect(set(FilePermissions.aclName, acl(mask: 4), on: file))
    #expect(set("user.label", [1, 0, 2], on: file) && set("user.empty", [], on: file))
    let before: FilePermissions? = try FilePermissions(of: file)
    #expect(before?.attributes?[FilePermissions.aclName] == acl(mask: 4))
    let installer: OutputInstaller = OutputInstaller()
    try await fixture.install(fixture.job(fixture.file("a")), ["a": "1"], with: installer)
    #expect(try FilePermissions(of: file) == before)
    try await fixture.shell("rm out/a")
    try await installer.restore()
    #expect(try FilePermissions(of: file) == before)
  }

  @Test func theDefaultACLOfTheDirectoryIsNotInherited() async throws {
    #expect(set("system.posix_acl_default", acl(mask: 4), on: fixture.out))
    try await fixture.install(fixture.job(fixture.file("a")), ["a": "1"])
    #expect(try FilePermissions(of: file)?.attributes?[FilePermissions.aclName] == nil)
    #expect(file.status?.mode == 0o640)
  }

  @Test func aNewModeIsInTheACLBeforeThatIsSet() throws {
    #expect(set(FilePermissions.aclName, acl(mask: 4, group: 4), on: file))
    let next: FilePermissions = try KnownPermissions().next(
      for: file, access: FileAccess(mode: 0o600))
    #expect(next.attributes?[FilePermissions.aclName] == acl(mask: 0, group: 4))
  }

  @Test func aFileThatWasEditedAndRestrictedStaysRestricted() async throws {
    let installer: OutputInstaller = OutputInstaller()
    try await fixture.install(fixture.job(fixture.file("a")), ["a": "1"], with: installer)
    try await fixture.shell("printf 22 >out/a; chmod 600 out/a")
    try await installer.restore()
    #expect(fixture.text(file) == "1")
    #expect(file.status?.mode == 0o600)
  }
}

struct ModifiedPermissionsTests {
  /// Each case has the mode, user and group from before a modification, after it, and after the repair by root.
  private static let cases: [[[UInt32]]] = [
    [[0o644, 0, 0], [0o600, 7, 0], [0o600, 7, 0]],
    [[0o644, 0, 0], [0o660, 0, 7], [0o640, 0, 7]],
    [[0o640, 5, 5], [0o660, 5, 5], [0o640, 5, 5]],
    [[0o640, 5, 5], [0o700, 5, 5], [0o600, 5, 5]],
    [[0o640, 5, 5], [0o640, 5, 7], [0o600, 5, 5]],
    [[0o600, 5, 5], [0o600, 7, 7], [0o600, 0, 5]],
    [[0o640, 5, 5], [0o666, 7, 7], [0o640, 5, 5]],
  ]

  @Test(arguments: cases)
  func aRepairAddsNoReader(_ numbers: [[UInt32]]) {
    let states: [FilePermissions] = numbers.map {
      FilePermissions().overridden(by: FileAccess(mode: $0[0], user: $0[1], group: $0[2]))
    }
    #expect(states[0].limited(by: states[1], writer: 0) == states[2])
  }
}
