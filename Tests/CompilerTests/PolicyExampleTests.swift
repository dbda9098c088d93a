import ConfigModel
import Foundation
import Testing

@testable import Compiler

/// Each rule of `Examples/policies` refuses its mistake, and no other.
struct PolicyExampleTests {
  private static let example: URL = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appendingPathComponent("../../Examples/policies").standardized

  private func files() throws -> [String: String] {
    let paths: [String] = try FileManager.default.subpathsOfDirectory(atPath: Self.example.path)
    return try Dictionary(
      uniqueKeysWithValues: paths.filter { $0.contains(".") }.map {
        ($0, try String(contentsOf: Self.example.appendingPathComponent($0), encoding: .utf8))
      })
  }

  @Test func theExampleIsValid() throws {
    #expect(compile(treeWithIDs(try files())).diagnostics.summary == "")
  }

  @Test func aValueThatCantBeParsedIsLocated() throws {
    let edited: [String: String] = try files().mapValues {
      $0.replacing("timeout: 2s", with: "timeout: 30")
    }
    let errors: [Diagnostic] = compile(treeWithIDs(edited)).diagnostics.filter {
      $0.severity == .error
    }
    #expect(errors.flatMap(\.related).map(\.span.fileAndLine) == ["config/production/api.yaml:2"])
  }

  @Test(arguments: [
    ("timeout: 2s", "timeout: 45m", "rules/timeout.jsonnet"),
    ("memory: 512Mi", "memory: 2Gi", "rules/memory.jsonnet"),
    ("pool.min=5", "pool.min=100", "rules/pool.jsonnet"),
    ("min: 5", "min: 41", "rules/pool.jsonnet"),
    ("db.production", "db.staging", "rules/staging-hosts.jsonnet"),
    ("service: api", "service: billing", "rules/routes.jsonnet"),
    ("service: api", "service: search", "rules/routes.jsonnet"),
    ("pool.max=20", "pool.max=61", "rules/connections.jsonnet"),
    ("(?P<id>", "(?=", "rules/patterns.jsonnet"),
    ("10.0.0.0/16", "10.0.0.300", "gateway.schema.json"),
    (#"!from "vault:secret/api#password""#, "hunter2", "rules/passwords.jsonnet"),
  ])
  func aMistakeViolatesOneRule(text: String, mistake: String, rule: String) throws {
    let edited: [String: String] = try files().mapValues { $0.replacing(text, with: mistake) }
    let errors: [Diagnostic] = compile(treeWithIDs(edited)).diagnostics.filter {
      $0.severity == .error
    }
    #expect(errors.map { $0.related.first?.span.file ?? $0.message } == [rule])
  }
}
