import Foundation
import HostSystem
import Synchronization
import TestSupport
import Testing

@testable import Sidecar

struct DirectoryTargetTests {
  private let fixture: RenderFixture
  private let installer: OutputInstaller = OutputInstaller()
  private var out: FilePath { fixture.out }

  init() throws { fixture = try RenderFixture() }

  private func install(_ values: KeyValuePairs<String, String>, check: String? = nil) async throws {
    try await fixture.install(fixture.job(fixture.directory, check: check), values, with: installer)
  }

  /// The visible files, as `name=content`.
  private var listing: [String] {
    out.descendants.filter { !$0.description.hasPrefix("..") }
      .map { "\($0)=\(fixture.text(out / $0) ?? "?")" }
  }

  @Test func filesFollowKeysEvenBetweenFileAndDirectory() async throws {
    try await install(["._": "0", "a": "1", "b/c/d": "", "gone/x": "3"])
    #expect(listing == ["._=0", "a=1", "b/c/d=", "gone/x=3"])
    try await install(["a/x": "1", "b": "2"])
    #expect(listing == ["a/x=1", "b=2"])
    #expect((out / "gone").status == nil)
    await installer.unlock()
    try await fixture.install(fixture.job(fixture.directory), ["a/x": "1", "b": "2"])
    #expect(fixture.reloads == 2)
  }

  @Test func otherFilesAreNeverRemovedOrReplaced() async throws {
    try await install(["sub/a": "1"])
    try await fixture.shell("printf x >out/mine; printf y >out/sub/mine; ln -s .. out/up")
    try await install(["b": "2"])
    for name in ["mine", "mine/x", "sub", "up", "up/x"] {
      #expect(await failure { try await install([name: "3"]) }.contains("is in the way"), "\(name)")
    }
    #expect(listing == ["b=2", "mine=x", "sub/mine=y", "up=?"])
    #expect((fixture.root / "x").status == nil)
  }

  @Test func aKubernetesVolumeIsRefused() async throws {
    try await fixture.shell("mkdir out/..2026_01_01; ln -s ..2026_01_01 out/..data")
    #expect(await failure { try await install(["a": "1"]) }.contains("..data' was not written"))
  }

  @Test func aFailedCheckLeavesNothing() async throws {
    let check: String = #"grep -q good "$CONFIGSYNC_FILE/a""#
    try await fixture.shell("rmdir out")
    #expect(await failure { try await install(["a": "bad"], check: check) }.contains("the check"))
    #expect(out.status == nil)
    try await install(["a": "good"], check: check)
    let before: [FilePath] = out.descendants
    #expect(await failure { try await install(["a": "bad", "b": ""], check: check) } != "")
    #expect(out.descendants == before)
  }

  @Test(arguments: [
    "rm out/s/a", "printf 22 >out/s/a", "sed -i s/1/2/ out/s/a", "rm -r out/s", "rm out/..data",
    "rm -r out",
  ])
  func damageIsRepairedWithTheSameMode(_ damage: String) async throws {
    try await install(["s/a": "1"])
    try await fixture.shell("chmod 640 out/s/a")
    #expect(await !installer.poll())
    try await fixture.shell(damage)
    #expect(await installer.poll())
    try await installer.restore()
    #expect(listing == ["s/a=1"])
    #expect(FileStatus(resolving: "\(out)/s/a")?.mode == 0o640)
  }

  @Test func aPrivateSubdirectoryIsPrivateInTheVersionToo() async throws {
    try await fixture.shell("mkdir -m 700 out/s")
    try await install(["s/a": "1"])
    #expect((out / "..data/s").status?.mode == 0o700)
  }

  @Test func directoriesKeepTheirModesThroughARemoval() async throws {
    try await install(["s/a": "1"])
    try await fixture.shell("chmod 750 out; chmod 700 out/s")
    #expect(await installer.poll())
    for damage in ["true", "rm -r out"] {
      try await fixture.shell(damage)
      try await installer.restore()
      #expect([out, out / "s", out / "..data/s"].map(\.status?.mode) == [0o750, 0o700, 0o700])
    }
    try await install(["b": "1"])
    try await install(["s/a": "1"])
    #expect((out / "..data/s").status?.mode == 0o700)
  }

  @Test(.integration) func readersSeeNoGapAndNoMixture() async throws {
    try await install(["a": "0", "s/b": "0"])
    let isDone: Atomic<Bool> = Atomic(false)
    let fixture: RenderFixture = fixture
    async let faults: Int = withCheckedContinuation { continuation in
      Thread.detachNewThread {
        var faults: Int = 0
        while !isDone.load(ordering: .relaxed) {
          // The files are read in turn, so in a directory that changes at once no value is older than the last.
          let seen: [Int] = ["a", "s/b", "a"].map {
            fixture.text(fixture.out / $0).flatMap(Int.init) ?? -1
          }
          if seen[0] < 0 || seen != seen.sorted() { faults += 1 }
        }
        continuation.resume(returning: faults)
      }
    }
    let reason: String = await failure {
      for number in 1...15 { try await install(["a": "\(number)", "s/b": "\(number)"]) }
    }
    isDone.store(true, ordering: .relaxed)
    #expect(await faults == 0)
    #expect(reason == "")
  }

  @Test(arguments: ["true", "rm -r out", "mv out old; cp -a old out"])
  func aSecondWriterIsRefused(after change: String) async throws {
    try await install(["a": "1"])
    try await fixture.shell(change)
    if await installer.poll() { try await installer.restore() }
    let job: RenderJob = fixture.job(fixture.directory)
    #expect(await failure { try await fixture.install(job, ["b": "2"]) }.contains("is locked"))
    #expect(listing == ["a=1"])
    try await install(["a": "3"])
  }

  @Test func aRestrictedFileInPlaceOfALinkStaysRestricted() async throws {
    try await install(["a": "1"])
    try await fixture.shell("chmod 644 out/a; sed -i s/1/2/ out/a; chmod 600 out/a")
    try await installer.restore()
    #expect(listing == ["a=1"])
    #expect(FileStatus(resolving: "\(out)/a")?.mode == 0o600)
  }
}
