import ConfigModel
import Testing

@testable import Compiler

struct AccessBindingTests {
  private static let roles: String = """
    apiVersion: configsync/v1
    roles:
      api: [{prefix: /api/, access: read}]
      web: [{prefix: /web/, access: read}]

    """
  private static let user: String = "spiffe://prod/user/cara"

  private func policy(of text: String) -> AccessPolicy? { settings(of: text)?.access }

  private func settings(of text: String) -> Settings? {
    let file = SourceTree.File(path: "access.yaml", byteCount: text.utf8.count) { Array(text.utf8) }
    var settings = Settings()
    var diagnostics: [Diagnostic] = []
    AccessReader.read(SourceTree([file]), into: &settings, &diagnostics)
    return diagnostics.hasErrors ? nil : settings
  }

  @Test(
    arguments: [
      "", "bindings: []\n", "bindings:\n",
      "bindings:\n  - {role: api, identities: [bob]}  # Team\n",
      "bindings:\n  - {role: api, groups: ['oidc:api']}\n",
      "bindings:\n  - role: api\n    groups: ['oidc:api']\n",
      "bindings:\n- role: web\n  identities:\n  - bob  # Team\n",
      "bindings:\n  - role: api\n    identities:\n      # Team\n      - bob",
      "bindings: [{role: web, identities: [bob]}, {role: api, identities: [bob]}]\n",
      "bindings: [{\"role\": \"api\", \"identities\": [\"bob\"]}]\n",
    ], ["\n", "\r\n"])
  func anIdentityIsBoundOnceAndTheRestStays(bindings: String, lineBreak: String) throws {
    let text: String = (Self.roles + bindings).replacing("\n", with: lineBreak)
    let file = try EditableFile("access.yaml", bytes: Array(text.utf8), settings: Settings())
    let edited: EditableFile = try file.binding(Self.user, to: "api")
    let result = String(decoding: edited.bytes, as: UTF8.self)
    var expected: AccessPolicy = try #require(policy(of: text) ?? policy(of: Self.roles))
    expected.members["api"] = (expected.members["api", default: []] + [ExactText(Self.user)])
      .sorted()
    #expect(policy(of: result) == expected, "\(result)")
    #expect(result.hasPrefix(Self.roles.replacing("\n", with: lineBreak)))
    #expect(result.contains("# Team") == text.contains("# Team"))
    #expect(try edited.binding(Self.user, to: "api").bytes == edited.bytes)
  }

  @Test(arguments: [
    "", "bindings: []\n", "bindings:\n  - {role: web, identities: [bob]}\n",
    "bindings:\n  - {role: api, identities: [bob]}\n",
    "bindings:\n  - role: api\n    identities: [bob]\n",
  ])
  func eachIdentityHasItsOwnLineInSortedOrder(bindings: String) throws {
    var file = try EditableFile(
      "access.yaml", bytes: Array((Self.roles + bindings).utf8), settings: Settings())
    for name in ["mia", "zoe", "ada"] { file = try file.binding(name, to: "api") }
    let text = String(decoding: file.bytes, as: UTF8.self)
    #expect(
      text.contains(
        "\n  - role: api\n    identities:\n      - ada\n      - mia\n      - zoe\n"),
      "\(text)")
  }

  @Test(arguments: [
    (
      "as: service",
      "{prefix: /a/b/, access: read}, {prefix: /.configsync/consumers/a/b/, access: write}"
    ),
    (
      "as: team, source: prod",
      """
      {prefix: /a/b/, access: read, secrets: false}, {prefix: /.configsync/sources/, access: read}, \
      {prefix: /.configsync/sources/prod/ring, access: readwrite}, \
      {prefix: /.configsync/consumers/a/b/, access: read}, \
      {prefix: /.configsync/consumers/a/@relays/, access: read}, \
      {prefix: /.configsync/consumers/@relays/, access: read}
      """
    ),
  ])
  func aPurposeStandsForOrdinaryGrants(fields: String, grants: String) throws {
    let expected: AccessPolicy = try #require(policy(of: Self.roles + "  x: [\(grants)]\n"))
    #expect(policy(of: Self.roles + "  x: [{prefix: /a/b/, \(fields)}]\n") == expected)
  }

  @Test(arguments: [("as: team", true), ("as: team, source: other", false), ("as: service", false)])
  func aTeamMaySyncTheSourceThatAppliesItsRole(fields: String, maySync: Bool) throws {
    let text: String = Self.roles + "  x: [{prefix: /a/, \(fields)}]\n"
    let grants: [AccessPolicy.Grant] = try #require(
      settings(of: text)?.access(appliedBy: "production")?.roles["x"])
    #expect(grants.contains { $0.prefix == "/.configsync/sources/production/ring" } == maySync)
  }

  @Test(arguments: [
    "prefix: /a/, as: admin", "prefix: /a, as: team", "as: team", "prefix: a/, as: service",
    "prefix: /.configsync/, as: service", "prefix: /a/, as: team, access: readwrite",
    "prefix: /a/, as: team, secrets: true", "prefix: /a/, as: service, source: prod",
    "prefix: /a/, as: team, source: a/b", "prefix: /a/, access: read, source: prod",
  ])
  func aPurposeWithAMistakeIsRefused(fields: String) {
    #expect(policy(of: Self.roles + "  x: [{\(fields)}]\n") == nil)
  }

  @Test(arguments: [
    ("acme/ring", true), ("staging/ring", true), ("acme/ring/", false), ("acme/", false),
    ("acme/suspension", false), ("acme/rejected/ring", false), ("ring", false),
  ])
  func ofASourcesRecordsOnlyTheSyncRequestIsWritable(record: String, isAllowed: Bool) {
    let role: String = "  ci: [{prefix: /.configsync/sources/\(record), access: readwrite}]\n"
    #expect((policy(of: Self.roles + role) != nil) == isAllowed)
  }
}
