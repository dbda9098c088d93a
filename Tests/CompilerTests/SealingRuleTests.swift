import ConfigModel
import Testing

@testable import Compiler

struct SealingRuleTests {
  @Test(arguments: [
    ("config/staging/db.yaml", "keys/staging.pub"), ("config/staging/.env", "keys/staging.pub"),
    ("config/production/db.yaml", "db.pub"), ("config/production/web.yaml", nil),
    ("staging/db.yaml", nil),
  ])
  func theFirstRuleWithSealToSelectsTheKeyFile(path: String, expected: String?) throws {
    let text: String = """
      root: config
      files:
        - {match: '**/*.yaml', encode: document}
        - {match: 'staging/**', sealTo: ./keys/staging.pub}
        - {match: '*/db.yaml', nulls: keep, sealTo: db.pub}
      """
    let tree: SourceTree = configuredTree(settings: text, files: ["config/a.yaml": "a: 1"])
    #expect(try #require(readSettings(tree)).namedKeyFile(for: path) == expected)
  }

  @Test(arguments: [
    ("[{match: 'staging/**', sealTo: s.pub}]", ""),
    ("[{match: 'stagin/**', sealTo: s.pub}]", "warning config.unused"),
    ("[{match: 'stagin/**', encode: leaf, sealTo: s.pub}]", "warning config.unused"),
    (
      "[{match: '**', sealTo: s.pub}, {match: 'staging/*', sealTo: t.pub}]", "warning config.unused"
    ),
  ])
  func aRuleThatAppliesToNoFileIsAWarning(rules: String, expected: String) {
    let tree: SourceTree = configuredTree(
      settings: "files: \(rules)", files: ["staging/db.yaml": "a: 1", "s.pub": ""])
    #expect(reviewedDiagnostics(of: tree).summary == expected)
    #expect(TreeReview(of: tree, compileValues(tree).settings).unpublished.isEmpty)
  }
}
