import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// Tests of what only one command does with the sources that a commit reaches.
@Suite(.onSeparateThreads) struct GroupTests {
  private static let split: [Deployment.Layout] = [.twoSources, .twoClusters, .unreachable]
  private static let owners: String =
    "owners: {/: [ada@example.com], /production/: [ada@example.com, bo@example.com]}\n"

  @Test(arguments: [Deployment.Layout.oneSource, .twoSources, .twoClusters])
  func anEditThatLosesARaceIsCheckedAgain(layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    let request = KeyRequest(assignments: [.init(key: "/production/db/a", value: .text("new"))])
    let outcome: DeliveryOutcome = try await deployment.edit(request) {
      _ = try await SourceOperator(deployment.staging.store, clock: .system).reject(
        deployment.push(["staging/db"], "doubtful"), of: deployment.sourceName(of: "staging"),
        by: "ola", reason: "no")
    }
    #expect(outcome.isLive == (layout != .oneSource), "a rejection holds only its own source")
    try await deployment.poll()
    #expect(deployment.value(of: "/staging/db/a") != "doubtful")
  }

  @Test(arguments: [Deployment.Layout.twoClusters, .currentUnreachable])
  func anotherClusterDoesNotAnswerForTheCurrentOne(layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    let outcome: DeliveryOutcome = try await deployment.edit(
      KeyRequest(assignments: [.init(key: "/staging/db/a", value: .text("new"))]))
    #expect(outcome.revision == nil && outcome.message.contains("staging in context stage"))
    #expect(outcome.failure == (layout == .twoClusters ? nil : .unknown))
  }

  // MARK: - Rollbacks

  @Test(arguments: [Deployment.Layout.twoSources, .twoClusters])
  func aCommitThatIsHalfUndoneIsUndoneEverywhere(layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    let commit: CommitID = try await deployment.ship(["staging/db", "production/db"], "harmful")
    try await deployment.ship(["production/db"], "old")
    #expect(try await deployment.rollBack(RollbackRequest(.undo(.name(commit.text)))).isLive)
    #expect(deployment.value(of: "/staging/db/a") == "old")
  }

  @Test func aKeyThatKeepsItsValueIsNamed() async throws {
    let deployment = try await Deployment(.twoClusters)
    // The revision that fixes production's error carries a commit of staging.
    try deployment.git.write(["staging/new.yaml": "a: harmful\n"])
    try await deployment.ship(["production/db"], "[typo")
    try await deployment.ship(["staging/db"], "innocent")
    try await deployment.ship(["production/db"], "harmful")
    #expect(try await deployment.rollBack(RollbackRequest(.undoLatest)).isLive)
    #expect(deployment.notes.hasSuffix("need their own rollback: /staging/new/a"))
    #expect(deployment.value(of: "/staging/db/a") == "innocent")
  }

  @Test func anErrorOnTheBranchHidesNoDenial() async throws {
    let deployment = try await Deployment(
      .twoClusters, settings: Self.owners + "rollbacks: always")
    let commit: CommitID = try await deployment.ship(["base/api"], "harmful")
    try deployment.git.write(["staging/broken.yaml": "typo: [\n"])
    try await deployment.ship([], "typo")
    try deployment.git.run("config", "user.email", "bo@example.com")
    let error = await #expect(throws: OperationError.self) {
      try await deployment.rollBack(RollbackRequest(.undo(.name(commit.text))))
    }
    #expect(error?.description.contains("'/staging/api/a' is changed by bo") == true)
  }

  @Test func aReturnWithoutItsClusterStillNeedsConsent() async throws {
    let deployment = try await Deployment(.currentUnreachable)
    let request = RollbackRequest(.restore(.name(try deployment.remoteTip().text)))
    try await deployment.ship(["production/db", "staging/db"], "later")
    let error = await #expect(throws: SharedRollback.self) {
      try await deployment.rollBack(request)
    }
    #expect(error?.changes.map(\.key) == ["/staging/db/a"])
  }

  @Test(arguments: split)
  func aReturnToAnEarlierStateNeedsConsentForOtherSources(layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    var request = RollbackRequest(.restore(.name(try deployment.remoteTip().text)))
    let tip: CommitID = try await deployment.ship(["base/api", "staging/db"], "later")
    let error = await #expect(throws: SharedRollback.self) {
      try await deployment.rollBack(request)
    }
    #expect(error?.changes.map(\.key) == ["/staging/api/a"])
    #expect(error?.command == "rollback --shared")
    #expect(try deployment.remoteTip() == tip)

    request.allowsShared = true
    let outcome: DeliveryOutcome = try await deployment.rollBack(request)
    #expect(outcome.failure == (layout == .unreachable ? .unknown : nil))
    try await deployment.poll()
    #expect(["/staging/api/a", "/staging/db/a"].map(deployment.value) == ["old", "later"])
  }

  @Test(arguments: split, [false, true])
  func aRollbackIsRefusedIfAnotherSourceWouldDenyItsAuthor(
    layout: Deployment.Layout, isOnCall: Bool
  ) async throws {
    let deployment = try await Deployment(
      layout, settings: Self.owners + (isOnCall ? "onCall: [bo@example.com]" : ""))
    let commit: CommitID = try await deployment.ship(["staging/db", "production/db"], "harmful")
    try deployment.git.run("config", "user.email", "bo@example.com")
    var request = RollbackRequest(.undo(.name(commit.text)))
    if !isOnCall {
      let error = await #expect(throws: OperationError.self) {
        try await deployment.rollBack(request)
      }
      #expect(error?.description.contains("--emergency") == true)
      #expect(try deployment.remoteTip() == commit)
      request.isForced = true
    }
    _ = try await deployment.rollBack(request)
    try await deployment.poll()
    #expect(deployment.value(of: "/production/db/a") == "old")
    #expect(deployment.value(of: "/staging/db/a") == (isOnCall ? "old" : "harmful"))
  }

  // MARK: - wait

  @Test func aWaitCoversTheClustersThatTheCommitConcerns() async throws {
    let deployment = try await Deployment(.twoClusters)
    try await wait(for: deployment.push(["production/db"], "new"), in: deployment)
    #expect(deployment.notes == "waited for source production")
    try await wait(for: deployment.push(["staging/db"], "new"), in: deployment)
    #expect(deployment.notes.hasSuffix("waited for source staging in context stage"))
    #expect(deployment.value(of: "/staging/db/a") == "new")
    try await wait(for: deployment.push(["base/api"], "new"), in: deployment)
    #expect(
      deployment.notes.contains("sources production in context prod, staging in context stage"))
  }

  @Test func aWaitNamesASourceThatLacksAnEarlierCommit() async throws {
    let deployment = try await Deployment(.twoClusters)
    _ = try await SourceOperator(deployment.staging.store, clock: .system).setSuspended(
      true, of: "staging", by: "ola", reason: "incident")
    try deployment.push(["staging/db"], "new")
    try await wait(for: deployment.push(["production/db"], "new"), in: deployment)
    #expect(deployment.notes.hasSuffix("are not live yet in source staging in context stage"))
  }

  @Test func aWaitFailsIfAnotherClusterRefusesTheCommit() async throws {
    let deployment = try await Deployment(.twoClusters)
    let commit: CommitID = try deployment.push(["staging/db"], "doubtful")
    _ = try await SourceOperator(deployment.staging.store, clock: .system).reject(
      commit, of: "staging", by: "ola", reason: "no")
    let error = await #expect(throws: OperationError.self) {
      try await wait(for: commit, in: deployment)
    }
    #expect(error?.kind == .refused)
    #expect(error?.description.contains("--context stage") == true)

    try await wait(for: commit, in: deployment, isNarrowed: true)
    #expect(deployment.notes.contains("not waited for: /staging/db/a"))
    try await wait(for: commit, in: deployment, isNarrowed: true, hasClone: false)
    #expect(deployment.notes.hasSuffix("only a clone with its parent can name"))
  }

  @Test func aWaitWithoutACloneNeedsASourceThatTheCommitConcerns() async throws {
    let deployment = try await Deployment(.unreachable)
    try await wait(for: deployment.push(["production/db"], "new"), in: deployment, hasClone: false)
    let error = await #expect(throws: OperationError.self) {
      try await wait(for: deployment.push(["staging/db"], "new"), in: deployment, hasClone: false)
    }
    #expect(error?.kind == .unknown)
  }

  @Test func aWaitNeedsAnUnreachableClusterOnlyForItsKeys() async throws {
    let deployment = try await Deployment(.unreachable)
    try await wait(for: deployment.push(["production/db"], "new"), in: deployment)
    #expect(deployment.notes.contains("context stage is unreachable"))
    let error = await #expect(throws: OperationError.self) {
      try await wait(for: deployment.push(["base/api"], "new"), in: deployment)
    }
    #expect(error?.kind == .unknown)
    #expect(error?.description.contains("/staging/api/a") == true)
  }

  // MARK: - diff --live

  @Test(arguments: [Deployment.Layout.oneSource, .twoSources, .twoClusters])
  func livePrefixesAreComparedWithoutTheirSecrets(layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    _ = try await deployment.prepare(.seal, on: .shared)()
    try deployment.git.run("pull", "-q")
    try await deployment.ship(["staging/db"], "live")
    try deployment.push(["production/db"], "pending")
    let comparison = try await LiveComparison("/production/", "/staging/", in: deployment.group())
    #expect(comparison.differences.map(\.key) == ["/staging/api/a", "/staging/db/a"])
    #expect(comparison.differences.map(\.isHidden) == [true, false])
    #expect(comparison.differences.last?.first?.bytes == Array("old".utf8))
    #expect(comparison.differences.last?.second?.bytes == Array("live".utf8))
  }

  @Test func anUnreachablePrefixIsNotEmpty() async throws {
    let deployment = try await Deployment(.unreachable)
    let error = await #expect(throws: OperationError.self) {
      try await LiveComparison("/production/", "/staging/", in: deployment.group())
    }
    #expect(error?.description.contains("context stage is unreachable") == true)
  }

  private func wait(
    for commit: CommitID, in deployment: Deployment, isNarrowed: Bool = false, hasClone: Bool = true
  )
    async throws
  {
    try await deployment.production.poll()
    let isLive: Bool = try await deployment.wait(
      for: commit, isNarrowed: isNarrowed, hasClone: hasClone)
    #expect(isLive)
  }
}
