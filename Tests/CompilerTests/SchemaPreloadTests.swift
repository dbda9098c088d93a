import ConfigModel
import Synchronization
import Testing

@testable import Compiler

/// Schemas are compiled while the files are parsed. That neither repeats work nor changes a result.
struct SchemaPreloadTests {
  private final class ReadLog: Sendable {
    let paths: Mutex<[String]> = .init([])
  }

  private let reads: ReadLog = .init()

  private func tree(schema: String, service: String, isCommitted: Bool = true) -> SourceTree {
    let files: KeyValuePairs<String, String> = [
      "configsync.yaml": """
      apiVersion: configsync/v1
      root: config
      files: [{match: prod/api.yaml, schema: api.json}, {match: prod/db.yaml, schema: db.json}]
      """,
      "config/prod/api.yaml": service, "api.json": schema, "db.json": "{}",
    ]
    return SourceTree(
      files.map { path, content in
        SourceTree.File(
          path: path, objectID: isCommitted ? content : nil, byteCount: content.utf8.count
        ) { [reads] in
          reads.paths.withLock { $0.append(path) }
          return Array(content.utf8)
        }
      })
  }

  @Test(arguments: [true, false])
  func onlyTheSchemaInUseIsReadAndOnlyOnce(isCommitted: Bool) {
    let result: Compilation = compileValues(
      tree(schema: #"{"required": ["port"]}"#, service: "host: a", isCommitted: isCommitted))
    #expect(result.diagnostics.map(\.code) == [.schemaMissingKey])
    #expect(reads.paths.withLock { $0.filter { $0.hasSuffix(".json") } } == ["api.json"])
  }

  /// Only a committed schema is preloaded.
  @Test(
    arguments: [#"{"type": 1}"#, #"{"$ref": "https://example.com/missing"}"#, "{"],
    ["host: a", "host: ["])
  func aBrokenSchemaIsReportedAsWithoutPreloading(schema: String, service: String) {
    let preloaded: Compilation = compileValues(tree(schema: schema, service: service))
    let plain: Compilation = compileValues(
      tree(schema: schema, service: service, isCommitted: false))
    #expect(plain.diagnostics.hasErrors)
    #expect(preloaded.diagnostics == plain.diagnostics)
  }

  @Test(arguments: [0, 1, 31, 32, 33, 2_000])
  func aSideJobRunsOnceAndDisplacesNoElement(count: Int) {
    let runs: Mutex<Int> = .init(0)
    let job: @Sendable () -> Void = { runs.withLock { $0 += 1 } }
    #expect(Array(0..<count).inParallel(alongside: job) { $0 + 1 } == Array(1..<count + 1))
    #expect(runs.withLock { $0 } == 1)
  }
}
