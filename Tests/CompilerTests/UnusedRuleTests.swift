import ConfigModel
import Testing

@testable import Compiler

struct UnusedRuleTests {
  private func warnings(settings: String, files: [String: String]) -> String {
    StandingWarnings.warnings(
      in: configuredTree(settings: settings, files: files), after: nil, cache: CompileCache()
    ).summary
  }

  @Test(arguments: [
    ("/", true), ("/prod", true), ("/prod/billing/", true), ("/prod/billing/batch", true),
    ("/*/billing/", true), ("/*/bill*/", false), ("/*/batch", false), ("/prod/bill", false),
    ("/prod/billing/batch/size", false),
  ])
  func anOwnersEntryCoversAKey(prefix: String, isUsed: Bool) {
    #expect(
      warnings(settings: "owners: {'\(prefix)': [a@b]}", files: ["prod/billing.yaml": "batch: 1"])
        == (isUsed ? "" : "warning config.unused"))
  }

  @Test(arguments: [("prod/api.yaml", true), ("prod/web.yaml", false), ("qa/api.yaml", false)])
  func aSchemaRuleMayNameAnInheritedFile(match: String, isUsed: Bool) {
    let found: String = warnings(
      settings: "layers: {prod: [base]}\nfiles: [{match: \(match), schema: .api.json}]",
      files: ["base/api.yaml": "a: 1", "prod/db.yaml": "b: 1", ".api.json": "{}"])
    #expect(found == (isUsed ? "" : "warning config.unused"))
  }

  @Test(arguments: [
    ("", "a: x\nb: ${./a|url|url|url|url|url}", "a reference can have at most 4 filters"),
    (
      "compose: [{key: k, files: ['{a}-{b}-{c}-{d}.yaml']}]", "a: 1",
      "a name can have at most 3 placeholders"
    ),
  ])
  func aLimitIsNamed(settings: String, text: String, message: String) {
    let tree: SourceTree = configuredTree(settings: settings, files: ["x.yaml": text])
    #expect(compileValues(tree).diagnostics.map(\.message) == [message])
  }
}
