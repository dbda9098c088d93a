import Compiler
import ConfigModel
import Testing

/// Patterns, accounts and bindings in `owners`.
struct OwnerRuleTests {
  struct Situation: Sendable, CustomTestStringConvertible {
    let testDescription: String
    var owners: String
    var newOwners: String?
    /// The files before and after, besides configsync.yaml.
    var old: [String: String] = [:]
    var new: [String: String] = [:]
    var author: String = "eve@x"
    /// The denied prefixes or keys, and the needed reviews.
    let expected: [String]
  }

  private static let roles: String = """
    apiVersion: configsync/v1
    roles:
      api: [{prefix: /prod/api/, as: service}]
      team: [{prefix: /prod/api/, as: team}]
    bindings:

    """

  private static func key(_ name: String, _ owners: String, file: String, _ expected: String...)
    -> Situation
  {
    Situation(
      testDescription: name, owners: owners, old: [file + ".yaml": "a: 1"],
      new: [file + ".yaml": "a: 2"], expected: expected)
  }

  private static func rule(_ name: String, _ owners: String, to new: String, _ expected: String...)
    -> Situation
  {
    Situation(testDescription: name, owners: owners, newOwners: new, expected: expected)
  }

  private static func binding(_ role: String, isAdded: Bool, by author: String, isValid: Bool)
    -> Situation
  {
    let files: [[String: String]] = ["[a]", "[a, b]"].map {
      ["access.yaml": roles + "  - {role: \(role), identities: \($0)}\n"]
    }
    return Situation(
      testDescription: "\(author) \(isAdded ? "binds" : "unbinds") \(role)",
      owners: "/: [root@x], /prod/api/: [ada@x]", old: files[isAdded ? 0 : 1],
      new: files[isAdded ? 1 : 0], author: author, expected: isValid ? [] : ["denied"])
  }

  static let situations: [Situation] = [
    key("a pattern covers a key", "/*/api/: ['@a']", file: "prod/api", "a review by @a: 1 key"),
    key("but only one segment", "/*/api/: ['@a']", file: "eu/prod/api"),
    key(
      "the longest wins", "/prod/: ['@a'], /*/api/: ['@B']", file: "prod/api",
      "a review by @b: 1 key"),
    key(
      "then the first literal", "/*/api/: ['@a'], /prod/*/: ['@b']", file: "prod/api",
      "a review by @b: 1 key"),
    key("a pattern has addresses", "/*/api/: [ada@x]", file: "prod/api", "denied"),
    rule(
      "a new pattern needs all whose keys it takes", "/prod/: ['@a'], /dev/: ['@b']",
      to: "/prod/: ['@a'], /dev/: ['@b'], /*/api/: ['@e']", "a review by @b: configsync.yaml",
      "a review by @a: configsync.yaml"),
    rule(
      "but not those that keep precedence", "/prod/api/: ['@a']",
      to: "/prod/api/: ['@a'], /*/api/: ['@e']"),
    rule(
      "a new literal needs the pattern's owners", "/*/api/: ['@a']",
      to: "/*/api/: ['@a'], /prod/*/: ['@e']", "a review by @a: configsync.yaml"),
    rule(
      "the enclosing team can change an entry", "/: ['@r'], /api/: ['@a']",
      to: "/: ['@r'], /api/: ['@e']", "a review by @a or @r: configsync.yaml"),
    rule(
      "an address can't replace accounts", "/: [eve@x], /api/: ['@a']", to: "/: [eve@x]",
      "a review by @a: configsync.yaml"),
    rule(
      "an enclosing address doesn't pass a nearer one",
      "/: [eve@x], /prod/: [bo@x], /*/api/: [ada@x]",
      to: "/: [eve@x], /prod/: [bo@x], /*/api/: [eve@x]", "denied"),
    Situation(
      testDescription: "an address that looks like an account is none", owners: "/: ['@a']",
      old: ["a.yaml": "a: 1"], new: ["a.yaml": "a: 2"], author: "@a",
      expected: ["a review by @a: 1 key"]),
    Situation(
      testDescription: "access needs the patterns below", owners: "/*/api/: ['@a']",
      new: [
        "access.yaml":
          "apiVersion: configsync/v1\nroles: {r: [{prefix: /prod/, access: read}]}\nbindings: [{role: r, identities: [a]}]"
      ], expected: ["a review by @a: access.yaml"]),
    binding("api", isAdded: true, by: "ada@x", isValid: true),
    binding("api", isAdded: true, by: "root@x", isValid: false),
    binding("api", isAdded: false, by: "ada@x", isValid: true),
    binding("team", isAdded: true, by: "ada@x", isValid: false),
    binding("team", isAdded: true, by: "root@x", isValid: false),
    binding("team", isAdded: false, by: "ada@x", isValid: true),
    binding("team", isAdded: false, by: "root@x", isValid: true),
    binding("team", isAdded: false, by: "eve@x", isValid: false),
  ]

  private static let open: String = "/: ['@r'], /dev/: []"
  private static let schema: [String: String] = [
    "dev/api.yaml": "$schema: ../.s.json\na: 1", ".s.json": "{}",
  ]

  private static func files(
    _ name: String, _ old: [String: String], to new: [String: String], _ expected: String...
  ) -> Situation {
    Situation(testDescription: name, owners: open, old: old, new: new, expected: expected)
  }

  static let emptyLists: [Situation] = [
    key("an empty list frees values", open, file: "dev/api"),
    key("also below addresses", "/: [r@x], /*/api/: []", file: "dev/api"),
    key("but no others", open, file: "prod/api", "a review by @r: 1 key"),
    key(
      "a longer entry counts", open + ", /dev/api/: ['@a']", file: "dev/api",
      "a review by @a: 1 key"),
    files("a file may come", [:], to: ["dev/api.yaml": "a: 1"]),
    files("a file may go", ["dev/api.yaml": "a: 1"], to: [:]),
    rule("adding it needs those above", "/: ['@r']", to: open, "a review by @r: configsync.yaml"),
    rule("so does removing it", open, to: "/: ['@r']", "a review by @r: configsync.yaml"),
    rule(
      "and filling it", open, to: "/: ['@r'], /dev/: ['@e']", "a review by @r: configsync.yaml"),
    rule("also with addresses", "/: [r@x], /dev/: []", to: "/: [r@x], /dev/: [eve@x]", "denied"),
    rule(
      "and an entry below it", open, to: open + ", /dev/api/: ['@e']",
      "a review by @r: configsync.yaml"),
    rule(
      "it doesn't free an entry below it", open + ", /dev/api/: ['@a']", to: open,
      "a review by @a or @r: configsync.yaml"),
    rule(
      "it doesn't hide a takeover of the rules", "/*/api/: ['@a'], /dev/api/: []",
      to: "/*/api/: ['@a'], /dev/api/: [], /dev/*/: ['@e']", "a review by @a: configsync.yaml"),
    rule("without owners above, anyone may change it", "/dev/: []", to: "/dev/: ['@e']"),
    rule(
      "delegate needs those above", open, to: open + "}\ndelegate: [/dev/x/]\n#",
      "a review by @r: configsync.yaml"),
    rule(
      "a setting needs the outermost owners", "/: [], /prod/: ['@a']",
      to: "/: [], /prod/: ['@a']}\nprune: {maxDeletes: 9", "a review by @a: configsync.yaml"),
    files(
      "access needs those above", [:],
      to: [
        "access.yaml":
          "apiVersion: configsync/v1\nroles: {r: [{prefix: /dev/, access: read}]}\nbindings: [{role: r, identities: [a]}]"
      ], "a review by @r: access.yaml"),
    files(
      "a value with a schema is free", schema,
      to: schema.merging(["dev/api.yaml": "$schema: ../.s.json\nb: 2"]) { $1 }),
    files(
      "but not the schema", schema, to: schema.merging([".s.json": "true"]) { $1 },
      "a review by @r: .s.json"),
    files(
      "even if all keys are replaced", schema,
      to: ["dev/api.yaml": "$schema: ../.s.json\nb: 2", ".s.json": "true"],
      "a review by @r: .s.json"),
    files(
      "or deleted, since they could return without it", schema, to: [".s.json": "{}"],
      "a review by @r: dev/api.yaml"),
  ]

  private func tree(_ files: [String: String], settings: String) -> SourceTree {
    let all: [String: String] = files.merging([
      "configsync.yaml": "apiVersion: configsync/v1\n" + settings, "other.yaml": "a: 1",
    ]) { $1 }
    return SourceTree(contents: all.mapValues { Array($0.utf8) })
  }

  @Test(arguments: situations + emptyLists) func aChangeNeedsItsOwners(_ situation: Situation) {
    let old: SourceTree = tree(
      situation.old, settings: "onCall: [cy@x]\nowners: {\(situation.owners)}")
    let result: Compilation = compile(
      tree(
        situation.new,
        settings: "onCall: [cy@x]\nowners: {\(situation.newOwners ?? situation.owners)}"),
      after: CommitHistory(by: [situation.author]) { $0 == 1 ? old : nil })
    let errors = Set(result.diagnostics.filter { $0.severity == .error }.map(\.code))
    #expect(errors.isSubset(of: [.ownerDenied]))
    #expect(
      errors.map { _ in "denied" } + result.reviewNeeds.map { ReviewNeed.summary(of: [$0]) }
        == situation.expected)
  }

  @Test(arguments: [(1, 1), (600, 0)])
  func aCostlyChangeOfOwnersMustBeSplit(changed: Int, needs: Int) {
    let names = (0..<1000).map { "'@u\($0)'" }.joined(separator: ", ")
    let trees = [0, changed].map { count in
      let entries = (0..<600).map { "/t\($0)/: ['@\($0 < count ? "b" : "a")']" }
      return tree(
        [:], settings: "onCall: [cy@x]\nowners: {/: [\(names)], \(entries.joined(separator: ", "))}"
      )
    }
    let result = compile(trees[1], after: CommitHistory(by: ["eve@x"]) { $0 == 1 ? trees[0] : nil })
    #expect(result.reviewNeeds.count == needs)
    #expect(result.diagnostics.contains { $0.message.contains("comparisons") } == (needs == 0))
    #expect((result.keySpace == nil) == (needs == 0))
  }

  @Test func anAccountHasOnlyWellFormedNames() {
    let valid = ["@a", "@A_1", "@a.b-c", "@a/b/_c-"]
    let invalid = ["", "@", "a", "@-a", "@.", "@/a", "@a/", "@a//b", "@a/.b", "@a b", "@é", "@a\n"]
    #expect((valid + invalid).filter { Account($0) != nil } == valid)
  }

  @Test(arguments: [
    ("owners:\n  /a/:\n", "must be a list"),
    ("onCall: [cy@x]\nowners: {/: ['@a', b@x]}", "both accounts and email addresses"),
    ("owners: {/: ['@a']}", "need 'onCall'"),
    ("onCall: ['@cy']\nowners: {/: [b@x]}", "onCall must be a list of email addresses"),
    ("onCall: [cy@x]\nsignatures: required\nowners: {/: ['@a']}", "can't be combined"),
    ("onCall: [cy@x]\nowners: {/: ['@a/../b']}", "an owner must be"),
    ("onCall: [cy@x]\nowners: {/: [@a]}", "quote"),
    ("onCall: [cy@x]\nowners:\n  /:\n    - @acme/a", "quote"),
  ])
  func aMistakeNamesItsCause(settings: String, cause: String) {
    let texts: [String] = compile(tree([:], settings: settings)).diagnostics.map {
      $0.message + ($0.hint ?? "")
    }
    #expect(texts.contains { $0.contains(cause) }, "\(texts)")
  }
}
