import ConfigModel
import Testing

@testable import Compiler

struct DeclassificationTests {
  private func tree(_ files: [String: String], _ settings: String) -> SourceTree {
    var files: [String: String] = files.mapValues { $0.replacing("SECRET", with: "!from file:a") }
    files["configsync.yaml"] = "apiVersion: configsync/v1\n" + settings
    return treeWithIDs(files)
  }

  /// Returns the keys that are reported as declassified.
  private func keys(
    from old: [String: String], to new: [String: String], settings: String = "",
    isAllowed: Bool = false
  ) -> [String] {
    let (before, after): (SourceTree, SourceTree) = (tree(old, settings), tree(new, settings))
    var history: CommitHistory = CommitHistory(by: ["ada@example.com"], baseline: .parent) {
      $0 == 1 ? before : nil
    }
    history.waivers = isAllowed ? [.plaintext] : []
    let found: [Diagnostic] = compile(after, after: history).diagnostics
    #expect(found.allSatisfy { $0.code == .secretDeclassified && $0.severity == .error })
    let shown: String = HumanRenderer(.plain) { try? after.file(at: $0)?.bytes() }.render(found)
    #expect(!shown.contains("hunter2"))
    return found.compactMap(\.key?.text)
  }

  @Test(
    arguments: ["", "encode: document", "files: [{match: a.yaml, lists: indexed}]"],
    [
      ("x: SECRET", "x: hunter2", true), ("x: SECRET", "x: 1234", true),
      ("x: SECRET\ny: SECRET", "x: hunter2\ny: SECRET", true),
      ("l: [a, SECRET]", "l: [a, hunter2]", true),
      ("l: [{n: a, v: SECRET}]", "l: [{n: b, v: c}, {n: a, v: hunter2}]", true),
      ("x: SECRET\ny: 1", "y: 2", false), ("x: SECRET", "x: ''", false),
      ("x: plain", "x: SECRET", false), ("l: [SECRET, a]", "l: [a]", false),
      ("l: [{v: SECRET}]", "l: [{v: new}, {v: SECRET}]", false),
    ])
  func everyEncodingIsCompared(
    _ settings: String, _ change: (old: String, new: String, leaks: Bool)
  ) {
    let (old, new) = (["a.yaml": change.old], ["a.yaml": change.new])
    #expect(keys(from: old, to: new, settings: settings).isEmpty != change.leaks)
    #expect(keys(from: old, to: new, settings: settings, isAllowed: true) == [])
  }

  @Test func layersReferencesAndRenamedCopiesCount() {
    let base: [String: String] = ["base/a.yaml": "x: SECRET", "p/b.yaml": "y: 1"]
    let overridden: [String: String] = base.merging(["p/a.yaml": "x: hunter2"]) { $1 }
    #expect(keys(from: base, to: overridden, settings: "layers: {p: [base]}") == ["/p/a/x"])
    #expect(
      keys(
        from: ["a.yaml": "x: SECRET\nurl: u:${./x}"], to: ["a.yaml": "x: SECRET\nurl: u:hunter2"])
        == ["/a/url"])
    #expect(keys(from: ["a.enc.yaml": "x: SECRET"], to: ["a.yaml": "x: hunter2"]) == ["/a/x"])
  }

  @Test func aLiveCommitThatNoLongerCompilesBlocksNothing() {
    struct Missing: Error {}
    let live: SourceTree = tree(["a.yaml": "x: [SECRET"], "")
    let history: CommitHistory = CommitHistory(by: ["ada@example.com"], baseline: .parent) {
      guard $0 == 1 else { throw Missing() }
      return live
    }
    #expect(compile(tree(["a.yaml": "x: 1"], ""), after: history).diagnostics == [])
  }
}
