import Compiler
import ConfigModel
import Testing

/// Tests of the errors that count for a source with `only`.
struct FilteredCompilationTests {
  private typealias Files = [String: String]

  private static let files: Files = [
    "staging/api.yaml": "v: 1\nw: 1\n", "production/api.yaml": "v: 1\nw: 1\n",
  ]
  private static let owners: String = "owners: {/production/: [pat@b], /staging/: [sam@b]}\n"
  private static let policies: String = "policies: [.rules/*.jsonnet]\n"
  private static let doubling: String = """
    function(config, previous) [
      {key: key, message: 'more than doubled'} for key in std.objectFields(config)
      if std.endsWith(key, '/v') && key in previous && config[key] > 2 * previous[key]
    ]
    """

  /// Compiles a commit that changes `files` and `added`. The settings are the same before and after it.
  private func compiled(
    _ changes: [String: String?], settings: String = "", adding added: Files = [:],
    by author: String = "sam@b", only entries: [String]
  ) throws -> Compilation {
    var files: Files = Self.files.merging(added) { $1 }
    let before: SourceTree = configuredTree(settings: settings, files: files)
    for (path, text) in changes { files[path] = text }
    return compile(
      configuredTree(settings: settings, files: files),
      after: CommitHistory(by: [author]) { $0 == 1 ? before : nil },
      cache: CompileCache().publishing(only: try KeyFilter(entries)))
  }

  private func errors(in compilation: Compilation) -> Set<DiagnosticCode> {
    Set(compilation.diagnostics.filter { $0.severity == .error }.map(\.code))
  }

  private func values(in compilation: Compilation) throws -> [String: String] {
    try #require(compilation.keySpace).items.reduce(into: [:]) {
      $0[$1.key.text] = String(decoding: $1.value.value, as: UTF8.self)
    }
  }

  @Test func layersAndReferencesGiveASourceItsOwnValues() throws {
    let staging: Compilation = try compiled(
      ["staging/api.yaml": "v: ${/production/api/v}\nw: 2\n"],
      settings: "layers: {staging: [base], production: [base]}\n",
      adding: ["base/api.yaml": "shared: 7\n"], only: ["/staging/"])
    #expect(
      try values(in: staging) == [
        "/staging/api/v": "1", "/staging/api/w": "2", "/staging/api/shared": "7",
      ])
    #expect(staging.settings.prefix.inside == "/staging/")
  }

  @Test func sourcesThatShareACacheGetTheirOwnKeys() throws {
    let cache = CompileCache()
    for number in 1...3 {
      let tree: SourceTree = treeWithIDs(["a/k\(number).yaml": "v: 1", "b.yaml": "v: \(number)"])
      let found: [[String: String]] = try [["/a/"], ["/b/"], ["/"]].map {
        try values(in: compileValues(tree, cache: cache.publishing(only: KeyFilter($0))))
      }
      #expect(found[0] == ["/a/k\(number)/v": "1"])
      #expect(found[1] == ["/b/v": "\(number)"])
      #expect(found[2].count == 2)
    }
  }

  @Test(arguments: ["v: [\n", "v: ${/nowhere}\n"])
  func anErrorInAnyFileHoldsEverySource(text: String) throws {
    let staging: Compilation = try compiled(["production/api.yaml": text], only: ["/staging/"])
    #expect(staging.keySpace == nil)
    #expect(staging.diagnostics.map(\.span.file).contains("production/api.yaml"))
  }

  @Test(arguments: [
    (owners, "v: 2\nw: 1\n", DiagnosticCode.ownerDenied),
    ("prune: {maxDeletes: 0}\n", "v: 1\n", .pruneLimit),
    ("prune: {maxDeletePercent: 30}\n", "v: 1\n", .pruneLimit),
    ("protect: [/production/api/w]\n", "v: 1\n", .pruneProtected),
    (policies, "v: 9\nw: 1\n", .policyViolation),
  ])
  func aRuleAboutChangesCountsOnlyForOwnKeys(settings: String, text: String, code: DiagnosticCode)
    throws
  {
    let found: [Set<DiagnosticCode>] = try ["/staging/", "/production/"].map { entry in
      errors(
        in: try compiled(
          ["production/api.yaml": text], settings: settings,
          adding: [".rules/doubling.jsonnet": Self.doubling], only: [entry]))
    }
    #expect(found == [[], [code]])
  }

  @Test(arguments: ["/staging/", "/production/"])
  func aPolicyAboutValuesGetsTheWholeRepository(entry: String) throws {
    let policy: String = """
      function(config, previous)
        if config.staging.api.v > config.production.api.v
        then [{key: '/staging/api/v', message: 'larger than in production'}] else []
      """
    let compilation: Compilation = try compiled(
      ["staging/api.yaml": "v: 2\nw: 1\n"], settings: Self.policies,
      adding: [".rules/limit.jsonnet": policy], only: [entry])
    #expect(errors(in: compilation) == [.policyViolation])
  }

  @Test(arguments: ["sam@b", "pat@b"])
  func aReferenceToAnotherSourcesSecretNeedsItsOwner(author: String) throws {
    let sealed = SealedValue(
      .string, SecretBinding(.source, repository: "default"),
      [.init(keyID: 1, wrappedKey: Array(repeating: 0, count: 80))]
    ) { _ in Array(repeating: 0, count: 48) }
    let staging: Compilation = try compiled(
      ["staging/db.yaml": "password: ${/production/db/password}\n"],
      settings: "owners: {/production/: [pat@b]}\n",
      adding: ["production/db.yaml": "password: !sealed \(sealed.text)\n"], by: author,
      only: ["/staging/"])
    #expect(errors(in: staging) == (author == "pat@b" ? [] : [.ownerDenied]))
  }

  @Test(arguments: ["sam@b", "pat@b"])
  func aGrantOnAnotherSourcesKeysNeedsTheirOwner(author: String) throws {
    let access: String = """
      apiVersion: configsync/v1
      roles: {reader: [{prefix: /production/, access: read}]}
      bindings: [{role: reader, identities: [sam]}]
      """
    let staging: Compilation = try compiled(
      ["access.yaml": access], settings: Self.owners, by: author, only: ["/staging/"])
    #expect(errors(in: staging) == (author == "pat@b" ? [] : [.ownerDenied]))
  }

  @Test(arguments: [
    "owners: {/production/: [sam@b], /staging/: [sam@b]}\n", owners + "onCall: [sam@b]\n",
    owners + "delegate: [/production/new/]\n",
  ])
  func aChangeOfAnotherSourcesRulesNeedsItsOwner(settings: String) throws {
    let before: SourceTree = configuredTree(settings: Self.owners, files: Self.files)
    let staging: Compilation = compile(
      configuredTree(settings: settings, files: Self.files),
      after: CommitHistory(by: ["sam@b"]) { $0 == 1 ? before : nil },
      cache: CompileCache().publishing(only: try KeyFilter(["/staging/"])))
    #expect(errors(in: staging) == [.ownerDenied])
  }

  @Test(arguments: [
    (["/production/"], true), (["/production/", "/staging/"], true), (["/staging/"], false),
    (["/staging/", "/typo/"], false), (["/*/api/"], false), (["/"], false),
  ])
  func aRenameMustNotEmptyAnEntry(entries: [String], isRefused: Bool) throws {
    let compilation: Compilation = try compiled(
      ["production/api.yaml": nil, "prod/api.yaml": "v: 1\nw: 1\n"], only: entries)
    #expect(errors(in: compilation) == (isRefused ? [.pruneEmpty] : []))
  }

  @Test(arguments: ["/staging/", "/"]) func aFreezeOfAPrefixWithoutKeysIsAnError(entry: String)
    throws
  {
    let found: [Set<DiagnosticCode>] = try ["/production/", "/prodution/"].map { prefix in
      errors(
        in: try compiled(
          [:], settings: "freeze: [{cron: '0 4 * * *', duration: 1h, under: [\(prefix)]}]\n",
          only: [entry]))
    }
    #expect(found == [[], [.configInvalid]])
  }
}
