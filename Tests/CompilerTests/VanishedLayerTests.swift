import ConfigModel
import Testing

@testable import Compiler

/// Deleted files of a directory layer, whose loss no file of a lower layer shows by its name.
struct VanishedLayerTests {
  @Test(
    arguments: [
      (["prod/shop.yaml": nil, "prod/a.yaml": nil, "base/a.yaml": nil], true),
      (
        ["prod/shop.yaml": nil, "qa/shop.yaml": nil, "prod/a.yaml": nil, "base/a.yaml": nil], false
      ),
      (["prod/a.yaml": nil, "base/a.yaml": nil, "base/a.yml": "host: localhost"], true),
      (["prod/a.yaml": nil, "prod/a.yml": "host: other"], false),
    ] as [([String: String?], Bool)])
  func aLossIsRefusedUnlessItsServiceIsRetired(edits: [String: String?], isRefused: Bool) {
    let files = [
      "base/common.yaml": "k: 1", "base/a.yaml": "host: localhost", "prod/a.yaml": "host: db",
      "prod/shop.yaml": "k: 2", "qa/shop.yaml": "k: 3",
    ]
    let old = configuredTree(settings: "layers: {prod: [base], qa: [base]}", files: files)
    let new = configuredTree(
      settings: "layers: {prod: [base], qa: [base]}",
      files: files.mapValues(Optional.some).merging(edits) { $1 }.compactMapValues(\.self))
    let history = CommitHistory(by: []) { $0 == 1 ? old : nil }
    let found = compile(new, after: history, cache: CompileCache()).diagnostics
    #expect(found.contains { $0.code == .layerRemoved && $0.severity == .error } == isRefused)
  }
}
