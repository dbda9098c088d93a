import RecordModel
import Records
import Synchronization
import TestSupport
import Testing

@testable import Reconciler

/// Tests of writing type marks.
struct MarkTests {
  private static let header: String = "apiVersion: configsync/v1\n"
  private let source: SharedSource = SharedSource()
  private let target: ModelTarget = ModelTarget()

  private func start() -> SourceReconciler {
    SourceReconciler(source: source, target: target, clock: fixedClock())
  }

  private func commit(_ values: String, settings: String = "", titled title: String = "s") {
    source.change {
      _ = $0.commit(["a.yaml": values, "configsync.yaml": Self.header + settings], title)
    }
  }

  @discardableResult
  private func apply(_ values: String, settings: String = "") async throws -> ReconcileReport {
    commit(values, settings: settings)
    return try await start().run(ReconcileOptions(name: "default"))
  }

  private func revision(of key: String) throws -> Int64? {
    try target.item(Array(key.utf8))?.modRevision
  }

  private func missingGrant() async throws -> String? {
    try await RecordReader(target).status(of: "default")?.markDenial?.prefix
  }

  @Test func marksChangeInTheTransactionOfTheirCommit() async throws {
    try await apply("v: '1.5'\nn: 1\ncodes: {0: ok, 1: failed}\ngone: 'true'\n")
    #expect(target.marks == ["/a/v": "string", "/a/codes/": "map", "/a/gone": "string"])
    try await apply("v: 1.5\nn: '1'\ncodes: {0: ok, 2: failed}\n")
    #expect(target.marks == ["/a/n": "string"])
    #expect(target.revision == 3)
    #expect(
      try revision(of: "/a/v") == 3 && revision(of: "/a/n") == 3,
      "a new type is a change of the key")
    let entry: AuditEntry? = try await RecordReader(target).entries(at: [3])[
      3]
    #expect(entry?.applied?.counts == CommitRecord.Counts(keys: 4, puts: 3, deletes: 2))
    #expect(entry?.typeChange(of: Array("/a/n".utf8))?.text == "number → string")
  }

  @Test func aListThatBecomesAMapChangesAKey() async throws {
    let indexed: String = "files: [{match: a.yaml, lists: indexed}]\n"
    for values in ["l: [a, b]\n", "l: {0: a, 1: b}\n", "l: [a, b]\n"] {
      try await apply(values, settings: indexed)
      #expect(try revision(of: "/a/l/0") == target.revision && revision(of: "/a/l/1") == 2)
    }
  }

  @Test func missingAndStaleMarksAreFixedWithoutWritingValues() async throws {
    try await apply("v: '1'\nw: '2'\nn: 3\n")
    target.remove(".type:/a/v")
    target.put(".type:/a/w", "boolean")
    target.put(".type:/a/n", "string")
    target.put(".type:/a/removed", "string")
    target.put("/a/manual", "4")
    target.put(".type:/a/manual", "string")
    let before: Int64 = target.revision
    #expect(try await start().plan(ReconcileOptions()).isEmpty)
    let report: ReconcileReport = try await start().run(ReconcileOptions(drift: .report))
    #expect(target.marks == ["/a/v": "string", "/a/w": "string", "/a/manual": "string"])
    #expect(target.revision == before + 1 && report.drift == DriftReport())
    #expect(try revision(of: "/a/v") == 2)
  }

  @Test func theFirstCommitAfterAnUpgradeWritesOnlyItsOwnValues() async throws {
    try await apply("v: '1'\nn: 1\n")
    target.remove(".type:/a/v")
    try await apply("v: '1'\nn: 2\n")
    #expect(try revision(of: "/a/v") == 2 && revision(of: ".type:/a/v") == revision(of: "/a/n"))
  }

  @Test(arguments: [nil, AccessPolicy.Right.read])
  func aMissingPermissionHoldsUpNoCommit(right: AccessPolicy.Right?) async throws {
    try await apply("v: '1'\n")
    target.state.withLock { $0.markRight = right }
    let report: ReconcileReport = try await apply("v: 2\nw: '3'\n")
    #expect(report.applied == 1 && report.deniedMarks == ".type:/" && report.state.kind == .running)
    #expect(target.content == ["/a/v": "2", "/a/w": "3"])
    #expect(try await missingGrant() == ".type:/")
    let before: Int64 = target.revision
    _ = try await start().run(ReconcileOptions())
    #expect(target.revision == before, "the denial is recorded once")
    target.state.withLock { $0.markRight = .readwrite }
    _ = try await start().run(ReconcileOptions())
    #expect(target.marks == ["/a/w": "string"])
    #expect(try await missingGrant() == nil)
  }

  @Test func marksThatExceedATransactionNeverGiveAWrongType() async throws {
    target.state.withLock { $0.maximumOperations = 12 }
    try await apply((0..<5).map { "old\($0): '\($0)'\n" }.joined() + "same: 1\n")
    let first: Int = target.state.withLock { $0.transactions.count }
    try await apply((0..<4).map { "new\($0): '\($0)'\n" }.joined() + "same: '1'\nold0: '0'\n")
    let steps: [[String]] = target.state.withLock { $0.transactions[first...] }.map { step in
      (step.puts.map(\.key) + step.deletes).map { String(decoding: $0, as: UTF8.self) }
        .filter { $0.hasPrefix(TypeMark.prefix) }
    }
    #expect(
      steps == [
        (0..<4).map { ".type:/a/new\($0)" }, [".type:/a/same"], (1..<5).map { ".type:/a/old\($0)" },
      ])
    #expect(try revision(of: ".type:/a/same") == revision(of: "/a/same"))
  }

  @Test func aCommitThatFillsATransactionGetsItsMarksRightAfterIt() async throws {
    target.state.withLock { $0.maximumOperations = 7 }
    try await apply((0..<5).map { "k\($0): \($0)\n" }.joined())
    let report: ReconcileReport = try await apply((0..<5).map { "k\($0): '\($0)'\n" }.joined())
    #expect(report.applied == 1 && target.marks.count == 5)
    #expect(try revision(of: "/a/k0") == 3 && revision(of: ".type:/a/k4") == 4)
  }

  @Test func aCommitThatIsTooLargeItselfWritesNoMarks() async throws {
    target.state.withLock { $0.maximumOperations = 5 }
    await #expect(throws: ReconcileError.self) {
      try await apply((0..<4).map { "k\($0): '\($0)'\n" }.joined())
    }
    #expect(target.revision == 1)
  }

  @Test func aPlanShowsAChangeOfTypeAndAppliesWithoutIt() async throws {
    try await apply("v: 1\nw: 1\n")
    commit("v: '1'\nw: '2'\n")
    var plan: ReconcilePlan = try await start().plan(ReconcileOptions())
    #expect(
      plan.changes.map { "\($0.key) \($0.types?.text ?? "")" } == [
        "/a/v number → string", "/a/w number → string",
      ])
    // Release 50f4c3f saves only the changes of bytes.
    plan.removeTypes()
    #expect(plan.changes.map(\.key) == ["/a/w"])
    #expect(try await start().apply(plan, ReconcileOptions()).applied == 1)
    #expect(target.marks == ["/a/v": "string", "/a/w": "string"])
  }

  @Test func marksFollowThePrefixAndTheSetting() async throws {
    try await apply("v: '1'\n", settings: "prefix: /x\n")
    target.put(".type:/xy/other", "string")
    try await apply("v: '1'\n", settings: "prefix: ''\n")
    #expect(target.marks == ["a/v": "string", "/xy/other": "string"])
    try await apply("v: '1'\nw: 2\n", settings: "prefix: ''\n")
    #expect(target.marks == ["a/v": "string", "/xy/other": "string"], "marks are no bare keys")
    try await apply("v: '1'\nw: 2\n", settings: "prefix: ''\ntypes: false\n")
    #expect(target.marks == ["/xy/other": "string"] && target.content == ["a/v": "1", "a/w": "2"])
  }

  @Test(arguments: [false, true])
  func marksGoWithTheKeysOfARemovedSource(keepsKeys: Bool) async throws {
    try await apply("v: '1'\ncodes: {0: ok}\n")
    let deleted: Int = try await SourceOperator(target, clock: fixedClock())
      .remove("default", keepingKeys: keepsKeys, by: "ada", reason: "moved")
    #expect(deleted == (keepsKeys ? 0 : 2) && target.marks.count == (keepsKeys ? 2 : 0))
  }

  @Test func rolesOfAnEarlierReleaseGainTheirMarksWithoutDrift() async throws {
    let roles: String =
      "roles: {pay: [{prefix: /pay/, access: readwrite}, {prefix: /in/, access: write}, "
      + "{prefix: /.configsync/sources/, access: read}]}\nbindings: [{role: pay, identities: [bob]}]\n"
    source.change { _ = $0.commit(["a.yaml": "x: 1\n", "access.yaml": Self.header + roles]) }
    _ = try await start().run(ReconcileOptions())
    let marks: KeySpan = KeySpan(prefix: ".type:/pay/".utf8)
    let granted: [KeySpan: AccessPolicy.Right]? = target.state.withLock { $0.access.roles["pay"] }
    let candidates: KeySpan = KeySpan(prefix: ".candidate:/pay/".utf8)
    #expect(granted?.count == 5 && granted?[marks] == .read && granted?[candidates] == .read)
    target.state.withLock { $0.access.apply(.revoke(candidates, from: "pay")) }
    target.state.withLock { $0.access.apply(.revoke(marks, from: "pay")) }
    #expect(try await start().plan(ReconcileOptions()).isEmpty)
    #expect(try await start().run(ReconcileOptions(drift: .report)).drift == DriftReport())
    #expect(target.state.withLock { $0.access.roles["pay"] } == granted)
    target.state.withLock {
      $0.access.apply(.grant(KeySpan(prefix: ".type:/hr/".utf8), .read, to: "pay"))
    }
    #expect(
      try await start().run(ReconcileOptions()).drift.access.map(\.text) == [
        "bob loses .type:/hr/ (read)"
      ])
  }

  /// A running reconciler compares only the changed keys. A new one compares all, and must find nothing to do.
  @Test(arguments: 0..<3) func incrementalEditsAreComplete(seed: UInt64) async throws {
    var random: SeededRandomNumbers = SeededRandomNumbers(seed: seed)
    let values: [String] = [
      "1", "'1'", "x", "null", "''", "[a]", "{0: a}", "{0: a, 1: {0: '2'}}", "{0: a, b: c}",
      "[[a]]",
    ]
    let daemon: SourceReconciler = start()
    var options: ReconcileOptions = ReconcileOptions()
    options.looksForDrift = false
    target.state.withLock { $0.maximumOperations = seed == 0 ? 14 : .max }
    for _ in 0..<30 {
      let lines: [String] = ["0", "1", "x"].prefix(Int.random(in: 1...3, using: &random)).map {
        name in
        "\(name): \(values.randomElement(using: &random) ?? "")\n"
      }
      commit(
        lines.joined(), settings: "nulls: keep\nfiles: [{match: a.yaml, lists: indexed}]\n",
        titled: "Change types [allow-ambiguous]")
      #expect(try await daemon.run(options).applied == 1)
      let before: Int64 = target.revision
      _ = try await start().run(ReconcileOptions())
      #expect(target.revision == before, "\(lines)")
    }
  }
}
