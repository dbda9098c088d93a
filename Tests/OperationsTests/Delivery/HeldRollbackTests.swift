import Checkout
import GitSource
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

@testable import Operations

/// Rollbacks of a source that can't apply them, or that has other commits waiting.
@Suite(.onSeparateThreads) struct HeldRollbackTests {
  @Test(arguments: [false, true]) func aSuspensionFailsARollbackOnlyIfTheValuesAreLive(isLive: Bool)
    async throws
  {
    let deployment = try await Deployment(.oneSource)
    if !isLive { try await deployment.suspendProduction() }
    let commit = try await deployment.ship(["production/db"], "harmful")
    if isLive { try await deployment.suspendProduction() }
    let outcome = try await deployment.rollBack(
      RollbackRequest(.undo(.name(commit.text))), waiting: isLive ? .none : .untilLive)
    #expect(outcome.isLive == !isLive)
    #expect(outcome.failure == (isLive ? .refused : nil))
  }

  @Test(arguments: [true, false]) func anotherSourceThatKeepsTheValuesFailsARollback(hasThem: Bool)
    async throws
  {
    let deployment = try await Deployment(.twoSources)
    func suspend() async throws {
      try await SourceOperator(deployment.production.store, clock: .system).setSuspended(
        true, of: "staging", by: "ola", reason: "incident")
    }
    if !hasThem { try await suspend() }
    let harmful = try await deployment.ship(["production/db", "staging/db"], "harmful")
    if hasThem { try await suspend() }
    let outcome = try await deployment.rollBack(
      RollbackRequest(.undo(.name(harmful.text))), waiting: .none)
    #expect(outcome.failure == (hasThem ? .refused : nil), "\(outcome.message)")
  }

  @Test func aRestoredStoreConfirmsNoRollback() async throws {
    let deployment = try await Deployment(.oneSource)
    let backup = deployment.production.store.revision
    let commit = try await deployment.ship(["production/db"], "harmful")
    deployment.production.store.restore(to: backup)
    try await deployment.poll()
    let outcome = try await deployment.rollBack(RollbackRequest(.undo(.name(commit.text))))
    #expect(outcome.failure == .refused, "\(outcome.message)")
  }

  @Test func aRevertThatWentFirstNamesItsCompleteRevision() async throws {
    let deployment = try await Deployment(
      .oneSource,
      settings:
        "rollout: {folders: [/staging/db/], withoutConsumers: hold, steps: [{percent: 50, bake: 1h}]}"
    )
    let cluster = deployment.production
    let harmful = try await deployment.ship(["production/db"], "harmful")
    try await deployment.ship(["staging/db"], "baking")
    try #require(await deployment.rollBack(RollbackRequest(.undo(.name(harmful.text)))).isLive)
    let revert = try deployment.remoteTip()
    func staging(in aspect: HistoryResolver.Aspect) async throws -> String? {
      let resolver = HistoryResolver(records: cluster.records, source: "whole", meaning: aspect)
      return try await cluster.store.values(at: resolver.revision(of: .commit(revert.text)))[
        "/staging/db/a"]
    }
    #expect(try await staging(in: .state) == "old")
    try await cluster.store.skipRollouts(of: "whole") { try await cluster.reconcile("whole") }
    #expect(try await staging(in: .state) == "baking")
    #expect(try await staging(in: .change) == "old")
  }

  @Test func aRevertThatALaterCommitCarriesNamesItsOwnRevision() async throws {
    let deployment = try await Deployment(.oneSource)
    let harmful = try await deployment.ship(["production/db"], "harmful")
    try await deployment.ship(["staging/db"], "[")
    try #require(await deployment.rollBack(RollbackRequest(.undo(.name(harmful.text)))).isLive)
    let revert = try deployment.remoteTip()
    try await deployment.ship(["staging/db"], "later")
    let cluster = deployment.production
    let resolver = HistoryResolver(records: cluster.records, source: "whole", meaning: .state)
    let revision = try await resolver.revision(of: .commit(revert.text))
    #expect(cluster.store.values(at: revision)["/staging/db/a"] == "old")
  }

  @Test(arguments: [nil, Duration.zero])
  func aRollbackPassesRefusedCommitsWithOrWithoutItsPrediction(patience: Duration?)
    async throws
  {
    let deployment = try await Deployment(.oneSource)
    let harmful = try await deployment.ship(["production/db"], "harmful")
    for number in 1...5 { try deployment.push(["staging/db"], "[\(number)") }
    try await deployment.poll()
    let repository = try GitRepository(deployment.git.path)
    var planner = RollbackPlanner(
      for: RollbackRequest(.undo(.name(harmful.text))),
      of: try await deployment.production.source("whole"),
      in: repository, clock: .system)
    planner.patience = patience
    let tip = try repository.resolve()
    let decision = try await planner.decide(onto: tip) {
      try await repository.writeCommit(tree: $0, parent: tip, message: $1)
    }
    #expect(decision.preview.changes?.map(\.key) == ["/production/db/a"])
    #expect(decision.refusal == nil)
    // A result may still beat a limit of zero. If it doesn't, the preview has to say so.
    let isUnpredicted = decision.preview.notes.contains { $0.hasPrefix("can't determine") }
    #expect(decision.isIsolated != isUnpredicted)
    #expect(decision.isIsolated || patience != nil)
  }
}
