import ConfigModel
import Jsonnet
import Synchronization
import Testing

@testable import Compiler

struct FileOutlineTests {
  /// Files that count how often they are read.
  private final class Disk: Sendable {
    let reads: Mutex<[String: Int]> = Mutex([:])

    func tree(of files: [String: String]) -> SourceTree {
      SourceTree(
        files.map { path, text in
          SourceTree.File(path: path, objectID: text, byteCount: text.utf8.count) { [self] in
            reads.withLock { $0[path, default: 0] += 1 }
            return Array(text.utf8)
          }
        })
    }
  }

  private static let files: [String: String] = [
    "configsync.yaml": "apiVersion: configsync/v1\nlayers: {prod: [base]}",
    "base/app.yaml": "timeout: 1", "prod/app.yaml": "timeuot: 2",
    "other.yaml": "url: https:/example.com",
  ]

  @Test(arguments: [(CompileCache.Purpose.review, 1), (.compilation, 2)])
  func reviewsDoNotParseAFileAgain(purpose: CompileCache.Purpose, reads: Int) {
    let disk = Disk()
    let cache = CompileCache(for: purpose)
    for _ in 0..<2 {
      let found: [Diagnostic] = StandingWarnings.warnings(
        in: disk.tree(of: Self.files), after: nil, cache: cache)
      #expect(found.summary == "warning url.malformed, warning key.misspelled")
    }
    #expect(disk.reads.withLock { $0["other.yaml"] } == reads)
    #expect(disk.reads.withLock { $0["base/app.yaml"] } == 1)
  }

  @Test func anEditedFileIsReviewedAgain() {
    let cache = CompileCache(for: .review)
    let found: [String] = ["https:/example.com", "https://example.com"].map { url in
      let tree: SourceTree = configuredTree(settings: "", files: ["a.yaml": "url: " + url])
      return StandingWarnings.warnings(in: tree, after: nil, cache: cache).summary
    }
    #expect(found == ["warning url.malformed", ""])
  }

  @Test func anOutlineHasNoValues() throws {
    #expect(
      try outline(of: "a: text\nb: [1, 2]\nc: [1, {d: true}]")
        == [#"{"a":null,"b":null,"c":[{"d":null}]}"#])
  }

  @Test func aliasesAreNotExpanded() throws {
    let text: String = (1...4).reduce("n0: &n0 {a: 7}\n") { text, level in
      let below: String = "*n\(level - 1)"
      return text + "n\(level): &n\(level) {a: \(below), b: \(below), c: \(below)}\n"
    }
    #expect(try outline(of: text).first?.hasPrefix(#"{"n0":{"a":7}"#) == true)
  }

  /// Returns the outline of a YAML file as JSON.
  private func outline(of text: String) throws -> [String] {
    let tree: SourceTree = configuredTree(settings: "", files: ["a.yaml": text])
    let compiler = UnitCompiler(
      tree, compileValues(tree).settings, CompileCache(), by: JsonnetDeadline())
    var errors: [Diagnostic] = []
    let entry: SourceTree.File = try #require(tree.file(at: "a.yaml"))
    let file: PublishedFile? = compiler.published(entry, &errors)
    return try compiler.outline(of: #require(file)).documents.map {
      String(decoding: $0.canonicalJSON(nulls: .kept), as: UTF8.self)
    }
  }
}
