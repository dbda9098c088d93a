import Compiler
import GitSource
import RecordModel
import Testing

@testable import Daemon

/// Tests of `only` and `access` in the reconciler's config file.
struct SourceScopeTests {
  private static let header: String = "apiVersion: configsync/v1\nsources:\n"

  @Test func aWebhookReachesEveryEnvironmentOfItsRepository() throws {
    let text: String =
      Self.header + """
          - {name: staging, url: /repository, only: [/staging], access: ignore}
          - {name: production, url: /repository, only: [/production/], access: apply}
          - {name: other, url: /other, only: [/other/]}

        """
    let file: DaemonFile = try #require(
      DaemonFileReader.read(Array(text.utf8), named: "run.yaml").file)
    #expect(
      file.sources.map(\.scope.only.entries) == [["/staging/"], ["/production/"], ["/other/"]])
    #expect(file.sources.map(\.scope.ignoresAccess) == [true, false, false])
    #expect(file.sourcesNotified(byHookOf: "staging") == ["staging", "production"])
    #expect(file.sourcesNotified(byHookOf: "other") == ["other"])
  }

  @Test(arguments: ["only: []", "only: /staging/", "only: [1]", "only: [/stag*/]", "access: none"])
  func anInvalidScopeIsAnError(setting: String) {
    let text: String = Self.header + "  - {name: a, url: /repository, \(setting)}\n"
    let result = DaemonFileReader.read(Array(text.utf8), named: "run.yaml")
    #expect(result.file == nil)
    #expect(result.diagnostics.map(\.span.start.line) == [3])
  }
}
