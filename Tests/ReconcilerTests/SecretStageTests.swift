import Compiler
import ConfigModel
import Synchronization
import TestSupport
import Testing

@testable import Reconciler

/// A stage that has opened earlier commits gives the result of a new one.
@Suite(.onSeparateThreads) struct SecretStageTests {
  private static let settings: String =
    "apiVersion: configsync/v1\nroot: c\nfiles: [{match: '*.yaml', schema: s.json}]\n"
  private static let versions: [String: [String]] = [
    "configsync.yaml": [settings, settings, settings + "limits: {maxValueBytes: 9}\n"],
    "s.json": [4, 4, 8].map { #"{"properties": {"k": {"minLength": \#($0)}}}"# },
    "c/a.yaml": [
      "k: !from file:a\n", "n: 1\nk: !from file:a\n", "k: !from file:b\n",
    ],
    "c/b.yaml": ["k: ${/a/k}\n", "k: !from file:b\n", "k: ${/c/n}${/a/k}\n"],
    "c/c.yaml": ["n: \u{e9}\n", "n: e\u{301}\n"],
  ]

  private static func describe(_ opened: OpenedKeys) -> [String] {
    opened.keys.map { "\($0.path) \($0.template.value.span) \($0.value.map(\.exposed))" }
  }

  @Test func earlierCommitsAndRotationsLeaveNothingBehind() async {
    var random = SeededRandomNumbers(seed: 1)
    let value = Mutex("first")
    let access = SecretAccess { all, _ in
      let text: String = value.withLock(\.self)
      return all.map { _ in .success(OpenedSecret(Plaintext(text.utf8), version: text)) }
    }
    var stage = SecretStage(access)
    let cache = CompileCache()
    var files: [String: String] = Self.versions.mapValues { $0[0] }
    var refusals: Int = 0
    for step in 0..<200 {
      let path: String = Self.versions.keys.sorted()[.random(in: 0..<5, using: &random)]
      files[path] = Self.versions[path]?.randomElement(using: &random)
      if step % 7 == 0 {
        stage.endRun()
        value.withLock { $0 = String(repeating: "x", count: .random(in: 3...12, using: &random)) }
      }
      let tree = SourceTree(
        files.map { path, text in
          .init(path: path, objectID: text, byteCount: text.utf8.count) { Array(text.utf8) }
        })
      let compilation: Compilation = compileValues(tree, cache: cache)
      var new = SecretStage(access)
      let expected: OpenedKeys = await new.open(compilation, of: "s")
      let found: OpenedKeys = await stage.open(compilation, of: "s")
      #expect(Self.describe(found) == Self.describe(expected), "step \(step): \(files)")
      if !expected.errors.isEmpty { refusals += 1 }
    }
    #expect((30..<170).contains(refusals), "secrets both pass and fail")
  }
}
