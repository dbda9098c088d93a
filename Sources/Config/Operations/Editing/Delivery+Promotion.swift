import Checkout
package import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

extension Delivery {
  /// Reads the change of a commit, from the user's clone or from the repository at a URL.
  ///
  /// - Throws: `OperationError` if it has no single environment's change, or if a source has rejected, refused or rolled it back.
  package func promotion(of revision: String, to environment: String, cache: CompileCache)
    async throws -> Promotion
  {
    let clone: TemporaryClone? = try await temporaryClone(of: selection.repo)
    defer { withExtendedLifetime(clone) {} }
    let repository: GitRepository =
      try clone?.repository ?? GitRepository.nearest(to: selection.repo, path: selection.path)
    let commit: CommitFacts = try repository.facts(of: repository.resolve(revision))
    guard let parent: CommitID = commit.parents.first, try repository.holds(parent) else {
      throw OperationError(
        .unknown,
        "\(commit.commit.short) has no parent in this clone. If that is shallow, run 'git fetch --deepen 50'"
      )
    }
    let current: SourceTree =
      repository.isBare
      ? try repository.tree(of: repository.resolve())
      : try await JudgedTree.workingTree(of: repository)
    try await repository.fill([parent, commit.commit])
    let new: SourceTree = try repository.tree(of: commit.commit).adopted(like: current)
    let old: SourceTree = try repository.tree(of: parent).adopted(like: new)
    let promotion: Promotion
    do {
      promotion = try Promotion(of: commit, from: old, to: new, into: environment, cache: cache)
    } catch {
      throw OperationError(.refused, "nothing was written: " + TerminalText.line(error.description))
    }
    if !promotion.keys.isEmpty {
      try await checkOutcomes(
        of: [commit.commit] + repository.merges(bringing: commit.commit), about: promotion.keys)
    }
    return promotion
  }

  /// Asks the sources that publish some keys what has become of a commit and its merges. Git doesn't know of rejections.
  private func checkOutcomes(of commits: [CommitID], about keys: [ConfigPath]) async throws {
    let ask: @Sendable (ClusterSession) async throws -> PromotedCommitStatus = {
      try await PromotedCommitStatus(of: commits, about: keys, in: $0)
    }
    async let asked = group.askOthers(ask)
    // The command also works without any cluster.
    let own: PromotedCommitStatus? = try? await group.ask(group.current, ask)
    let others = await asked
    let answers: [PromotedCommitStatus] = [own].compactMap(\.self) + others.answers.map(\.answer)
    if let objection: String = answers.lazy.compactMap(\.objection).first {
      throw OperationError(.refused, "nothing was written: " + objection)
    }
    guard !answers.contains(where: { $0.isPublisher && !$0.hidesInstances }) else { return }
    let isHidden: Bool = answers.contains(where: \.hidesInstances)
    // A cluster that is down, or a source with a filter, shows that some cluster may know the commit.
    let isElsewhere: Bool =
      !others.gaps.isEmpty || own == nil && group.current.isConfigured
      || answers.contains(where: \.hasFilteredSource)
    let doubt: String =
      (isHidden
        ? "your role doesn't show the running instances"
        : "no cluster that responds publishes \(keys[0])")
      + ", so it is unknown whether \(commits[0].short) was rejected"
    guard isHidden || isElsewhere, route == .push else { return tell("note: " + doubt) }
    throw OperationError(
      .unknown,
      "nothing was written: \(doubt). "
        + (isHidden ? "Use" : "Add that cluster's context to the group, or use") + " --pull-request"
    )
  }
}

/// A cluster's view of a commit that is to be promoted.
private struct PromotedCommitStatus: Sendable {
  let hasFilteredSource: Bool
  /// True if one of its sources publishes the promoted keys.
  private(set) var isPublisher: Bool = false
  /// True if the commit is live, and the user may not see whether an instance has rejected it.
  private(set) var hidesInstances: Bool = false
  private(set) var objection: String?

  init(of commits: [CommitID], about keys: [ConfigPath], in session: ClusterSession) async throws {
    let all: [SourceStatus] = try await session.records.plainStatuses()
    let context: String = session.context.map { " --context " + oneLine($0) } ?? ""
    hasFilteredSource = all.contains { !$0.scope.only.isAll }
    for status in all where keys.contains(where: status.publishes) {
      isPublisher = true
      for commit in commits where objection == nil {
        let outcome = SourceOutcome(
          try await session.records.evidence(of: commit.text, in: status, searching: .recent))
        var verdict: String? = outcome.objection
        if let revision: Int64 = outcome.liveRevision {
          let consumers: [ConsumerRecord]? = try await session.consumers()
          hidesInstances = consumers == nil
          verdict = Self.rejection(of: keys, since: revision, among: consumers ?? [])
        }
        objection = verdict.map {
          "in source \(oneLine(status.name)), \(commit.short) \($0). 'configsync show \(commit.short)\(context)' has the details"
        }
      }
    }
  }

  /// Names an instance that reads the keys and has never accepted them with this revision's change.
  private static func rejection(
    of keys: [ConfigPath], since revision: Int64, among consumers: [ConsumerRecord]
  ) -> String? {
    consumers.first { consumer in
      consumer.rejected?.revision ?? 0 >= revision && consumer.accepted?.revision ?? 0 < revision
        && keys.contains { consumer.follows(key: Array($0.text.utf8)) }
    }.map {
      "was rejected by \(oneLine($0.instance)) (\(oneLine($0.reason ?? "no reason", bytes: 200)))"
    }
  }
}

extension GitRepository {
  /// The most commits of a branch that are searched for a merge.
  private static let searchedCommits: Int = 1_000

  /// Returns the merge through which a commit has reached the checked-out branch, and that of its upstream.
  fileprivate func merges(bringing commit: CommitID) throws -> [CommitID] {
    // A branch may have no upstream.
    try ["HEAD", "@{upstream}"].compactMap { try? resolve($0) }.compactMap { tip in
      try firstParents(from: tip, until: nil, limit: Self.searchedCommits).prefix {
        try isAncestor(commit, of: $0)
      }.last
    }.filter { $0 != commit }.uniqued(by: \.self)
  }
}

extension SourceOutcome {
  /// The reason not to repeat the commit elsewhere; nil if there is none.
  fileprivate var objection: String? {
    switch self {
    case .refused: "was rejected or refused"
    case .rolloutFailed: "failed its rollout"
    case .rolledBack: "was rolled back"
    case .unseen, .waiting, .queued, .staged, .live, .skipped, .removed, .stopped,
      .unknown:
      nil
    }
  }
}
