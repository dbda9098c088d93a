import ConfigModel
import Testing

@testable import Compiler

private func promotion(of trees: [SourceTree], origin: String? = nil) throws -> Promotion {
  let person = CommitFacts.Person(name: "Ada", email: "a@b", secondsSince1970: 0, offsetMinutes: 0)
  let commit = CommitFacts(
    commit: try #require(CommitID(String(repeating: "a", count: 40))), parents: [], tree: "",
    author: person, committer: person, subject: "Tune [allow-prune]")
  return try Promotion(
    of: Promotion.Commits(through: commit, after: nil, trees: trees), from: origin, into: "prod",
    cache: CompileCache())
}

/// Returns the edit that repeats in `prod` the change between two trees. It may add and delete keys.
func promoting(
  from old: SourceTree, over between: [SourceTree] = [], to new: SourceTree, in current: SourceTree,
  origin: String? = nil, isAllowed: Bool = true
)
  throws -> KeyEdit
{
  var request = KeyRequest(assignments: [])
  request.allowsNewKeys = isAllowed
  request.allowsDeletion = isAllowed
  request.promotion = try promotion(of: [old] + between + [new], origin: origin)
  return try KeyEdit(request, in: current, cache: CompileCache())
}

struct PromotionTests {
  private static let base: String = "pool: 1\nlog: {level: info}\nurl: db://${./host}\n"

  private static let token: String = "t: !from vault:secret/t#k\n"

  private func tree(stage: String, prod: String, base: String = base) -> SourceTree {
    configuredTree(
      settings: "layers: {prod: [base], stage: [base]}",
      files: [
        "base/api.yaml": base, "stage/api.yaml": "host: s\n" + stage,
        "prod/api.yaml": "host: p\n" + prod,
      ])
  }

  /// Returns production's file without its host, or the refusal.
  private func result(_ before: String, _ after: String, prod: String, isAllowed: Bool = true)
    throws
    -> String
  {
    let new: SourceTree = tree(stage: after, prod: prod)
    do {
      let edit: KeyEdit = try promoting(
        from: tree(stage: before, prod: prod), to: new, in: new, isAllowed: isAllowed)
      let bytes: [UInt8] = try #require(edit.tree.file(at: "prod/api.yaml")).bytes()
      return String(decoding: bytes.dropFirst("host: p\n".count), as: UTF8.self)
    } catch let conflicts as Promotion.Conflicts {
      return "conflict "
        + conflicts.rows.flatMap { [$0.before, $0.after, $0.found] }.map {
          $0.map { String(decoding: $0.bytes, as: UTF8.self) } ?? "-"
        }.joined(separator: " ")
    } catch let problem as EditableFile.Problem {
      return problem.description
    }
  }

  @Test(arguments: [
    ("", "pool: 2\n", "", "pool: 2\n"),
    ("pool: 2\n", "pool: 3\n", "pool: 2 # why\n", "pool: 3 # why\n"),
    ("pool: 2\n", "", "pool: 2\n", ""),
    ("a: 1\n", "", "a: 1\n", ""),
    ("", "a: 1\n", "", "a: 1\n"),
    ("a: [x]\n", "a: [x, y]\n", "a: [x]\n", "a: [x, \"y\"]\n"),
    ("a: x\n", "a: ${./host}\n", "a: x\n", "a: ${./host}\n"),
    ("a: s\n", "a: ${./host}\n", "a: s\n", "a: ${./host}\n"),
    (
      token + "a: ${./t}?x\n", token + "a: ${./t}?y\n", token + "a: ${./t}?x\n",
      token + "a: ${./t}?y\n"
    ),
    (
      "a: pw\n" + token, "a: ${./t}\n" + token, "a: pw2\n",
      "conflict (plaintext, hidden) ${./t} (plaintext, hidden)"
    ),
    ("pool: 2\n", "pool: 3\n", "pool: 3\n", "pool: 3\n"),
    ("a: 1\n", "", "", ""),
    ("a: &n 1\nb: *n\n", "a: &n 2\nb: *n\n", "a: 1\nb: 1\n", "a: 2\nb: 1\n"),
    ("pool: 2\n", "pool: 3\n", "pool: 9\n", "conflict 2 3 9"),
    ("pool: 2\n", "pool: 3\n", "", "conflict 2 3 1"),
    ("a: 1\n", "a: 2\n", "", "conflict 1 2 -"),
    ("", "a: 2\n", "a: 9\n", "conflict - 2 9"),
    ("a: 1\n", "", "a: 9\n", "conflict 1 - 9"),
  ])
  func aChangeIsRepeatedOrConflicts(before: String, after: String, prod: String, expected: String)
    throws
  {
    #expect(try result(before, after, prod: prod) == expected)
  }

  @Test(arguments: [
    ("", "a: 1\n", "", "/prod/api/a = 1 [same as stage]. To add the key, pass --new"),
    ("a: 1\n", "", "a: 1\n", "pass --delete"),
    ("a: x\n", "a: ${/stage/api/host}\n", "a: x\n", "and so would its copy"),
    ("a: x\n", "a: ${../../stage/api/host}\n", "a: x\n", "and so would its copy"),
    ("a: x\n", "a: {b: 1}\n", "a: x\n", "between a value and a map"),
    ("", "pool: null\n", "", "a null removes"),
    (
      "log: {level: debug}\n", "log:\n", "log: {level: debug}\n",
      "would not delete '/prod/api/log/level'"
    ),
    ("a: 1\n", "a: one\n", "a: 1\n", "keeps its type"),
  ])
  func anUnsafeChangeIsRefused(before: String, after: String, prod: String, reason: String) throws {
    let text: String = try result(before, after, prod: prod, isAllowed: false)
    #expect(text.contains(reason), "\(text)")
  }

  @Test func aValueThatHasChangedSinceIsRefused() throws {
    let trees: [SourceTree] = ["", "pool: 2", "pool: 3"].map { tree(stage: $0, prod: "") }
    let problem = #expect(throws: EditableFile.Problem.self) {
      try promoting(from: trees[0], to: trees[1], in: trees[2])
    }
    #expect(problem?.description.contains("/stage/api/pool no longer has the value") == true)
  }

  @Test func aCommitOfSeveralEnvironmentsIsRefused() throws {
    let new: SourceTree = tree(stage: "pool: 2", prod: "a: 1")
    let problem = #expect(throws: EditableFile.Problem.self) {
      try promoting(from: tree(stage: "", prod: ""), to: new, in: new)
    }
    #expect(problem?.description.contains("several environments: prod, stage") == true)
  }

  @Test func oneOfSeveralEnvironmentsCanBeChosen() throws {
    let new = tree(stage: "pool: 2", prod: "a: 1")
    let edit = try promoting(from: tree(stage: "", prod: ""), to: new, in: new, origin: "stage")
    #expect(edit.diff.changes.map(\.key.text) == ["/prod/api/pool"])
  }

  @Test(arguments: [("v1", true), ("v2", true), ("v0", false)])
  func aRangeReplacesTheValuesThatItsEnvironmentHad(found: String, isPromoted: Bool) throws {
    let trees = ["tag: v1", "tag: v2", "tag: [", "tag: v3"].map {
      tree(stage: $0, prod: "tag: \(found)")
    }
    let edit = try? promoting(from: trees[0], over: Array(trees[1...2]), to: trees[3], in: trees[3])
    #expect(edit?.diff.changes.map(\.key.text) == (isPromoted ? ["/prod/api/tag"] : nil))
  }

  @Test(arguments: [("2", true), ("1", false), ("3", false)])
  func aKeyThatARangeChangesBackIsNamed(found: String, isNamed: Bool) throws {
    let trees = ["x: 1\ny: 1", "x: 2\ny: 1", "x: 1\ny: 2"].map {
      tree(stage: $0, prod: "x: \(found)\ny: 1")
    }
    let range = try promotion(of: trees)
    #expect(range.keys.map(\.text) == ["/stage/api/y"])
    #expect(range.omissions.map(\.key.text) == (isNamed ? ["/stage/api/x"] : []))
  }

  @Test(arguments: [("", true), ("beta: off-for-now", false)])
  func theCommitsOwnDefaultIsNoDivergence(prod: String, isPromoted: Bool) throws {
    let new = tree(stage: "beta: loud", prod: prod, base: Self.base + "beta: quiet")
    let edit = try? promoting(from: tree(stage: "", prod: ""), to: new, in: new, origin: "stage")
    #expect(edit?.diff.changes.map(\.key.text) == (isPromoted ? ["/prod/api/beta"] : nil))
  }

  @Test(arguments: ["", "pool: 5"])
  func aRemovedOverrideIsNotHiddenByALayerInBetween(prod: String) throws {
    let trees = ["pool: 5", ""].map { stage in
      configuredTree(
        settings: "layers: {prod: [base, large], stage: [base]}",
        files: [
          "base/api.yaml": "pool: 30", "large/api.yaml": "pool: 5",
          "stage/api.yaml": "host: s\n" + stage,
          "prod/api.yaml": "host: p\n" + prod,
        ])
    }
    let edit = try promoting(from: trees[0], to: trees[1], in: trees[1])
    #expect(edit.after.keySpace?[ConfigPath(key: "/prod/api/pool")]?.value == Array("30".utf8))
  }

  @Test func theLimitIsCheckedBeforeTheDestination() throws {
    let many = (0...KeyRequest.assignmentLimit).map { "k\($0): 1\n" }.joined()
    let new = tree(stage: many, prod: "k0: 2")
    let problem = #expect(throws: EditableFile.Problem.self) {
      try promoting(from: tree(stage: "", prod: "k0: 2"), to: new, in: new)
    }
    #expect(problem?.description.contains("more than 200 keys") == true)
  }

  @Test func secretsReferencesAndSharedLayersAreListed() throws {
    let old: SourceTree = tree(stage: "a: 1\nb: ${./a}", prod: "a: 1\nb: 7")
    let new: SourceTree = tree(
      stage: "a: 2\nb: ${./a}\ntoken: !from vault:secret/t#k", prod: "a: 1\nb: 7",
      base: Self.base + "c: 1")
    let edit: KeyEdit = try promoting(from: old, to: new, in: new)
    #expect(edit.diff.changes.map(\.key.text) == ["/prod/api/a"])
    #expect(
      edit.promotion?.omissions.map { "\($0.key) \($0.reason)" } == [
        "/stage/api/b reference", "/stage/api/c sharedLayer", "/stage/api/token secret",
      ])
    let message: String = edit.message(with: EditMessage())
    #expect(message.hasPrefix("Promote aaaaaaaaa to prod\n\nPromoted from stage: aaaaaaaaaaaa"))
    #expect(!message.contains(Waiver.prune.tag))
  }
}
