import Checkout
import Compiler
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

/// The rollback that goes through Git.
extension RollbackCommand {
  /// The number of times that a rollback is planned if other pushes come first.
  private static let pushAttempts: Int = 5

  func rollBack(_ request: RollbackRequest, at site: Delivery.Site) async throws {
    let repository: GitRepository = site.repository
    let remote: DeliveryBranch? =
      site.publishes ? try await delivery.destination(at: site) : nil
    if let remote { try await delivery.completeHistory(of: remote) }
    if remote == nil, !dryRun { try repository.checkCleanWorkingTree() }
    let tip: CommitID = try remote?.tip ?? repository.resolve()
    if site.clone == nil, !force { try checkHead(of: repository, isNotBehind: tip) }
    var decision: RollbackPlanner.Decision = try await decide(
      request, at: site, onto: tip, branch: remote?.name)
    let coverage: ChangeCoverage? = await delivery.coverage(of: decision.sharedKeys, at: site)
    decision.preview.warnings += [coverage?.warning].compactMap(\.self)
    decision.preview.warnings += await warningsOfPeers(about: decision, at: site)
    let facts: CommitFacts = try repository.facts(of: decision.commit)
    var report = RollbackReport(source: site.status?.name, preview: decision.preview, form: form)
    report.commit = dryRun && decision.isNew ? nil : decision.commit
    report.printPreview(
      title: decision.isNew
        ? (dryRun ? "" : facts.commit.short + "  ") + facts.subject
        : "nothing to roll back in Git: the branch already has this rollback")
    guard !dryRun else { return try report.finishDryRun() }
    var location: DeliveryProgress.Location = delivery.location(of: remote, at: site)
    if decision.isNew {
      let action: String =
        remote.map {
          flags.pullRequest == nil ? "Push this to '\($0.name)'" : "Open a pull request"
        }
        ?? "Commit this"
      try confirm(
        action + (site.status.map { " for source \($0.name)" } ?? ""), preview: decision.preview)
      if let remote, let provider: ForgeKind = flags.pullRequest {
        let (url, isNew) = try await delivery.propose(
          facts, purpose: decision.purpose(in: repository), to: remote, at: provider)
        if !isNew {
          report.commit = nil
          report.say("a pull request for this rollback is open already")
        }
        location = .pullRequest(url: url)
        report.pullRequest = url
      } else if let remote {
        decision = try await push(decision, for: request, to: remote, at: site)
        report.commit = decision.commit
        report.pushed = true
        report.say("pushed")
      } else {
        try repository.advance(to: decision.commit)
      }
    }
    let peers: [SourceStatus] = (coverage?.sources ?? []).filter { $0.name != site.status?.name }
    if site.status?.followsCheckout == true, repository.hasRemote {
      report.remark = ", only in 'configsync dev'. Nothing was pushed"
    }
    try await follow(decision, at: location, of: site.status, peers: peers, in: &report)
  }

  /// Another environment's rejection must not block a rollback, so it is only a warning.
  private func warningsOfPeers(about decision: RollbackPlanner.Decision, at site: Delivery.Site)
    async -> [String]
  {
    guard decision.isNew else { return [] }
    return await delivery.forecastsOfPeers(for: decision.commit, at: site).compactMap(
      \.rejectionWarning)
  }

  /// Pushes a rollback. If another push comes first, it is planned again, and must change the same values.
  private func push(
    _ shown: RollbackPlanner.Decision, for request: RollbackRequest, to first: DeliveryBranch,
    at site: Delivery.Site
  ) async throws -> RollbackPlanner.Decision {
    var decision: RollbackPlanner.Decision = shown
    var remote: DeliveryBranch = first
    for _ in 0..<Self.pushAttempts {
      guard decision.isNew,
        let moved: DeliveryBranch = try await delivery.push(decision.commit, to: remote)
      else { return decision }
      remote = moved
      decision = try await decide(request, at: site, onto: moved.tip, branch: moved.name)
      guard decision.isSameRollback(as: shown) else { break }
    }
    throw CommandFailure(
      .unknown,
      "nothing was pushed, because '\(printableLine(remote.name))' has changed since the preview. Repeat the command"
    )
  }

  private func decide(
    _ request: RollbackRequest, at site: Delivery.Site, onto tip: CommitID, branch: String?
  ) async throws
    -> RollbackPlanner.Decision
  {
    let repository: GitRepository = site.repository
    let plan: @Sendable (StoredSource?) async throws -> RollbackPlanner.Decision = {
      source in
      var planner = RollbackPlanner(for: request, of: source, in: repository, clock: .system)
      if let branch { planner.branchLabel = "the remote's branch '\(branch)'" }
      do {
        return try await planner.decide(onto: tip) {
          try await repository.writeCommit(tree: $0, parent: tip, message: $1)
        }
      } catch {
        throw Delivery.failure(of: error)
      }
    }
    let decision: RollbackPlanner.Decision =
      if let status: SourceStatus = site.status {
        try await cluster.withClient {
          try await plan(
            StoredSource(
              status: status, records: $0.records(), store: EtcdConfigTarget($0)))
        }
      } else {
        try await plan(nil)
      }
    guard let refusal: RollbackRefusal = decision.refusal,
      let first: Diagnostic = refusal.errors.first
    else { return decision }
    throw CommandFailure(
      .no,
      "nothing was written, because the reconciler would refuse this rollback: "
        + printableLine(
          "\(repository.directory.prefix + first.span.file): \(first.message) [\(first.code.rawValue)]\(countOfOthers(in: refusal.errors)). "
        )
        + refusal.advice(repeating: command(for: decision.target)))
  }

  /// - Throws: `CommandFailure` if the commit to revert is relative to a HEAD that lacks the latest commits.
  private func checkHead(of repository: GitRepository, isNotBehind tip: CommitID) throws {
    guard commit?.prefix(while: { !"^~".contains($0) }) == "HEAD",
      case let head = try repository.resolve(), head != tip,
      try repository.isAncestor(head, of: tip)
    else { return }
    throw CommandFailure(
      .no,
      "nothing was written, because HEAD (\(head.short)) is behind the remote (\(tip.short)). Pull, or name a revision from 'configsync log'"
    )
  }

  /// Returns a command line that repeats this rollback, even after the branch has moved.
  private func command(for target: CommitID) -> String {
    let words: [String?] = [
      "configsync rollback", to == nil ? nil : "--to",
      name?.allSatisfy(\.isNumber) == true ? name : target.short,
      keepSecrets ? "--keep-secrets" : nil,
      flags.repo == "." ? nil : "--repo \(flags.repo)",
      flags.path?.path.map { "--path \($0)" }, flags.source.map { "--source \($0)" },
      flags.branch.map { "--branch \($0)" }, flags.push ? "--push" : nil,
      flags.pullRequest.map { "--pull-request \($0.rawValue)" },
    ]
    return printableLine(words.compactMap { $0 }.joined(separator: " "))
  }
}
