import Compiler
import RecordModel
import Testing

@testable import Reconciler

struct BacklogTests {
  private static func keys(_ text: String) throws -> KeySpace {
    try #require(compileValues(SourceTree(contents: ["a.yaml": Array(text.utf8)])).keySpace)
  }

  /// The first text is live, and the others are valid commits.
  private static func backlog(_ texts: [String]) throws -> Backlog {
    let commits: [Backlog.Commit] = try texts.dropFirst().enumerated().map { index, text in
      Backlog.Commit(
        id: try #require(CommitID(String(repeating: "\(index)", count: 40))), standing: .valid,
        keys: try keys(text))
    }
    return Backlog(live: try keys(texts[0]), commits: commits)
  }

  @Test(arguments: [
    (["x: 1", "x: 2", "x: 3"], [1, 1]),
    (["x: 1", "x: 2", "x: 1", "x: 2"], [2, 1]),
    (["x: 1", "x: 2", "x: 3", "x: 2"], [1, 2]),
    (["x: 1", "{x: 1, y: 1}", "x: 1"], [2]),
    (["{x: 1, y: 1}", "{x: 2, y: 1}", "{x: 2, y: 2}", "{x: 1, y: 2}", "{x: 1, y: 1}"], [4]),
    (["x: [a]", "x: [b]", "x: [c]"], [1, 1]),
    (["x: [a]", "x: [a, b, c]", "x: [d, a, c]"], [2]),
    (["x: [a, b]", "x: [b, a]", "x: [b, a, c]"], [1, 1]),
    (["x: [{a: 1, b: 1}]", "x: [{a: 2, b: 2}]", "x: [{a: 1, b: 2}]"], [2]),
    ([#"x: "a\nb\n""#, #"x: "c\nd\n""#, #"x: "a\nd\n""#], [2]),
  ])
  func commitsShareARevisionOnlyIfAValueIsTakenBack(texts: [String], sizes: [Int]) throws {
    var backlog: Backlog = try Self.backlog(texts)
    #expect(backlog.revisions().map(\.count) == sizes)
    backlog.replayCount = backlog.commits.count
    #expect(backlog.revisions().count == backlog.commits.count)
  }

  @Test(arguments: [RollbackPolicy.checked, .exempt, .always])
  func theSettingDecidesWhatARollbackPasses(policy: RollbackPolicy) throws {
    var staged: Backlog = try Self.backlog(["{x: 2, y: 1}", "{x: 2, y: 2}", "{x: 1, y: 2}"])
    staged.policy = policy
    staged.commits[1].rollbackKeys = try Self.keys("{x: 1, y: 1}")
    let first: Backlog.Step = .rollBackFirst(staged.commits[1].id)
    #expect(staged.nextStep(among: staged.revisions(), isDelayed: true) == first)
    #expect(
      staged.nextStep(among: staged.revisions(), isDelayed: false) == .apply([staged.commits[0].id])
    )
    var frozen: Backlog = staged
    frozen.isFrozen = true
    var broken: Backlog = staged
    for index in 0...1 { broken.commits[index].standing = .refused }
    for backlog in [frozen, broken] {
      #expect(
        backlog.nextStep(among: backlog.revisions(), isDelayed: false)
          == (policy == .always ? first : .wait))
    }
  }

  @Test(arguments: [("x: 1", Backlog.Step.wait), ("x: 3", .reapplyHead)])
  func anOverrideNeverPicksARevertedValue(refused: String, step: Backlog.Step) throws {
    var backlog: Backlog = try Self.backlog(["x: 1", refused])
    backlog.commits[0].standing = .refused
    backlog.overridingKeys = try Self.keys("x: 2")
    #expect(backlog.nextStep(among: backlog.revisions(), isDelayed: false) == step)
  }
}
