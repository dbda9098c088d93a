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

  private func tree(_ files: [String: String], settings: String) -> SourceTree {
    let all: [String: String] = files.merging([
      "configsync.yaml": "apiVersion: configsync/v1\n" + settings, "other.yaml": "a: 1",
    ]) { $1 }
    return SourceTree(contents: all.mapValues { Array($0.utf8) })
  }

  @Test(arguments: situations) func aChangeNeedsItsOwners(_ situation: Situation) {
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

  @Test(arguments: [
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
