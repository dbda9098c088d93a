import RecordModel
import Testing

@testable import Reconciler

/// With `owners`, every change of the rules needs one.
struct RuleOwnerTests {
  private static let settings: String = """
    apiVersion: configsync/v1
    root: config
    layers: {prod: [base]}
    policies: [rules/*.jsonnet]
    prune: {maxDeletes: 5}
    files:
      - {match: '*/api.yaml', schema: schemas/api.json}
      - {match: '*/web.yaml', schema: schemas/web.json}
      - {match: 'prod/**', sealTo: prod.pub}
    onCall: [ola@b]
    owners: {/: [a@b], /prod/api/: [a@b, bob@b]}

    """
  private static let files: [String: String] = [
    "configsync.yaml": settings, "config/base/api.yaml": "n: 1", "config/base/web.yaml": "n: 1",
    "schemas/api.json": #"{"$ref": "count.json"}"#, "schemas/count.json": "{}",
    "schemas/web.json": #"{"$ref": "size.json"}"#,
    "schemas/size.json": "{}",
    "rules/limit.jsonnet":
      "function(config, previous) if false then import '../lib/a.libsonnet' else []",
    "lib/a.libsonnet": "[]", "prod.pub": "configsync1old", "ssh/bob.pub": "ssh-ed25519 AAAA",
  ]

  private static func replacing(_ old: String, with new: String) -> [String: String?] {
    ["configsync.yaml": settings.replacing(old, with: new)]
  }

  private func push(
    _ edits: [String: String?], _ title: String = "Change", by author: String, to gate: GateFixture
  )
    async throws -> Set<DiagnosticCode>
  {
    for (path, text) in edits { gate.files[path] = text }
    var commit: CommitID?
    gate.source.change { commit = $0.commit(gate.files, title, by: author) }
    try await gate.run()
    return try Set(gate.errors[#require(commit)] ?? [])
  }

  @Test(
    arguments: [
      (replacing("policies: [rules/*.jsonnet]\n", with: ""), false),
      (replacing("maxDeletes: 5", with: "maxDeletes: 9"), false),
      (replacing("sealTo: prod.pub", with: "sealTo: bob.pub"), false),
      (["prod.pub": "configsync1new"], false),
      ([".configsync.pub": "configsync1new"], false), (["next.pub": "configsync1new"], false),
      (["rules/limit.jsonnet": "function(config, previous) []"], false),
      (["lib/a.libsonnet": "[] + []"], false),
      (["rules/more.jsonnet": "function(config, previous) []"], false),
      (["schemas/size.json": "true"], false),
      (replacing("*/web.yaml", with: "*/none.yaml"), false),
      (["config/base/web.yaml": nil, "config/base/web.yml": "n: 1"], false),
      (["schemas/count.json": "true"], true), (replacing("*/api.yaml", with: "*/none.yaml"), true),
      (replacing("root: config", with: "# The values.\nroot: 'config'"), true),
      (["ssh/bob.pub": "ssh-ed25519 BBBB"], true),
      (replacing("files:\n", with: "files:\n  - {match: '**/*.conf', encode: raw}\n"), true),
      (["rules/limit_test.jsonnet": "{}", "README.md": "Hello"], true),
    ] as [([String: String?], Bool)])
  func aTeamMayChangeOnlyItsOwnRules(edits: [String: String?], isAllowed: Bool) async throws {
    let gate = try await GateFixture(files: Self.files, only: .all)
    let errors: Set<DiagnosticCode> = isAllowed ? [] : [.ownerDenied]
    #expect(try await push(edits, by: "bob@b", to: gate) == errors)
    #expect(
      try await push(["config/base/api.yaml": "n: 2"], by: "a@b", to: gate) == errors,
      "a later commit adopts nothing")
    #expect(try await push(edits, by: "a@b", to: GateFixture(files: Self.files, only: .all)) == [])
  }

  @Test(
    arguments: [
      replacing("policies: [rules/*.jsonnet]\n", with: ""), ["schemas/size.json": "true"],
      ["rules/limit.jsonnet": "function(config, previous) []"],
    ], ["bob@b", "ola@b"])
  func aRollbackCarriesNoOtherEditOfTheRules(edits: [String: String?], author: String) async throws
  {
    let gate = try await GateFixture(files: Self.files, only: .all)
    #expect(try await push(["config/base/api.yaml": "n: 2"], by: "bob@b", to: gate) == [])
    let forged = edits.merging(["config/base/api.yaml": "n: 1"]) { $1 }
    #expect(try await push(forged, "Revert \"Change\"", by: author, to: gate) == [.ownerDenied])
  }

  @Test(arguments: [("bob@b", [DiagnosticCode.ownerDenied]), ("ola@b", [])])
  func onlySomeoneOnCallRevertsAPolicyWithoutAValue(author: String, errors: [DiagnosticCode])
    async throws
  {
    let gate = try await GateFixture(files: Self.files, only: .all)
    #expect(
      try await push(["rules/more.jsonnet": "function(config, previous) []"], by: "a@b", to: gate)
        == [])
    #expect(
      try await push(["rules/more.jsonnet": nil], "Revert \"Change\"", by: author, to: gate)
        == Set(errors))
  }

  @Test func theRollbackOfOneEnvironmentDoesNotBlockAnother() async throws {
    var files = Self.files
    files["config/qa/db.yaml"] = "n: 1"
    let gate = try await GateFixture(files: files, only: KeyFilter(["/qa/"]))
    let policy = "rules/more.jsonnet"
    #expect(
      try await push(
        [policy: "function(config, previous) []", "config/base/api.yaml": "n: 2"], by: "a@b",
        to: gate) == [])
    #expect(
      try await push(
        [policy: nil, "config/base/api.yaml": "n: 1"], "Revert \"Change\"", by: "bob@b", to: gate)
        == [])
  }
}
