import Checkout
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// A table of what becomes of a commit, and of the exit code of `wait`, in each layout, inside and outside a clone.
@Suite(.onSeparateThreads) struct OutcomeTests {
  enum Story: CaseIterable, Sendable {
    case overwritten
    case skipped
    case revertedBeforeLive
    /// A merged branch changes a default, and then overrides it in each environment's file.
    case overriddenOnItsBranch
    /// The question is about the revert.
    case revertOfWaitingCommit
    case revertOfSkippedCommit
    case rolledBack
    case rolledBackAndRestored
    /// `resume --force` overrides an emergency rollback, after a later commit.
    case resumedByForce
    /// An emergency rollback gets its revert in Git, which is then reverted.
    case emergencyAndSecondRevert
    /// A commit changes both environments, and only staging's part is reverted.
    case partlyRolledBack
    /// The same, with `--consumers /production/`.
    case partlyRolledBackElsewhere
    /// The message claims a revert, but the commit sets a third value.
    case falselyClaimedRevert
    case suspended
    case changesNoKey

    /// Nil while the wait continues.
    var exitCode: Int? {
      switch self {
      case .overwritten, .revertOfSkippedCommit, .rolledBackAndRestored,
        .partlyRolledBackElsewhere, .falselyClaimedRevert, .changesNoKey, .resumedByForce,
        .emergencyAndSecondRevert:
        0
      case .skipped, .revertedBeforeLive, .overriddenOnItsBranch, .rolledBack, .partlyRolledBack: 1
      case .suspended, .revertOfWaitingCommit: nil
      }
    }
  }

  @Test(arguments: Story.allCases, [Deployment.Layout.oneSource, .twoSources, .twoClusters])
  func aWaitEndsAsTheTableSays(story: Story, layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    let commit: CommitID = try await play(story, in: deployment)
    try await deployment.poll()
    for hasClone in [true, false] {
      let code: Int? = try await exitCode {
        try await deployment.wait(
          for: commit, under: story == .partlyRolledBackElsewhere ? "/production/" : nil,
          hasClone: hasClone)
      }
      #expect(code == story.exitCode, "\(deployment.notes)")
    }
    let revisions: [Int64] = [deployment.production, deployment.staging].map(\.store.revision)
    try await deployment.poll()
    #expect([deployment.production, deployment.staging].map(\.store.revision) == revisions)
  }

  @Test func aRollbackEndsTheWaitForConsumers() async throws {
    let deployment = try await Deployment(.oneSource)
    let commit: CommitID = try await deployment.ship(["production/db"], "new")
    let wait = CommitWait(
      for: commit.text, in: deployment.group(), clone: nil, until: .now,
      progress: WaitProgress { _ in })
    #expect(try await exitCode(of: wait.isStillLive) == 0)
    #expect(try await deployment.rollBack(RollbackRequest(.undoLatest)).isLive)
    #expect(try await exitCode(of: wait.isStillLive) == 1)
  }

  @Test(arguments: [Deployment.Layout.twoSources, .twoClusters])
  func anotherEnvironmentsSuspensionHoldsOnlyItsOwnCommits(layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    try await deployment.suspendProduction()
    let staging: CommitID = try await deployment.ship(["staging/db"], "new")
    let both: CommitID = try await deployment.ship(["base/api"], "new")
    #expect(try await deployment.wait(for: staging))
    #expect(try await !deployment.wait(for: staging, source: "production"))
    #expect(try await !deployment.wait(for: both))
  }

  @Test(arguments: [Deployment.Layout.oneSource, .twoSources, .twoClusters])
  func theMergeOfAPullStandsForTheLocalCommit(layout: Deployment.Layout) async throws {
    let deployment = try await Deployment(layout)
    let git: GitFixture = deployment.git
    try await deployment.ship(["staging/db"], "colleague")
    try await deployment.suspendProduction()
    try git.run("reset", "-q", "--hard", "HEAD~")
    try git.commit(["production/own.yaml": "a: new\n"], "Local")
    try git.run("pull", "-q", "--no-rebase", "--no-edit")
    try git.run("push", "-q")
    try await deployment.poll()
    #expect(try await !deployment.wait(for: deployment.remoteTip()))
    try await deployment.suspendProduction(false)
    try await deployment.poll()
    #expect(try await deployment.wait(for: deployment.remoteTip()))
  }

  @Test func aSourceThatHasNotPolledCountsOnlyIfItsKeysChange() async throws {
    let deployment = try await Deployment(.twoSources)
    let commits: [CommitID] = try [["staging/db"], ["base/api"], []].map {
      try deployment.push($0, "new")
    }
    try await deployment.production.reconcile("staging")
    var results: [Bool] = []
    for commit in commits {
      results.append(try await deployment.wait(for: commit, hasClone: false))
    }
    #expect(results == [true, false, false])
  }

  @Test func eachChangedDirectoryNeedsItsSource() async throws {
    let git = try GitFixture()
    let store = VersionedStore()
    func commit(_ paths: String...) throws -> CommitID {
      for path in paths {
        try git.write(["\(path)/a\(try git.run("rev-list", "--all", "--count")).yaml": "a: 1\n"])
      }
      try git.commit([:], "Change")
      return try GitRepository(git.path).resolve()
    }
    func apply(_ name: String) async throws {
      let repository = try GitRepository(git.path, directory: #require(SourceDirectory(name)))
      _ = try await SourceReconciler(
        source: GitConfigSource(repository, branch: "main"), target: store, clock: .system
      ).run(ReconcileOptions(name: name))
    }
    func wait(for commit: CommitID) async throws -> Int? {
      try await exitCode {
        try await CommitWait(
          for: commit.text, in: ClusterGroup(current: ClusterSession(records: RecordReader(store))),
          clone: GitRepository(git.path), until: .now, progress: WaitProgress { _ in }
        ).run().confirmedRevision(of: commit.text) != nil
      }
    }
    for name in ["one", "two", "undeployed"] {
      try git.write([name + "/configsync.yaml": "apiVersion: configsync/v1\nprefix: /\(name)/\n"])
    }
    _ = try commit("one", "two", "undeployed")
    for name in ["one", "two"] { try await apply(name) }
    // The generated workflow has the name of a source's settings.
    try git.write([".github/workflows/configsync.yaml": "name: configsync\n"])
    let commits: [CommitID] = try [
      commit("one"), commit("one", "two"), commit("code"), commit("one", "undeployed"),
    ]
    var codes: [Int?] = []
    for name in ["one", "two"] {
      try await apply(name)
      for commit in commits { codes.append(try await wait(for: commit)) }
    }
    #expect(codes == [0, nil, nil, 2] + [0, 0, 0, 2])

    try git.run("switch", "-qc", "topic")
    let merged: [CommitID] = try [commit("one"), commit("code")]
    try git.run("switch", "-q", "main")
    try git.run("merge", "-q", "--no-ff", "--no-edit", "topic")
    for name in ["one", "two"] { try await apply(name) }
    for commit in merged { #expect(try await wait(for: commit) == 0) }
  }

  private func mergeOverriddenDefault(in deployment: Deployment) throws -> CommitID {
    let git: GitFixture = deployment.git
    try git.run("switch", "-qc", "topic")
    try git.commit(["base/api.yaml": "a: new\nb: old\nc: old\nd: old\ne: old\n"], "Default")
    let commit: CommitID = try GitRepository(git.path).resolve()
    try git.commit(["production/api.yaml": "a: own\n", "staging/api.yaml": "a: own\n"], "Override")
    try git.run("switch", "-q", "main")
    try git.run("merge", "-q", "--no-ff", "--no-edit", "topic")
    try git.run("push", "-q")
    return commit
  }

  /// - Returns: the commit that the question is about.
  private func play(_ story: Story, in deployment: Deployment) async throws -> CommitID {
    @discardableResult
    func revert(keeping path: String? = nil) throws -> CommitID {
      try deployment.git.run("revert", "--no-commit", "HEAD")
      if let path { try deployment.git.run("checkout", "-q", "HEAD", "--", path) }
      try deployment.git.run("commit", "-q", "--no-edit")
      try deployment.git.run("push", "-q")
      return try deployment.remoteTip()
    }
    if [.revertOfWaitingCommit, .suspended].contains(story) {
      try await deployment.suspendProduction()
    }
    if story == .overriddenOnItsBranch { return try mergeOverriddenDefault(in: deployment) }
    let isPartial: Bool = [.partlyRolledBack, .partlyRolledBackElsewhere].contains(story)
    let commit: CommitID = try deployment.push(
      story == .changesNoKey ? [] : ["production/db"] + (isPartial ? ["staging/db"] : []), "new")
    if ![.skipped, .revertedBeforeLive, .revertOfSkippedCommit].contains(story) {
      try await deployment.poll()
    }
    switch story {
    case .overwritten, .skipped: try deployment.push(["production/db"], "later")
    case .revertedBeforeLive, .rolledBack: try revert()
    case .revertOfWaitingCommit, .revertOfSkippedCommit: return try revert()
    case .rolledBackAndRestored:
      try revert()
      try await deployment.poll()
      try revert()
    case .resumedByForce:
      try await deployment.ship(["production/other"], "later")
      try await deployment.rollBackInEmergency(commit)
      try await deployment.suspendProduction(false, isForced: true)
    case .emergencyAndSecondRevert:
      try await deployment.rollBackInEmergency(commit)
      try revert()
      try await deployment.poll()
      try revert()
    case .partlyRolledBack, .partlyRolledBackElsewhere: try revert(keeping: "production")
    case .falselyClaimedRevert:
      try deployment.push(["production/db"], "third\n# This reverts commit \(commit).")
    case .suspended, .changesNoKey, .overriddenOnItsBranch: break
    }
    return commit
  }
}
