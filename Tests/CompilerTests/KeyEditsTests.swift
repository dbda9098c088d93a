import ConfigModel
import TestSupport
import Testing

@testable import Compiler

/// An incremental compilation finds the same conflicts between keys as a whole one.
@Suite(.onSeparateThreads) struct KeyEditsTests {
  private static func tree(_ files: [String: String]) -> SourceTree {
    SourceTree(
      files.map { path, content in
        SourceTree.File(path: path, objectID: content, byteCount: content.utf8.count) {
          Array(content.utf8)
        }
      })
  }

  private static func keys(_ compilation: Compilation) -> [String]? {
    compilation.keySpace?.items.map { "\($0.key) = \($0.value.value)" }
  }

  /// `a-b` sorts between `a` and the keys inside of it.
  @Test(arguments: [
    (["n/a.yaml": "x: 1\n", "n.yaml": "a-b: 1\n"], "a-b: 1\na: 1\n", false),
    (["n/a.yaml": "x: 1\n", "n.yaml": "b: 1\n"], "b: 1\na: {x: 2}\n", false),
    (["n/a.yaml": "x: 1\n", "n.yaml": "b: 1\n"], "a: {w: 1, x: {y: 2}}\n", false),
    (["n/a.yaml": "x: 1\n", "n.yaml": "b: 1\n"], "a: {w: 1, x-y: 2}\na-b: 1\n", true),
    (["n/c.yaml": "x: 1\n", "n.yaml": "a: {x: 1}\nb: 1\nz: 1\n"], "b: {x: 1}\na: 1\n", true),
  ])
  func anEditIsCheckedAgainstOtherFiles(files: [String: String], edit: String, isValid: Bool) throws
  {
    let cache: CompileCache = CompileCache()
    try #require(compile(Self.tree(files), cache: cache).keySpace != nil)
    let edited: SourceTree = Self.tree(files.merging(["n.yaml": edit]) { $1 })
    let found: Compilation = compile(edited, cache: cache)
    #expect((found.keySpace != nil) == isValid)
    #expect((found.extent != .whole) == isValid)
    #expect(Self.keys(found) == Self.keys(compile(edited)))
  }

  @Test func theSizeThatAnEditReportsIsNeverTooSmall() throws {
    let cache: CompileCache = CompileCache()
    _ = compile(Self.tree(["a.yaml": "x: 1\n", "b.yaml": "y: long enough\n"]), cache: cache)
    let plain: Compilation = compile(
      Self.tree(["a.yaml": "x: 22\n", "b.yaml": "y: long enough\n"]), cache: cache)
    #expect(plain.byteCount == "/a/x22/b/ylong enough".utf8.count)
    let referring: Compilation = compile(
      Self.tree(["a.yaml": "x: ${/b/y}\n", "b.yaml": "y: long enough\n"]), cache: cache)
    #expect(try #require(referring.byteCount) >= "/a/xlong enough/b/ylong enough".utf8.count)
  }
}
