import ConfigModel
import Testing

@testable import Compiler

struct FormatEnforcementTests {
  private static let draft7: String = #""$schema": "http://json-schema.org/draft-07/schema#","#

  private func compiled(
    _ value: String, schema: String, enforcing: Bool, cache: CompileCache = CompileCache()
  ) -> Compilation {
    let settings: String = """
      schemas: enforce
      \(enforcing ? "formats: enforce" : "")
      files: [{match: a.yaml, schema: .a.json}]
      """
    return compileValues(
      configuredTree(settings: settings, files: ["a.yaml": "v: " + value, ".a.json": schema]),
      cache: cache)
  }

  @Test(arguments: [
    (#"{"format": "ipv4"}"#, "", "error schema.format", "error schema.format"),
    (#"{"format": "cidr"}"#, "", "warning schema.format", "error schema.format"),
    (#"{"format": "uuid"}"#, "", "error schema.format", "error schema.format"),
    (#"{"format": "uuid"}"#, draft7, "warning schema.format", "error schema.format"),
    (
      #"{"if": {"format": "url"}, "else": {"maxLength": 1}}"#, "", "warning schema.length",
      "error schema.length"
    ),
    (#"{"if": {"format": "url"}, "then": {"maxLength": 1}}"#, "", "error schema.length", ""),
    (#"{"oneOf": [{"format": "url"}, {"type": "string"}]}"#, "", "error schema.mismatch", ""),
    (#"{"not": {"format": "cidr"}}"#, "", "error schema.mismatch", ""),
    (#"{"format": "host-name"}"#, "", "warning schema.keyword", "warning schema.keyword"),
    (
      #"{"allOf": [{"format": "int32"}, {"format": "int32"}]}"#, "", "warning schema.keyword",
      "warning schema.keyword"
    ),
    (#"{"format": "password"}"#, "", "", ""),
  ])
  func onlyStandardFormatsDecideUnlessEnforced(
    rule: String, draft: String, byDefault: String, enforced: String
  ) {
    // One cache shows that the setting is part of a result's key.
    let cache = CompileCache()
    let found: [String] = [false, true].map {
      compiled(
        "10.0.0.300", schema: #"{\#(draft) "properties": {"v": \#(rule)}}"#, enforcing: $0,
        cache: cache
      ).diagnostics.summary
    }
    #expect(found == [byDefault, enforced])
  }

  @Test func aRollbackRestoresTheSettingWithTheValues() {
    let earlier: [UInt8] = Array("apiVersion: configsync/v1\n".utf8)
    #expect(RollbackSettings.restoring(earlier, in: earlier + "formats: enforce\n".utf8) == earlier)
  }

  @Test func aSecretsFormatIsCheckedOnceItIsOpen() throws {
    let schema: String = #"{"properties": {"v": {"format": "url"}}}"#
    let secret: String = "!from vault:a/b#c"
    #expect(compiled(secret, schema: schema, enforcing: false).deferredChecks.isEmpty)
    let check: DeferredCheck = try #require(
      compiled(secret, schema: schema, enforcing: true).deferredChecks.first)
    let found: [String] = ["https://db", "db"].map { text in
      check.violations(in: check.value.replacingSecrets { _, _ in .string(text) }).summary
    }
    #expect(found == ["", "error schema.format"])
  }
}
