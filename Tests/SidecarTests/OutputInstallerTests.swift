import ConfigSyncClient
import Foundation
import HostSystem
import Logging
import Testing

@testable import Sidecar

/// Tests of checks, reloads and repairs, on real files.
struct OutputInstallerTests {
  private let fixture: RenderFixture
  private let installer: OutputInstaller = OutputInstaller()
  private var out: FilePath { fixture.out }

  init() throws { fixture = try RenderFixture() }

  @Test func aFileThatIsRightCausesNoReloadUnlessAskedFor() async throws {
    var job: RenderJob = fixture.job(fixture.file("a"))
    try await fixture.install(job, ["a": "1"], with: installer)
    let written: FileStatus? = (out / "a").status
    try await fixture.install(job, ["a": "1", "unused": "2"], with: installer)
    try await fixture.install(job, ["a": "1"])
    #expect(fixture.reloads == 1)
    job.commands.initialReload = .always
    try await fixture.install(job, ["a": "1"], with: installer)
    try await fixture.install(job, ["a": "1"])
    #expect(fixture.reloads == 2)
    #expect((out / "a").status == written)
  }

  @Test func aFailedReloadIsRememberedByTheNextProcess() async throws {
    let job: RenderJob = fixture.job(fixture.file("a"))
    try await fixture.shell("touch broken")
    #expect(await failure { try await fixture.install(job, ["a": "1"]) }.contains("the command"))
    try await fixture.shell("rm broken")
    for _ in 0..<2 { try await fixture.install(job, ["a": "1"]) }
    #expect(fixture.reloads == 2)
    #expect(out.children == ["a"])
  }

  @Test func outputsShareOneCheckAndOneReload() async throws {
    var key: RenderOutput = fixture.file("key")
    key.name = "KEY"
    let job: RenderJob = fixture.job(
      fixture.file("cert"), key, check: #"cmp "$CONFIGSYNC_FILE_1" "$CONFIGSYNC_FILE_KEY""#)
    try await fixture.install(job, ["cert": "1", "key": "1"], with: installer)
    for values: KeyValuePairs<String, String> in [
      ["cert": "2", "key": "1"], ["cert": "2", "key": "3"],
    ] {
      let reason: String = await failure { try await fixture.install(job, values, with: installer) }
      #expect(reason.contains("\(out)/cert \(out)/key differ"))
      #expect(out.children.map { fixture.text(out / $0) } == ["1", "1"])
    }
    try await fixture.install(job, ["cert": "2", "key": "2"], with: installer)
    #expect(out.children.map { fixture.text(out / $0) } == ["2", "2"])
    #expect(fixture.reloads == 2)
  }

  @Test func anOutputThatCannotBeReplacedRollsBackTheOthers() async throws {
    try await fixture.shell("printf old >out/a")
    let job: RenderJob = fixture.job(
      fixture.file("a"), fixture.file("b"), fixture.file("c"), check: "mkdir '\(out)/c'")
    let reason: String = await failure {
      try await fixture.install(job, ["a": "1", "b": "1", "c": "1"])
    }
    #expect(reason.contains("can't replace"))
    #expect(fixture.text(out / "a") == "old")
    #expect((out / "b").status == nil)
    #expect(fixture.reloads == 0)
  }

  @Test(arguments: [
    "rm out/a", "printf 22 >out/a", "rm out/a; printf 2 >out/a; chmod 666 out/a",
  ])
  func aRemovedOrEditedFileReturnsWithItsPermissions(_ damage: String) async throws {
    let job: RenderJob = fixture.job(fixture.file("a"))
    try await fixture.install(job, ["a": "1"], with: installer)
    try await fixture.shell("chmod 640 out/a")
    #expect(await !installer.poll())
    try await fixture.shell(damage)
    #expect(await installer.poll())
    try await fixture.install(job, ["a": "1"], with: installer)
    #expect(fixture.text(out / "a") == "1")
    #expect((out / "a").status?.mode == 0o640)
    #expect(await !installer.poll())
    #expect(fixture.reloads == 2)
  }

  @Test func aConfiguredModeIsEnforced() async throws {
    let job: RenderJob = fixture.job(fixture.file("a", access: FileAccess(mode: 0o640)))
    try await fixture.install(job, ["a": "1"], with: installer)
    try await fixture.shell("chmod 644 out/a")
    #expect(await installer.poll())
    try await installer.restore()
    #expect((out / "a").status?.mode == 0o640)
  }

  @Test func theLastGoodContentReturnsWhileNewerKeysAreRejected() async throws {
    let job: RenderJob = fixture.job(fixture.file("a"), check: #"grep -q good "$CONFIGSYNC_FILE""#)
    var settings: ConsumerSettings = ConsumerSettings(endpoints: [], prefix: "/")
    settings.logger.logLevel = .critical
    let service: RenderService = RenderService(job: job, settings: settings)
    try await service.use(fixture.keys(["a": "good"]))
    try await fixture.shell("rm out/a")
    #expect(
      await failure { try await service.use(fixture.keys(["a": "bad"])) }.contains("the check"))
    #expect(fixture.text(out / "a") == "good")
  }

  @Test func aCommandThatConsumesTheFileDoesNotLoop() async throws {
    var job: RenderJob = fixture.job(fixture.file("a"))
    job.commands.reload = #"rm "$CONFIGSYNC_FILE""#
    try await fixture.install(job, ["a": "1"], with: installer)
    #expect(await installer.poll())
    try await fixture.install(job, ["a": "1"], with: installer)
    #expect(await !installer.poll())
  }

  @Test func theRemovedTargetOfALinkIsWrittenAgain() async throws {
    try await fixture.shell("ln -s ../real out/a")
    try await fixture.install(fixture.job(fixture.file("a")), ["a": "1"])
    #expect(fixture.text(fixture.root / "real") == "1")
    #expect((out / "a").status?.kind == .symbolicLink)
  }

  @Test func theLongestFileNameWorks() async throws {
    let name: String = String(repeating: "n", count: 255)
    try await fixture.install(fixture.job(fixture.file(name)), [name: "1"])
    #expect(out.children == [name])
  }

  @Test func preparingRemovesOnlyLeftoversOfACrash() async throws {
    let target: FileTarget = FileTarget(path: "\(out)/a", bytes: [], access: FileAccess())
    let staged: any StagedOutput = try target.stage(keeping: KnownPermissions())
    try await fixture.shell("touch out/.configsync-0123456789abcdef.a out/.backup20240101.a")
    try fixture.job(fixture.file("a")).prepare()
    #expect(out.children == [".backup20240101.a", staged.path.name])
  }

  @Test func overlappingOutputsAreRefused() async throws {
    try await fixture.shell("ln -s a out/link")
    for other in [fixture.file("a"), fixture.file("./a"), fixture.file("link"), fixture.directory] {
      let job: RenderJob = fixture.job(fixture.file("a"), other)
      #expect(await failure { try job.prepare() }.contains("the same path"))
    }
  }

  @Test(arguments: [false, true])
  func repairsStopUntilNewContentOrAStablePeriod(hasNewContent: Bool) async throws {
    let job: RenderJob = fixture.job(fixture.file("a"))
    try await fixture.install(job, ["a": "1"], with: installer)
    for _ in 0..<RenderLimits.repairs + 2 {
      try await fixture.shell("printf x >>out/a")
      if await installer.poll() { try await fixture.install(job, ["a": "1"], with: installer) }
    }
    try await installer.restore()
    #expect(fixture.reloads == 1 + RenderLimits.repairs)
    #expect(fixture.text(out / "a") == "1xx")
    if hasNewContent {
      try await fixture.install(job, ["a": "2"], with: installer)
    } else {
      #expect(await !installer.poll(at: .now + RenderLimits.stablePeriod))
    }
    try await fixture.shell("rm out/a")
    #expect(await installer.poll())
  }
}
