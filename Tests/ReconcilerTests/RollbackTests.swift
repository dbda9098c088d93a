import Compiler
import RecordModel
import Testing

@testable import Reconciler

/// The rules that a return to earlier values passes, and those that it doesn't.
struct RollbackTests {
  private static let doubling: String = """
    function(config, previous) [
      {key: key, message: 'more than doubled'} for key in std.objectFields(config)
      if std.startsWith(key, '/app/') && key in previous && config[key] > 2 * previous[key]
    ]
    """

  /// A repository whose commits are applied as they are made.
  private struct Repository {
    var source: ScriptedSource = ScriptedSource()
    let target: ModelTarget = ModelTarget()
    var files: [String: String]

    init(_ settings: String = "", policy: String = doubling, _ first: [String: String])
      async throws
    {
      files = [
        "configsync.yaml": "apiVersion: configsync/v1\npolicies: [.rules/*.jsonnet]\n" + settings,
        ".rules/policy.jsonnet": policy,
      ]
      #expect(try await push(first.mapValues { $0 }) == [])
    }

    /// Commits changes of files, and returns the codes of the errors that refuse the commit.
    mutating func push(
      _ changes: [String: String?], by author: String = "a@b", saying subject: String = "s"
    ) async throws
      -> [DiagnosticCode]
    {
      for (path, text) in changes { files[path] = text }
      _ = source.commit(files, subject, by: author)
      let report: ReconcileReport = try await reconciler(source, target).run(ReconcileOptions())
      return (report.tipFindings ?? []).filter { $0.severity == .error }.map(\.code)
    }

    /// Validates the last commit without the store.
    func review() async throws -> Compilation {
      try await CommitReview(of: source, as: .gitAlone(CompileCache())).judge(
        try source.tip(), after: nil)
    }
  }

  @Test(arguments: ["exempt", "checked", "always"])
  func noSettingSubjectsARollbackToPolicies(_ value: String) async throws {
    let settings = "rollbacks: \(value)\n"
    var repository: Repository = try await Repository(settings, ["app.yaml": "n: 8"])
    #expect(try await repository.push(["app.yaml": "n: 1"]) == [])
    #expect(try await repository.push(["other.yaml": "m: 1"]) == [])
    #expect(try await repository.push(["app.yaml": "n: 8"]) == [])
    #expect(repository.target.content["/app/n"] == "8")
    #expect(
      try await repository.review().diagnostics.map(\.code)
        == [.policyViolation] + (value == "always" ? [] : [.configUnused]))
  }

  @Test func commitsWithoutChangesDontAgeARevision() async throws {
    var repository = try await Repository(
      policy: "function(config, previous) []", ["app.yaml": "n: 8"])
    let settings: String = "apiVersion: configsync/v1\nowners: {/: [a@b]}\nonCall: [ola@b]\n"
    #expect(try await repository.push(["app.yaml": "n: 1", "configsync.yaml": settings]) == [])
    for _ in 0...RollbackSearch.depth { _ = repository.source.commit(repository.files) }
    #expect(try await repository.push([:]) == [])
    #expect(try await repository.push(["app.yaml": "n: 8"], by: "ola@b") == [])
  }

  @Test(arguments: [("ola@b", "8"), ("eve@b", "1")])
  func onlyAnAuthorizedRevertPassesABrokenBranch(author: String, value: String) async throws {
    var repository = try await Repository(
      "owners: {/: [a@b]}\nonCall: [ola@b]\n", ["app.yaml": "n: 8"])
    #expect(try await repository.push(["app.yaml": "n: 1"]) == [])
    #expect(try await repository.push(["typo.yaml": "a: ["]) != [])
    _ = try await repository.push(["app.yaml": "n: 8"], by: author, saying: "Revert \"s\"")
    #expect(repository.target.content == ["/app/n": value])
    // Taking the rollback back needs the same permission.
    _ = try await repository.push(["app.yaml": "n: 1"], by: "eve@b", saying: "Revert \"Revert\"")
    #expect(repository.target.content == ["/app/n": value])
  }

  @Test func aRefusedValueWasNeverLive() async throws {
    var repository: Repository = try await Repository("", ["app.yaml": "n: 1"])
    #expect(try await repository.push(["app.yaml": "n: 8"]) == [.policyViolation])
    #expect(try await repository.push(["app.yaml": "n: 1"]) == [])
    #expect(try await repository.push(["app.yaml": "n: 8"]) == [.policyViolation])
    #expect(try await repository.review().keySpace == nil)
  }

  @Test func aNewValueCantRideAlong() async throws {
    var repository: Repository = try await Repository(
      "", ["app.yaml": "n: 8\nm: 1"])
    #expect(try await repository.push(["app.yaml": "n: 1\nm: 1"]) == [])
    #expect(try await repository.push(["app.yaml": "n: 8\nm: 2"]) == [.policyViolation])
  }

  @Test func invariantsAndOwnersStillApply() async throws {
    var repository: Repository = try await Repository(
      "owners: {/app/: [a@b]}\n", ["app.yaml": "n: 8"])
    #expect(try await repository.push(["app.yaml": "n: 1"]) == [])
    var other: Repository = repository
    #expect(try await other.push(["app.yaml": "n: 8"], by: "c@d").count == 1)
    #expect(repository.target.content["/app/n"] == "1")
    repository.source.salt = "1"
    let limit: String = """
      function(config, previous) if config.app.n > 5 then [{key: '/app/n', message: 'over 5'}] else []
      """
    #expect(
      try await repository.push(["app.yaml": "n: 8", ".rules/limit.jsonnet": limit]) == [
        .policyViolation
      ])
    #expect(try await repository.review().diagnostics.map(\.message) == ["over 5"])
  }

  /// The first policy also objects if nothing changes. The second fails on the bad live value.
  @Test(arguments: [
    (
      "if '/app/n' in previous && config.app.n <= previous.app.n then [{key: '/app/n', message: 'must grow'}] else []",
      "9"
    ),
    ("if '/app/n' in previous && previous.app.n * 2 < 0 then error 'negative' else []", "many"),
  ])
  func unusualPoliciesDontBlockARollback(_ body: String, _ bad: String) async throws {
    var repository: Repository = try await Repository(
      policy: "function(config, previous) " + body, ["app.yaml": "n: 8"])
    #expect(try await repository.push(["app.yaml": "n: \(bad)"]) == [])
    #expect(try await repository.push(["app.yaml": "n: 8"]) == [])
  }

  @Test func pruneLetsOnlyAWholeAdditionBeUndone() async throws {
    let settings: String = "prune: {maxDeletes: 1}\nprotect: [/c/x]\n"
    var repository: Repository = try await Repository(settings, ["first.yaml": "x: 1\ny: 1"])
    #expect(try await repository.push(["a.yaml": "x: 1\ny: 1", "b.yaml": "x: 1\ny: 1"]) == [])
    #expect(try await repository.push(["a.yaml": nil]) == [.pruneLimit])
    #expect(try await repository.push(["b.yaml": nil]) == [])
    #expect(try await repository.push(["c.yaml": "x: 1\ny: 1"]) == [])
    #expect(try await repository.push(["c.yaml": nil]) == [.pruneProtected])
    #expect(
      try await repository.push(["c.yaml": "x: 1\ny: 1", "first.yaml": nil]) == [.pruneLimit])
  }

  @Test func theOnCallGroupMayOnlyRestoreLiveValues() async throws {
    var repository = try await Repository(
      "owners: {/app/: [a@b]}\nonCall: [ola@b]\n", ["app.yaml": "x: 9"])
    let settings: String = try #require(repository.files["configsync.yaml"])
    #expect(try await repository.push(["app.yaml": "x: 2"]) == [])
    #expect(try await repository.push(["app.yaml": "x: 3"]) == [])
    #expect(try await repository.push(["app.yaml": "x: 2"], by: "eve@b") == [.ownerDenied])
    #expect(try await repository.push(["app.yaml": "x: 4"], by: "ola@b") == [.ownerDenied])
    #expect(try await repository.push(["app.yaml": "x: 9"], by: "ola@b") == [])
    #expect(try await repository.push(["app.yaml": "x: 2"], by: "ola@b") == [])
    let wider: String = settings.replacing("ola@b", with: "ola@b, eve@b")
    #expect(
      try await repository.push(["configsync.yaml": wider, "app.yaml": "x: 3"], by: "ola@b") == [
        .ownerDenied
      ])
  }
}
