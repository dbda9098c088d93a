import Compiler
import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// Each mistake refuses the commit that adds it, and no other.
struct MistakeTests {
  struct Row: Sendable, CustomTestStringConvertible {
    let code: DiagnosticCode
    var settings: String = ""
    /// The files besides `common`, before and after the mistake. Nil deletes one.
    var good: [String: String] = [:]
    let bad: [String: String?]

    var testDescription: String { "\(code.rawValue) \(bad.values.compactMap(\.self).sorted())" }

    init(
      _ code: DiagnosticCode, settings: String = "", good: [String: String] = [:],
      bad: [String: String?]
    ) {
      self.code = code
      self.settings = settings
      self.good = good
      self.bad = bad
    }

    /// A mistake in production's override.
    init(_ code: DiagnosticCode, settings: String = "", _ text: String) {
      self.init(code, settings: settings, bad: ["prod/shop.yaml": text])
    }
  }

  private static let common: [String: String] = [
    "base/shop.yaml": "db: {host: localhost}\nadmins: [root]\ndebug: true\ntag: latest\nsize: 3\n",
    "prod/shop.yaml": "db: {host: prod}\n", "qa/shop.yaml": "size: 4\n",
    ".schemas/any.json": "{}",
    ".schemas/shop.json":
      #"{"properties": {"size": {"minimum": 3}, "net": {"format": "cidr"}}}"#,
  ]
  private static let raw: String = "files: [{match: '**/*.conf', encode: raw}]"
  private static let key: String =
    "-----BEGIN EC PRIVATE KEY-----\nTm90QVJlYWxLZXk=\n-----END EC PRIVATE KEY-----\n"

  static let rows: [Row] = [
    Row(.textFolded, "admins:\n  - ada\n   - grace\n"),
    Row(.valueType, "admins:\n  -ada\n"),
    Row(.textSpace, "size: \u{a0}5\n"),
    Row(.textColon, "db:\n  host:prod\n  port:5432\n"),
    Row(.valueType, "db:\n  host:db.prod\n"),
    Row(.valueType, good: ["prod/own.yaml": "db: {a: b}"], bad: ["prod/own.yaml": "db:\n  a:c"]),
    Row(.textConflict, "text: |\n  <<<<<<< HEAD\n  a\n  =======\n  b\n  >>>>>>> topic\n"),
    Row(
      .textConflict, settings: raw,
      bad: ["prod/a.conf": "<<<<<<< HEAD\na\n=======\nb\n>>>>>>> topic\n"]),
    Row(.valueType, "debug: off\n"),
    Row(.valueType, "other: &quiet off\ndebug: *quiet\n"),
    Row(.valueType, good: ["prod/own.yaml": "tls: true"], bad: ["prod/own.yaml": "tls: No"]),
    Row(
      .valueType, settings: "encode: document", good: ["prod/own.yaml": "a: [{tls: true}]"],
      bad: ["prod/own.yaml": "a: [{tls: off}]"]),
    Row(.textBoolean, "beta: off\n"),
    Row(.numberZero, "zip: 01234\n"),
    Row(.numberLossy, "phone: +4912345\n"),
    Row(.numberLossy, "tag: 1.10\n"),
    Row(.numberLossy, good: ["prod/own.yaml": "at: 82f4610"], bad: ["prod/own.yaml": "at: 82e46"]),
    Row(.numberLossy, bad: ["prod/ids.jsonnet": "{id: 1234567890123456789}"]),
    Row(
      .numberLossy,
      bad: [
        "prod/ids.jsonnet": "import '../ids.libsonnet'", "ids.libsonnet": "{id: 9007199254740993}",
      ]),
    Row(.fileEmpty, good: ["prod/own.json": #"{"a": 1}"#], bad: ["prod/own.json": ""]),
    Row(.fileEmpty, good: ["prod/own.yaml": "a: 1"], bad: ["prod/own.yaml": "# a: 1"]),
    Row(.valueType, "db:\n  # host: prod\n"),
    Row(.valueType, good: ["prod/own.yaml": "a: 1\nb: 2"], bad: ["prod/own.yaml": "a: 1\nb:"]),
    Row(.rootText, bad: ["prod/own.yaml": "port:8080"]),
    Row(
      .lineAmbiguous, settings: "files: [{match: '**/*.ini', syntax: ini}]",
      bad: ["prod/own.ini": "port = 5432 ; primary\n"]),
    Row(
      .lineAmbiguous, settings: "files: [{match: '**/*.env', syntax: env}]",
      bad: ["prod/own.env": "PORT= #primary\n"]),
    Row(
      .composeUnsupported,
      settings: "compose: [{key: prod/node, files: [node.yaml], merge: hiera}]",
      good: ["node.yaml": "host: a"], bad: ["node.yaml": "host: '%{fqdn}'"]),
    Row(.layerRemoved, good: ["prod/own.yaml": "a: 1"], bad: ["prod/shop.yaml": nil]),
    Row(
      .keyOrphaned, good: ["base/own.yaml": "timeout: 5", "prod/own.yaml": "timeout: 60"],
      bad: ["base/own.yaml": "deadline: 5"]),
    Row(
      .keyOrphaned, good: ["base/own.yaml": "{a: 1, b: 5}", "prod/own.yaml": "b: 60"],
      bad: ["base/own.yaml": "a: 1", "base/other.yaml": "b: 5"]),
    Row(.secretUnsealed, "url: postgres://shop:hunter2@db/shop\n"),
    Row(.secretUnsealed, settings: raw, bad: ["prod/tls.conf": key]),
    Row(
      .schemaRange,
      settings:
        "files: [{match: '*/shop.yaml', schema: .schemas/any.json}, {match: '*/shop.yaml', schema: .schemas/shop.json}]",
      "size: 0\n"),
    Row(
      .schemaFormat, settings: "files: [{match: '*/shop.yaml', schema: .schemas/shop.json}]",
      "net: 10.0.0.0/88\n"),
    Row(
      .schemaPublishes,
      settings:
        "files: [{match: '**/own.yaml', schema: .schemas/any.json}, {match: 'prod/local/**', ignore: true}]",
      bad: ["prod/local/own.yaml": "token: a"]),
  ]

  /// A source whose first commit is live.
  private struct Source {
    let gate: GateFixture
    let good: [String: String]
    let bad: [String: String]

    init(_ row: Row, startsWithMistake: Bool = false, only: KeyFilter = .all) async throws {
      var files: [String: String] = common.merging(row.good) { $1 }
      files["configsync.yaml"] =
        "apiVersion: configsync/v1\nlayers: {prod: [base], qa: [base]}\n" + row.settings
      good = files
      for (path, text) in row.bad { files[path] = text }
      bad = files
      gate = try await GateFixture(files: startsWithMistake ? bad : good, only: only)
    }

    /// Commits some files, and returns the errors of that commit.
    @discardableResult
    func push(_ files: [String: String], _ title: String = "Change", by author: String = "a@b")
      async throws -> Set<DiagnosticCode>
    {
      let commit: CommitID = commit(files, title, by: author)
      try await gate.run()
      return Set(gate.errors[commit] ?? [])
    }

    @discardableResult
    func commit(_ files: [String: String], _ title: String = "Change", by author: String = "a@b")
      -> CommitID
    {
      var id: CommitID?
      gate.source.change { id = $0.commit(files, title, by: author) }
      return id!
    }

    /// Replaces the store with a backup, and resumes the source.
    func restore(_ backup: ModelTarget.State) async throws {
      var restored: ModelTarget.State = backup
      restored.restoredRevision = restored.revision
      gate.target.state.withLock { $0 = restored }
      try await gate.run()
      try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
      try await gate.run()
    }
  }

  @Test(arguments: rows)
  func anAddedMistakeIsRefusedUntilItIsRemoved(row: Row) async throws {
    let source = try await Source(row)
    let live: [String: String] = source.gate.target.content
    #expect(try await source.push(source.bad) == [row.code])
    #expect(try await source.push(source.bad.merging(["qa/new.yaml": "a: 1"]) { $1 }) == [row.code])
    #expect(source.gate.target.content == live)
    #expect(try await source.push(source.good) == [])
  }

  @Test(arguments: rows)
  func aStandingMistakeStopsNothing(row: Row) async throws {
    let source = try await Source(row, startsWithMistake: true)
    var files: [String: String] = source.bad
    for path in row.bad.keys where path.hasSuffix(".yaml") {
      files[path] = files[path].map { "# Every line has moved.\n" + $0 }
    }
    files["prod/new.yaml"] = "a: 1"
    #expect(try await source.push(files) == [])
    #expect(source.gate.target.content.keys.contains { $0.hasPrefix("/prod/new") })
  }

  @Test(arguments: rows)
  func onlyItsOwnWaiverLetsItPass(row: Row) async throws {
    let source = try await Source(row)
    let others: [String] = Waiver.allCases.filter {
      $0 != row.code.waiver && (row.code, $0) != (.fileEmpty, .prune)
    }.map(\.tag)
    #expect(try await source.push(source.bad, "Change " + others.joined()) == [row.code])
    if let waiver: Waiver = row.code.waiver {
      #expect(try await source.push(source.bad, "Confirm " + waiver.tag) == [])
      #expect(try await source.gate.target.content == values(withMistakeOf: row))
    } else {
      var files: [String: String] = source.bad
      files["configsync.yaml"]? += "\nschemas: warn\nformats: warn\n"
      #expect(try await source.push(files) == [row.code], "the retired values lift nothing")
    }
  }

  @Test(arguments: rows)
  func aRollbackMayBringItBack(row: Row) async throws {
    let source = try await Source(row, startsWithMistake: true)
    let before: [String: String] = source.gate.target.content
    #expect(try await source.push(source.good, "Fix [allow-prune]") == [])
    #expect(source.gate.target.content != before)
    #expect(try await source.push(source.bad, "Revert \"Fix\"") == [])
    #expect(source.gate.target.content == before)
  }

  @Test(arguments: rows, [HistoryMode.head, .full])
  func aFirstSyncPublishesIt(row: Row, history: HistoryMode) async throws {
    let source = try await Source(row)
    source.commit(source.bad)
    source.gate.target.state.withLock { $0 = ModelTarget.State() }
    source.gate.restart()
    source.gate.options.history = history
    try await source.gate.run()
    #expect(try await source.gate.target.content == values(withMistakeOf: row))
    #expect(source.gate.warnings.contains(row.code) || row.isOnlyAChange)
  }

  @Test(arguments: rows)
  func aRestoreBringsBackWhatWasLive(row: Row) async throws {
    let source = try await Source(row)
    let backup: ModelTarget.State = source.gate.target.state.withLock { $0 }
    let before: [String: String] = source.gate.target.content
    let after: [String: String] = try await values(withMistakeOf: row)
    try await source.push(source.good.merging(["README.md": "Moves the head."]) { $1 })
    #expect(try await source.push(source.bad) == [row.code])
    try await source.restore(backup)
    #expect(source.gate.target.content == before, "the reconciler remembers that it was refused")

    source.gate.restart()
    try await source.restore(backup)
    #expect(source.gate.target.content == after, "without memory, it may have been live")
    #expect(source.gate.warnings.contains(row.code) || row.isOnlyAChange)
    try await source.restore(backup)
    #expect(source.gate.target.content == after, "the reconciler remembers it as live")
  }

  @Test(arguments: rows)
  func itStopsOnlyTheSourceWhoseKeysItAffects(row: Row) async throws {
    for (environment, errors) in [("/prod/", Set([row.code])), ("/qa/", [])] {
      let source = try await Source(row, only: KeyFilter([environment]))
      let files: [String: String] = source.bad.merging(["qa/new.yaml": "a: 1"]) { $1 }
      #expect(try await source.push(files) == errors, "\(environment)")
    }
  }

  @Test(arguments: [
    ("Zip", "Revert", true), ("Zip", "Revert [allow-ambiguous]", false),
    ("Zip [allow-ambiguous]", "Revert", false),
  ])
  func gitAloneCantShowThatAnUnwaivedMistakeWasLive(added: String, title: String, isRefused: Bool)
    async throws
  {
    let source = try await Source(Row(.numberZero, "zip: 01234\n"))
    source.commit(source.bad, added)
    let fix = source.commit(source.good)
    let revert = source.commit(source.bad, title)
    let result = try await CommitReview(of: source.gate.source, as: .gitAlone(CompileCache()))
      .judge(revert, after: fix)
    let errors = result.diagnostics.filter { $0.severity == .error }
    #expect(errors.map { $0.hint?.contains("[allow-ambiguous]") } == (isRefused ? [true] : []))
  }

  @Test func aWaiverDoesNotCoverAnotherPersonsMistake() async throws {
    let source = try await Source(Row(.numberZero, "zip: 01234\n"))
    try await source.push(source.bad, by: "ann@b")
    let both: [String: String] = source.bad.merging(["qa/new.yaml": "mode: 0644"]) { $1 }
    #expect(try await source.push(both, "Mode [allow-ambiguous]", by: "bob@b") == [.numberZero])
    #expect(try await source.push(both, "Both [allow-ambiguous]", by: "cy@b") == [])
  }

  @Test func aWaiverOutlastsTheRefusalOfItsCommit() async throws {
    let source = try await Source(Row(.numberZero, "zip: 01234\n"))
    let broken: [String: String] = source.bad.merging(["qa/new.yaml": "phone: +49"]) { $1 }
    try await source.push(source.good.merging(["qa/new.yaml": "phone: +49"]) { $1 }, by: "bob@b")
    #expect(try await source.push(broken, "Zip [allow-ambiguous]", by: "ann@b") == [.numberLossy])
    #expect(try await source.push(source.bad, "Remove the phone", by: "bob@b") == [])
  }

  @Test(arguments: [("base/shop.yaml", []), ("prod/shop.yaml", [DiagnosticCode.numberZero])])
  func aMistakeMayMoveOnlyWithinItsDocument(file: String, errors: [DiagnosticCode]) async throws {
    let row = Row(.numberZero, bad: ["qa/shop.yaml": "zip: 01234\n"])
    let source = try await Source(row, startsWithMistake: true)
    var files: [String: String] = source.good
    files[file]? += "zip: 01234\n"
    #expect(try await source.push(files) == Set(errors))
  }

  @Test func aDefaultMayGoWhileItsOverrideStays() async throws {
    let row = Row(
      .keyOrphaned, good: ["base/own.yaml": "{a: 1, b: 5}", "prod/own.yaml": "b: 60"],
      bad: ["base/own.yaml": "a: 1"])
    let source = try await Source(row)
    #expect(try await source.push(source.bad) == [])
  }

  @Test func aStandingConflictHidesNoSecondOne() async throws {
    let conflict: String = "<<<<<<< HEAD\na\n=======\nb\n>>>>>>> topic\n"
    let row = Row(.textConflict, settings: Self.raw, bad: ["prod/a.conf": conflict])
    let source = try await Source(row, startsWithMistake: true)
    let files: [String: String] = source.bad.merging(["prod/a.conf": conflict], uniquingKeysWith: +)
    #expect(try await source.push(files) == [.textConflict])
  }

  @Test func manyStandingMistakesHideNoNewOne() async throws {
    let zips: [String] = (0..<300).map { "z\($0): 0\($0)\n" }
    let source = try await Source(Row(.numberZero, zips.joined()), startsWithMistake: true)
    var files: [String: String] = source.bad
    files["prod/shop.yaml"] = zips.dropFirst().joined()
    #expect(try await source.push(files) == [])
    files["prod/shop.yaml"]? += "last: 07777\n"
    #expect(try await source.push(files) == [.numberZero])
  }

  private func values(withMistakeOf row: Row) async throws -> [String: String] {
    try await Source(row, startsWithMistake: true).gate.target.content
  }
}

extension MistakeTests.Row {
  /// True if only a comparison finds the mistake, so that the files alone have no warning.
  fileprivate var isOnlyAChange: Bool {
    [.layerRemoved, .keyOrphaned, .schemaPublishes, .textBoolean].contains(code)
      || [.fileEmpty, .numberLossy, .valueType].contains(code) && !good.isEmpty
  }
}
