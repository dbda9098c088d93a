import Compiler
import ConfigModel
import Testing

/// The owners in the commit before decide who may change which keys.
struct OwnerTests {
  private static let settings = """
    apiVersion: configsync/v1
    owners:
      /payments/: [Alice@example.com]
      /payments/shared: [alice@example.com, bob@example.com]

    """

  private func tree(_ files: [String: String]) -> SourceTree {
    SourceTree(contents: files.mapValues { Array($0.utf8) })
  }

  private func denied(
    from old: [String: String]?, to new: [String: String], by author: String?
  ) -> [String] {
    let before = old.map { tree($0) }
    let history = CommitHistory(by: author.map { [$0] }) { $0 == 1 ? before : nil }
    let compilation = compile(tree(new), after: history)
    #expect(compilation.diagnostics.allSatisfy { $0.code == .ownerDenied })
    #expect((compilation.keySpace == nil) == !compilation.diagnostics.isEmpty)
    return compilation.diagnostics.map { "\($0.key?.text ?? "") \($0.span.file)" }
  }

  private func facts(_ digit: String, _ email: String) throws -> CommitFacts {
    let person = CommitFacts.Person(name: "N", email: email, secondsSince1970: 0, offsetMinutes: 0)
    return CommitFacts(
      commit: try #require(CommitID(String(repeating: digit, count: 40))), parents: [], tree: "",
      author: person, committer: person, subject: "")
  }

  private let base = [
    "configsync.yaml": OwnerTests.settings, "payments/api.yaml": "limit: 1\n",
    "payments/shared/x.yaml": "a: 1\n", "other.yaml": "a: 1\n",
  ]

  private func changed(_ changes: [String: String?]) -> [String: String] {
    var files = base
    for (path, content) in changes { files[path] = content }
    return files
  }

  @Test func anOwnerMayChangeWhatIsBelowThePrefix() {
    let new = changed(["payments/api.yaml": "limit: 2\n"])
    #expect(denied(from: base, to: new, by: "alice@EXAMPLE.com") == [])
    #expect(
      denied(from: base, to: new, by: "bob@example.com") == [
        "/payments/api/limit payments/api.yaml"
      ])
  }

  @Test func theLongestPrefixCounts() {
    let new = changed(["payments/shared/x.yaml": "a: 2\n"])
    #expect(denied(from: base, to: new, by: "bob@example.com") == [])
  }

  @Test func aPrefixEndsAtASegment() {
    let new = changed(["paymentsx.yaml": "a: 2\n"])
    #expect(denied(from: base, to: new, by: "eve@example.com") == [])
  }

  @Test func removingIsChangingToo() {
    let new = changed(["payments/api.yaml": nil])
    #expect(
      denied(from: base, to: new, by: "bob@example.com") == [
        "/payments/api/limit payments/api.yaml"
      ])
  }

  @Test func whatNobodyOwnsAnyoneMayChange() {
    #expect(denied(from: base, to: changed(["other.yaml": "a: 2\n"]), by: "eve@example.com") == [])
  }

  @Test func noCommitGrantsItselfARight() {
    let mine = Self.settings.replacing("Alice@example.com", with: "eve@example.com")
    let new = changed(["configsync.yaml": mine, "payments/api.yaml": "limit: 2\n"])
    #expect(
      denied(from: base, to: new, by: "eve@example.com")
        == ["/payments configsync.yaml", "/payments/api/limit payments/api.yaml"])
    // Changing only the owners is denied as well, and so is removing them.
    #expect(
      denied(from: base, to: changed(["configsync.yaml": mine]), by: "eve@example.com")
        == ["/payments configsync.yaml"])
    let none = changed(["configsync.yaml": "apiVersion: configsync/v1\n"])
    #expect(denied(from: base, to: none, by: "eve@example.com").count == 2)
    let inside = Self.settings + "  /payments/api: [eve@example.com]\n"
    #expect(
      denied(from: base, to: changed(["configsync.yaml": inside]), by: "eve@example.com")
        == ["/payments/api configsync.yaml"])
  }

  @Test func theFirstCommitIsJudgedByItsOwnOwners() {
    #expect(denied(from: nil, to: base, by: "alice@example.com") == [])
    #expect(
      denied(from: nil, to: base, by: "bob@example.com") == [
        "/payments/api/limit payments/api.yaml"
      ])
  }

  @Test func whatIsNoCommitYetHasNoAuthor() {
    #expect(denied(from: base, to: changed(["payments/api.yaml": "limit: 2\n"]), by: nil) == [])
  }

  @Test func nothingOfACommitThatDoesNotCompileCounts() {
    let mine = Self.settings.replacing("Alice@example.com", with: "eve@example.com")
    let broken = tree(changed(["configsync.yaml": mine, "other.yaml": "a: [\n"]))
    let good = tree(base)
    let history = CommitHistory(by: ["eve@example.com"]) {
      [broken, good].indices.contains($0 - 1) ? [broken, good][$0 - 1] : nil
    }
    let new = tree(changed(["configsync.yaml": mine, "payments/api.yaml": "limit: 2\n"]))
    #expect(compile(new, after: history).diagnostics.map(\.code) == [.ownerDenied, .ownerDenied])
  }

  /// Bob's commit was refused for an error in another file, which Alice has corrected. Bob still
  /// answers for his own change.
  @Test func whoTouchedAFileLastAnswersForIt() throws {
    let good = tree(base)
    let change = changed(["payments/api.yaml": "limit: 2\n", "other.yaml": "a: [\n"])
    func found(_ first: String, then second: String, _ files: [String: String]) throws -> [String] {
      let refused = CarriedCommit(try facts("1", first), tree(change))
      let carrying = CommitHistory(
        of: try facts("2", second), baseline: .parent, carrying: [refused]
      ) { $0 == 1 ? good : nil }
      let known = try [facts("1", first)]
      let trees = [tree(change), good]
      let before: (Int) -> SourceTree? = { $0 <= trees.count ? trees[$0 - 1] : nil }
      let walking = CommitHistory(of: try facts("2", second), facts: { known[$0 - 1] }, before)
      let answers = [carrying, walking].map { history in
        compile(tree(files), after: history).diagnostics.map(\.message)
      }
      #expect(answers[0] == answers[1])
      return answers[0]
    }
    let mended = changed(["payments/api.yaml": "limit: 2\n"])
    let (alice, bob) = ("alice@example.com", "bob@example.com")
    #expect(
      try found(bob, then: alice, mended) == [
        "'/payments/api/limit' is changed by bob@example.com, who does not own it"
      ])
    #expect(try found(alice, then: bob, mended) == [])
    let touched = changed(["payments/api.yaml": "limit: 3\n"])
    #expect(try found(bob, then: alice, touched) == [])
    #expect(try found(alice, then: bob, touched).count == 1)
  }

  /// Alice changed the file last, in a refused commit, but Bob's commit changes a file that it
  /// imports. He answers for the value that this changes, and she for the one that she added.
  @Test func whoChangesWhatAFileDependsOnAnswersToo() throws {
    let start = changed([
      "payments/a.jsonnet": "{x: (import '../lib.libsonnet').x}", "lib.libsonnet": "{x: 1}",
    ])
    let program = "{x: (import '../lib.libsonnet').x, y: 1}"
    var refused = start
    refused["payments/a.jsonnet"] = program
    refused["other.yaml"] = "a: [\n"
    var new = start
    new["payments/a.jsonnet"] = program
    new["lib.libsonnet"] = "{x: 2}"
    let published = tree(start)
    let history = CommitHistory(
      of: try facts("2", "bob@example.com"), baseline: .parent,
      carrying: [CarriedCommit(try facts("1", "alice@example.com"), tree(refused))]
    ) { $0 == 1 ? published : nil }
    let found = compile(tree(new), after: history).diagnostics
    #expect(found.map(\.code) == [.ownerDenied])
    #expect(found.first?.message.hasPrefix("'/payments/a/x' is changed by bob@example.com") == true)
  }

  @Test func whatCanNotBeToldIsAnError() {
    struct Missing: Error {}
    let shallow = CommitHistory(by: ["alice@example.com"]) { _ in throw Missing() }
    #expect(compile(tree(base), after: shallow).diagnostics.map(\.code) == [.historyUnknown])
    let broken = tree(["configsync.yaml": "apiVersion: configsync/v1", "a.yaml": "a: ["])
    let endless = CommitHistory(by: ["alice@example.com"]) { _ in broken }
    #expect(compile(tree(base), after: endless).diagnostics.map(\.code) == [.historyUnknown])
    // Without policies and owners, the earlier commits are not needed.
    let plain = tree(["a.yaml": "a: 1\n"])
    #expect(compile(plain, after: CommitHistory(by: nil) { $0 == 1 ? plain : nil }).keySpace != nil)
  }

  @Test func thoseOfAFolderAboveMayChangeWhoOwnsWhatIsInside() {
    let nobody = Self.settings.replacing(", bob@example.com", with: "")
    #expect(
      denied(from: base, to: changed(["configsync.yaml": nobody]), by: "alice@example.com") == [])
  }

  @Test func anAddressThatOnlyLooksAlikeIsAnothers() {
    let settings = "apiVersion: configsync/v1\nowners: {/p/: [\"al\u{ef}ce@example.com\"]}\n"
    let old = ["configsync.yaml": settings, "p.yaml": "x: 1\n"]
    let new = old.merging(["p.yaml": "x: 2\n"]) { $1 }
    #expect(denied(from: old, to: new, by: "ali\u{308}ce@example.com") == ["/p/x p.yaml"])
    #expect(denied(from: old, to: new, by: "AL\u{ef}CE@example.com") == [])
  }

  /// Swift combines U+0600 and the `/` after it into one character.
  @Test func aPrefixIsCutByBytes() {
    let settings = "apiVersion: configsync/v1\nowners: {\"/pay\\u0600/\": [alice@example.com]}\n"
    let old = ["configsync.yaml": settings, "pay\u{600}.yaml": "x: 1\n", "pay.yaml": "x: 1\n"]
    var new = old
    new["pay\u{600}.yaml"] = "x: 2\n"
    new["pay.yaml"] = "x: 2\n"
    #expect(denied(from: old, to: new, by: "eve@example.com") == ["/pay\u{600}/x pay\u{600}.yaml"])
  }

  @Test(arguments: [
    "{/a: }", "{//a: [a@b]}", "{a: [a@b]}", "{/a%41: [a@b]}", "{/a: [a@b], /a/: [c@d]}",
    "{/a: ['Alice <a@b>']}", "{/a: [' a@b']}", "{/a: ['@']}", "{/other: [a@b]}",
  ])
  func whatWouldProtectNothingIsRefused(owners: String) {
    let text = "apiVersion: configsync/v1\nprefix: /a\nowners: \(owners)\n"
    #expect(readSettings(tree(["configsync.yaml": text])) == nil)
  }

  @Test func manyOwnersCostLittle() {
    let entries = (0..<10_000).map { "  /p\($0)/: [a@b]\n" }.joined()
    let text = "apiVersion: configsync/v1\nowners:\n" + entries
    #expect(readSettings(tree(["configsync.yaml": text])) != nil)
    #expect(readSettings(tree(["configsync.yaml": text + "  /q/: [a@b]\n"])) == nil)
  }

  /// Access to a folder is a matter of all who own something in it.
  @Test(arguments: [
    ("/payments/", "bob@example.com", ["/payments access.yaml"]),
    ("/payments/shared/", "bob@example.com", []), ("/payments/", "alice@example.com", []),
    ("/", "bob@example.com", ["/payments access.yaml"]), ("/other/", "eve@example.com", []),
  ])
  func ownersDecideAboutAccess(prefix: String, author: String, findings: [String]) {
    let access = """
      apiVersion: configsync/v1
      roles: {r: [{prefix: \(prefix), access: read}]}
      bindings: [{role: r, identities: [eve]}]

      """
    #expect(denied(from: base, to: changed(["access.yaml": access]), by: author) == findings)
    #expect(denied(from: changed(["access.yaml": access]), to: base, by: author) == findings)
    let masked: String = access.replacing("access: read", with: "access: read, secrets: false")
    #expect(denied(from: base, to: changed(["access.yaml": masked]), by: author) == findings)
  }
}
