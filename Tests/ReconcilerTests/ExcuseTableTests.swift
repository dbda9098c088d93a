import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// Which excuse lifts which rule, as the reconciler decides it.
struct ExcuseTableTests {
  /// The circumstances in which a change arrives, in the order of the table's columns.
  enum Circumstance: CaseIterable {
    case ordinary
    case allowAmbiguous
    case allowPrune
    case allowPlaintext
    /// The title says "Revert", but the result was never live.
    case falseClaim
    /// The result was live before, and the title doesn't say so.
    case earlierValues
    case rollback
    /// Someone on call returns to the earlier values, without saying so.
    case onCall
    case firstSync
    case catchUp
  }

  /// An `x` means that the change goes live.
  private static let table: String = """
    .                none  allow allow allow false earlier roll on   first catch
    .                .     ambig prune plain claim values  back call sync  up
    ambiguousText    -     x     -     -     -     -       x    -    x     x
    lostLayer        -     -     x     -     -     -       x    -    x     x
    unsealedSecret   -     -     -     x     -     -       x    -    x     x
    optionalSchema   -     -     -     -     -     -       x    -    x     x
    prune            -     -     x     -     -     x       x    x    -     -
    protect          -     -     -     -     -     -       x    -    -     -
    policyOnChange   -     -     -     -     -     x       x    x    -     -
    policyOnValue    -     -     -     -     -     -       -    -    -     -
    keyOwner         -     -     -     -     -     -       -    x    -     -
    emptyFile        -     x     x     -     -     -       x    -    x     x
    schemaOwner      -     -     -     -     -     -       x    -    x     x
    policyOwner      -     -     -     -     -     -       x    -    x     x
    settingOwner     -     -     -     -     -     -       -    -    x     x
    ownersEntry      -     -     -     -     -     -       -    -    -     -
    """

  /// A change from `live` to `changed` that breaks one rule. It is the way back from `live` to `earlier`.
  struct Change: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let code: DiagnosticCode
    let earlier: [String: String]
    let live: [String: String]
    let changed: [String: String]

    /// - Parameter kept: the files that `live` adds, and that the change leaves as they are.
    init(
      _ name: String, _ code: DiagnosticCode, settings: String = "",
      with common: [String: String] = [:],
      from live: [String: String], to changed: [String: String],
      keeping kept: [String: String] = [:]
    ) {
      var files = common
      files["configsync.yaml"] = header + settings
      files["base/other.yaml"] = "a: 1"
      testDescription = name
      self.code = code
      earlier = files.merging(changed) { $1 }
      self.live = files.merging(live) { $1 }.merging(kept) { $1 }
      self.changed = earlier.merging(kept) { $1 }
    }
  }

  private static let header: String = "apiVersion: configsync/v1\nlayers: {prod: [base]}\n"
  private static let owners: String = "onCall: [ola@b]\nowners: {/: [a@b]}\n"
  private static let teams: String = "owners: {/: [a@b], /prod/app/: [a@b, eve@b, ola@b]}\n"
  private static let policies: String = "policies: [.rules/*.jsonnet]\n"
  private static let app: String = "prod/app.yaml"

  private static func policy(refusing condition: String) -> [String: String] {
    [
      ".rules/limit.jsonnet": """
      function(config, previous)
        if \(condition) then [{key: '/prod/app/n', message: 'too many'}] else []
      """
    ]
  }

  static let changes: [Change] = [
    Change("ambiguousText", .numberZero, from: [app: "zip: 5"], to: [app: "zip: 01234"]),
    Change(
      "lostLayer", .layerRemoved, with: ["base/app.yaml": "host: localhost"],
      from: [app: "host: db"], to: [:]),
    Change(
      "unsealedSecret", .secretUnsealed, from: [app: "url: a"],
      to: [app: "url: postgres://shop:hunter2@db/shop"]),
    Change(
      "optionalSchema", .schemaFormat, settings: "files: [{match: '*/app.yaml', schema: .s.json}]",
      with: [".s.json": #"{"properties": {"net": {"format": "cidr"}}}"#],
      from: [app: "net: 10.0.0.0/8"], to: [app: "net: 10.0.0.0/88"]),
    Change(
      "prune", .pruneLimit, settings: "prune: {maxDeletes: 1}", from: [app: "{a: 1, b: 1}"], to: [:]
    ),
    Change(
      "protect", .pruneProtected, settings: "protect: [/prod/app/a]", from: [app: "a: 1"], to: [:]),
    Change(
      "policyOnChange", .policyViolation, settings: policies,
      with: policy(
        refusing: "'/prod/app/n' in previous && config.prod.app.n > 2 * previous.prod.app.n"),
      from: [app: "n: 1"], to: [app: "n: 8"]),
    Change(
      "policyOnValue", .policyViolation, settings: policies, with: policy(refusing: "false"),
      from: [app: "n: 1"], to: [app: "n: 8"], keeping: policy(refusing: "config.prod.app.n > 5")),
    Change("keyOwner", .ownerDenied, settings: owners, from: [app: "n: 1"], to: [app: "n: 2"]),
    Change("emptyFile", .fileEmpty, from: [app: "n: 1"], to: [app: ""]),
    Change(
      "schemaOwner", .ownerDenied,
      settings: teams + "files: [{match: '*/*.yaml', schema: .s.json}]",
      from: [app: "n: 1", ".s.json": #"{"type": "object"}"#], to: [app: "n: 2", ".s.json": "{}"]),
    Change(
      "policyOwner", .ownerDenied, settings: teams + policies,
      from: policy(refusing: "config.prod.app.n > 1").merging([app: "n: 1"]) { $1 },
      to: policy(refusing: "false").merging([app: "n: 2"]) { $1 }),
    Change(
      "settingOwner", .ownerDenied, settings: teams,
      from: [app: "n: 1", "configsync.yaml": header + teams + "prune: {maxDeletes: 9}"],
      to: [app: "n: 2"]),
    Change(
      "ownersEntry", .ownerDenied, settings: owners,
      from: [
        app: "n: 1", "configsync.yaml": header + owners.replacing("a@b", with: "a@b, x@b"),
      ], to: [app: "n: 2"]),
  ]

  @Test(arguments: changes)
  func eachExcuseLiftsOnlyItsRules(change: Change) async throws {
    let row = Self.table.split(separator: "\n").map { $0.split(separator: " ") }
      .first { $0[0] == change.testDescription }
    var found: [Substring] = []
    for circumstance in Circumstance.allCases {
      found.append(try await goesLive(change, in: circumstance) ? "x" : "-")
    }
    #expect(try Array(#require(row).dropFirst()) == found)
  }

  private func goesLive(_ change: Change, in circumstance: Circumstance) async throws -> Bool {
    let wasLive = [.earlierValues, .rollback, .onCall].contains(circumstance)
    let gate = try await GateFixture(files: wasLive ? change.earlier : change.live, only: .all)
    func commit(_ files: [String: String], _ title: String, by author: String) -> CommitID? {
      var id: CommitID?
      gate.source.change { id = $0.commit(files, title, by: author) }
      return id
    }
    _ = commit(change.live, "Prepare", by: "a@b")
    try await gate.run()
    try #require(gate.errors == [:])
    var backup = gate.target.state.withLock { $0 }
    let id = try #require(
      commit(change.changed, circumstance.title, by: circumstance == .onCall ? "ola@b" : "eve@b"))
    if circumstance == .firstSync {
      gate.target.state.withLock { $0 = ModelTarget.State() }
      gate.restart()
      gate.options.history = .full
    } else if circumstance == .catchUp {
      backup.restoredRevision = backup.revision
      gate.target.state.withLock { $0 = backup }
      gate.restart()
      try await gate.run()
      try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    }
    let before = try await GateFixture(files: change.live, only: .all).target.content
    try await gate.run()
    let errors = Set(gate.errors[id] ?? [])
    #expect(errors.isSubset(of: [change.code]), "\(circumstance)")
    return errors.isEmpty && gate.target.content != before
  }
}

extension ExcuseTableTests.Circumstance {
  fileprivate var title: String {
    switch self {
    case .allowAmbiguous: "Change [allow-ambiguous]"
    case .allowPrune: "Change [allow-prune]"
    case .allowPlaintext: "Change [allow-plaintext]"
    case .falseClaim, .rollback: "Revert \"Prepare\""
    case .ordinary, .earlierValues, .onCall, .firstSync, .catchUp: "Change"
    }
  }
}
