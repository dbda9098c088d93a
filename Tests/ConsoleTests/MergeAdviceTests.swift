import Compiler
import GitSource
import RecordModel
import Testing

@testable import Console

struct MergeAdviceTests {
  private let commit: String = String(repeating: "a", count: 40)

  private func advice(signed: Bool, deniedKeys: [String]) throws -> MergeAdvice {
    let text: String =
      "apiVersion: configsync/v1\nowners: {/a/: [ada@x.org, bob@x.org], /b/: [bob@x.org], /c/: [cyd@x.org]}\n"
    let settings: Settings = try #require(
      readSettings(SourceTree(contents: ["configsync.yaml": Array(text.utf8)])))
    let span: SourceSpan = SourceSpan(file: "a.yaml")
    let errors: [Diagnostic] =
      deniedKeys.map { Diagnostic(.ownerDenied, at: span, key: ConfigPath(key: $0), "denied") }
      + (signed ? [Diagnostic(.signatureMissing, at: span, "unsigned")] : [])
    return MergeAdvice(for: try #require(CommitID(commit)), refusedWith: errors, under: settings)
  }

  @Test func withoutRulesAnyMethodWorks() throws {
    let advice: MergeAdvice = try advice(signed: false, deniedKeys: [])
    #expect(advice.summary == nil)
    #expect(advice.markdown(for: .github, branch: "b").contains("Any merge method works"))
  }

  @Test(arguments: [
    (ForgeKind.github, "\"Create a merge commit\"", "\"Squash and merge\""),
    (.gitea, "\"Create merge commit\"", "\"Create squash commit\""),
    (.gitlab, "creates a merge commit", "\"Squash commits\""),
  ])
  func theProvidersButtonIsNamed(provider: ForgeKind, merge: String, squash: String) throws {
    let owned: String = try advice(signed: false, deniedKeys: ["/a/x"])
      .markdown(for: provider, branch: "b")
    #expect(owned.contains(merge) && !owned.contains(squash))
    let signed: String = try advice(signed: true, deniedKeys: [])
      .markdown(for: provider, branch: "b")
    #expect(signed.contains(squash) && !signed.contains(merge))
    let both: String = try advice(signed: true, deniedKeys: ["/a/x"])
      .markdown(for: provider, branch: "b")
    #expect(!both.contains(squash) && !both.contains(merge))
    #expect([signed, both].allSatisfy { $0.contains("'Configsync-Approve: \(commit)' \(commit)") })
  }

  @Test func onlyOwnersOfAllKeysAreNamed() throws {
    #expect(try advice(signed: false, deniedKeys: ["/a/x", "/b/x"]).owners == ["bob@x.org"])
    let split: MergeAdvice = try advice(signed: false, deniedKeys: ["/a/x", "/c/x"])
    #expect(split.markdown(for: .gitea, branch: "b").contains("other owners must approve"))
  }
}
