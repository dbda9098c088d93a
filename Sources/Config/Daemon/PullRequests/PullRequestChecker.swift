import Administration
import Checkout
import Compiler
import ConfigSyncClient
import GitSource
import HostSystem
import Logging
import Reconciler
import RecordModel
import Records

/// A loop that validates the open pull requests of a source, and sets a status on the head of each,
/// so that the status can be a required check.
///
/// It has its own clone, and never delays the reconciler. Only the active reconciler checks.
actor PullRequestChecker {
  /// The facts that a status depends on, besides the pull request's head.
  private struct Base: Equatable {
    var tip: CommitID
    var facts: SourceFacts?
    /// The title of the pull request, which can give consent.
    var title: String?
    /// A freeze begins and ends without a commit.
    var freeze: Freeze?
  }

  private struct Entry {
    var base: Base
    var result: MergeCheck.Result
    /// The status of `result`, or that it waits for a review.
    var status: CommitStatus
    var validatedAt: ContinuousClock.Instant
    /// True if the status may change without a new commit, because a key, a team or an instance may be added.
    var mayRecover: Bool
    /// The status that the provider has.
    var delivered: CommitStatus?
    /// The time at which the provider last rejected the status.
    var rejectedAt: ContinuousClock.Instant?
    /// The next look for a pipeline that the status can join; nil unless one was missing.
    var pipelineRetry: (due: ContinuousClock.Instant, backoff: Backoff)?
    /// The head pipelines at GitLab, as last read while the status was not a success.
    var pipelines: (ids: [Int64], readAt: ContinuousClock.Instant)?
  }

  nonisolated let source: DaemonFile.Source
  nonisolated let doorbell: Doorbell = Doorbell()
  private let health: DeliveryHealth
  private let destination: FeedbackDestination
  private let address: StatusAddress
  private let context: String
  private let signers: TrustedSigners
  private let presence: SourcePresence
  private let secrets: SecretSettings
  private let directory: String
  private let logger: Logger
  private let reviewCache: ReviewCache
  private let reviews: OpenReviews = .init()
  private var check: MergeCheck?
  /// The results for the heads of the open pull requests.
  private var entries: [CommitID: Entry] = [:]
  private var failures: CheckFailures = .init()
  private let list: PullRequestList
  /// The time of the last listing or webhook. The next round needs a later listing.
  private var knownAt: ContinuousClock.Instant = .now

  /// Returns a checker for each commit status of a remote source. A local repository has no pull requests.
  static func all(
    of file: DaemonFile, _ followed: [FollowedSource], reportingTo health: [DeliveryHealth],
    in directory: String, logger: Logger
  ) throws -> [PullRequestChecker] {
    var lists: [[String]: PullRequestList] = [:]
    return try health.enumerated().compactMap { index, health in
      let destination: FeedbackDestination = health.destination
      guard destination.pullRequests != .none, case .status(let address, _) = destination.address,
        let source = file.sources.first(where: { $0.name == destination.source }),
        let running: FollowedSource = followed.first(where: { $0.name == source.name }),
        try GitRemote(source.url) != nil
      else { return nil }
      let identity: [String] = [
        address.api, address.repository, destination.githubApp?.keyFile ?? destination.secretFile,
      ]
      let list: PullRequestList = lists[identity] ?? PullRequestList()
      lists[identity] = list
      return PullRequestChecker(
        of: source, reportingTo: health, trusting: file.signers, beside: running, list: list,
        in: "\(directory)/pull-requests/\(source.name)-\(index)", logger: logger)
    }
  }

  private init?(
    of source: DaemonFile.Source, reportingTo health: DeliveryHealth,
    trusting signers: TrustedSigners, beside running: FollowedSource, list: PullRequestList,
    in directory: String, logger: Logger
  ) {
    guard case .status(let address, let context) = health.destination.address else {
      return nil
    }
    var logger: Logger = logger
    logger[metadataKey: "source"] = "\(source.name)"
    self.source = source
    self.health = health
    destination = health.destination
    self.address = address
    self.context = context
    self.signers = signers
    presence = running.figures.presence
    secrets = running.secrets
    reviewCache = running.reviewCache
    self.directory = directory
    self.list = list
    self.logger = logger
  }

  /// Polls at the source's interval and after each webhook, until the task is cancelled.
  func run(_ client: ConfigClient) async {
    var backoff: Backoff = Limits.backoff
    while !Task.isCancelled {
      var pause: Duration = Limits.spacing
      var isIdle: Bool = false
      do {
        let condition: ReconcilerCondition = presence.current.condition
        if condition.isActive, let name: String = condition.entitledSource {
          isIdle = try await round(of: name, in: client)
        } else {
          // The active reconciler may replace these statuses.
          (entries, failures) = ([:], .init())
        }
        if backoff.failures > 0 { logger.notice("pull request validation recovered") }
        backoff.reset()
        health.note(pullRequestRound: failures.outcome)
      } catch {
        let reported: String? = health.failure?.reason
        health.note(pullRequestRound: RequestSender.Outcome(failingWith: error))
        if backoff.failures == 0 || health.failure?.reason != reported, !Task.isCancelled {
          logger.warning(
            "can't validate pull requests; retrying. To disable this, use --status-pull-requests none",
            metadata: ["error": "\(error)"])
        }
        await list.pause(for: ForgeClient.pauseOfAllRequests(after: error) ?? .zero)
        pause = max(backoff.next(), await list.remainingPause)
      }
      check?.clone.repository.closeFiles()
      do { try await Task.sleep(for: pause) } catch { return }
      let rest = min(
        source.interval - pause, failures.nextRetry.map { $0 - .now } ?? source.interval)
      guard isIdle, rest > .zero else { continue }
      let rings = await doorbell.wait(atMost: rest, on: ContinuousClock())
      if !rings.isEmpty { knownAt = .now }
    }
  }

  /// Brings the statuses up to date.
  ///
  /// - Returns: false if pull requests are left for the next round.
  private func round(of name: String, in client: ConfigClient) async throws -> Bool {
    let records = RecordReader(EtcdRecordStore(client, reading: .linearizable))
    let forge = ForgeClient(
      address, token: try await destination.token(),
      by: try RequestSender(authorities: destination.authoritiesFile))
    let listing: PullRequestList.Listing = try await list.listing(
      after: max(knownAt, .now - source.interval), from: forge)
    knownAt = listing.startedAt
    let open: [OpenPullRequest] = listing.requests
    guard !open.isEmpty else {
      (entries, failures) = ([:], .init())
      return true
    }
    var check: MergeCheck = try openCheck()
    let branch: String = try await check.clone.branch(named: source.branch)
    let requests: [OpenPullRequest] = open.filter { $0.base == branch || $0.stackBase == branch }
    // The store is read first, so that the fetch includes its commit.
    var facts: SourceFacts?
    if let status: SourceStatus = try await records.status(of: name) {
      facts = try await SourceFacts(of: status, in: records)
      facts?.ownRollout = source.rollout.options.settings
    }
    var base = Base(
      tip: try await check.clone.fetch(following: source.branch).tip, facts: facts)
    base.freeze = facts?.live.flatMap { check.freeze(declaredBy: $0.commit) }
    let provider: ReviewProvider = provider(in: check.clone, of: branch, at: base.tip)
    check.reviews = .from(provider)
    // GitLab accepts no status for a fork's commit.
    let heads: [ProposedHead] = ProposedHead.all(
      of: requests, into: branch, tips: try await check.clone.branchTips(),
      includingForks: destination.pullRequests == .all && address.kind != .gitlab)
    let current: Set<CommitID> = Set(heads.map(\.commit))
    entries = entries.filter { current.contains($0.key) }
    failures.keep(current)
    await reviews.keep(requests, heads: current)
    var budget: Int = Limits.validationsPerRound
    // Heads without a status come first, so that a busy branch can't starve them.
    for head in heads.filter({ entries[$0.commit] == nil })
      + heads.filter({ entries[$0.commit] != nil })
    {
      base.title = head.own.first?.title
      if needsValidation(head.commit, on: base) {
        guard budget > 0 else { return false }
        budget -= 1
        try await validate(head, on: base, with: check) { [secrets] in
          await secrets.keyIDs(of: name, beside: client)
        } consumers: {
          try await client.readableReports(user: nil, consistency: .linearizable).consumers ?? []
        }
      }
      guard failures.isDue(head.commit, at: .now) else { continue }
      do {
        try await update(head, into: branch, at: forge, provider, with: check)
        failures.noteSuccess(of: head.commit)
      } catch {
        try await note(error, of: head.commit)
      }
    }
    return true
  }

  /// Gives a validated head the status that its reviews allow.
  private func update(
    _ head: ProposedHead, into branch: String, at forge: ForgeClient, _ provider: ReviewProvider,
    with check: MergeCheck
  ) async throws {
    guard let result = entries[head.commit]?.result else { return }
    var status = result.status
    var failure: (any Error)?
    do {
      status = try await reviews.status(
        of: head.commit, in: head.requests, into: branch, after: result, asking: forge, provider)
    } catch let error where !Task.isCancelled && ForgeClient.pauseOfAllRequests(after: error) == nil
    {
      // An earlier success must not outlast reviews that are unknown.
      var wait = MissingReview(for: result.review?.needs ?? [], opener: head.requests.first?.opener)
      wait.remarks = ["reading the approvals failed; see the reconciler's log"]
      (status, failure) = (result.pending(for: wait), error)
    }
    if entries[head.commit]?.status != status {
      entries[head.commit]?.status = status
      entries[head.commit]?.pipelineRetry = nil
    }
    let numbers = head.own.map(\.number)
    try await readPipelines(of: head.commit, in: numbers, from: forge)
    try await deliver(head.commit, of: numbers, to: forge, with: check)
    if let failure { throw failure }
  }

  /// Records the error of one head. It ends the round only if the provider has asked for a pause.
  private func note(_ error: any Error, of head: CommitID) async throws {
    let pause = await list.remainingPause
    guard !Task.isCancelled, pause == .zero, ForgeClient.pauseOfAllRequests(after: error) == nil
    else { throw error }
    guard failures.note(error, of: head, at: .now) else { return }
    logger.warning(
      "can't check a pull request; retrying", metadata: ["commit": "\(head)", "error": "\(error)"])
  }

  /// Notices a new pipeline at GitLab, which lacks the status that holds its merge request.
  private func readPipelines(of head: CommitID, in numbers: [Int], from forge: ForgeClient)
    async throws
  {
    guard address.kind == .gitlab, let entry = entries[head], entry.status.state != .success,
      entry.pipelines.map({ .now > $0.readAt + Limits.pipelineSpacing * entries.count }) ?? true
    else { return }
    let ids = try await forge.headPipelines(ofMergeRequests: numbers)
    entries[head]?.pipelines = (ids, .now)
    guard ids != entry.pipelines?.ids else { return }
    entries[head]?.delivered = nil
    entries[head]?.pipelineRetry = nil
  }

  private func provider(in clone: BranchClone, of branch: String, at tip: CommitID)
    -> ReviewProvider
  {
    var provider = ReviewProvider(
      ProviderReviews(
        of: clone.repository, mirror: clone.mirror, following: branch, tip: { tip },
        connect: destination.reviewClient), cache: reviewCache, clock: .system)
    provider.branchTip = tip
    return provider
  }

  private func openCheck() throws -> MergeCheck {
    let opened: MergeCheck =
      try check
      ?? MergeCheck(
        clone: BranchClone(
          of: source.url, with: source.credentials, in: directory, directory: source.directory),
        context: context, signers: signers, requiresSignatures: source.requiresSignatures,
        cache: CompileCache().publishing(only: source.scope.only), isGitHub: address.kind == .github
      )
    check = opened
    return opened
  }

  private func needsValidation(_ head: CommitID, on base: Base) -> Bool {
    guard let entry: Entry = entries[head], entry.base == base else { return true }
    return entry.mayRecover && .now > entry.validatedAt + Limits.retryDelay
  }

  private func validate(
    _ proposed: ProposedHead, on base: Base, with check: MergeCheck,
    keyIDs: () async -> Set<UInt64>?, consumers: () async throws -> [ConsumerRecord]
  ) async throws {
    let head: CommitID = proposed.commit
    let repository: GitRepository = check.clone.repository
    var result: MergeCheck.Result
    var dependsOnKeys: Bool = false
    var dependsOnConsumers: Bool = false
    do {
      if proposed.isInFork {
        try await check.clone.fetchHead(of: proposed.requests[0])
        // The provider updates the reference some time after a push.
        guard try repository.holds(head) else { return }
      }
      // The earlier entries of a merge queue have their own reviews and statuses.
      let target: CommitID? = try proposed.queueBase.flatMap { queued in
        try repository.holds(queued) && repository.isAncestor(base.tip, of: queued) ? queued : nil
      }
      result = try await check.result(
        of: head, titled: base.title, into: target ?? base.tip, given: base.facts
      ) {
        dependsOnKeys = true
        return await keyIDs()
      } consumers: {
        dependsOnConsumers = true
        return try await consumers()
      }
    } catch {
      try Task.checkCancellation()
      // The error may name files of this machine, and the status may be public.
      result = MergeCheck.Result(
        status: CommitStatus(
          .error, context: context, description: "can't be validated; see the reconciler's log"))
      if entries[head]?.status != result.status {
        logger.warning(
          "can't validate a pull request", metadata: ["commit": "\(head)", "error": "\(error)"])
      }
    }
    let state: CommitStatus.State = result.status.state
    let previous: Entry? = entries[head]
    await reviews.forget(head)
    entries[head] = Entry(
      base: base, result: result, status: previous?.status ?? result.status, validatedAt: .now,
      mayRecover: state == .error || dependsOnConsumers
        || state == .failure && (dependsOnKeys || result.dependsOnProvider),
      delivered: previous?.delivered, pipelineRetry: previous?.pipelineRetry,
      pipelines: previous?.pipelines)
  }

  /// Sends a status unless the provider has it.
  private func deliver(
    _ head: CommitID, of numbers: [Int], to forge: ForgeClient, with check: MergeCheck
  ) async throws {
    guard let entry: Entry = entries[head], entry.delivered != entry.status,
      entry.rejectedAt.map({ .now > $0 + Limits.retryDelay }) ?? true,
      entry.pipelineRetry.map({ .now > $0.due }) ?? true
    else { return }
    // Once the branch contains the commit, its status says whether it is live. A fast-forward may
    // have happened during the validation.
    let tip: CommitID = try await check.clone.fetch(following: source.branch).tip
    guard try !check.clone.repository.isAncestor(head, of: tip) else {
      entries[head]?.delivered = entry.status
      return
    }
    guard
      let outcome = try await forge.set(
        entry.status, of: head, inPullRequests: numbers, replacing: entry.delivered)
    else {
      if entry.pipelineRetry == nil {
        logger.info(
          "a merge request gets its status once it has a pipeline", metadata: ["commit": "\(head)"])
      }
      var backoff: Backoff = entry.pipelineRetry?.backoff ?? Limits.pipelineBackoff
      let delay: Duration = backoff.next()
      entries[head]?.pipelineRetry = (.now + delay, backoff)
      return
    }
    // An outage counts against the round, which recovers even if the pull request is closed meanwhile.
    if case .failed(let reason, let retryAfter) = outcome {
      await list.pause(for: retryAfter ?? .zero)
      throw DaemonError(reason)
    }
    health.note(delivery: outcome)
    switch outcome {
    case .delivered:
      entries[head]?.delivered = entry.status
    case .denied(let reason, isRetried: true), .failed(let reason, _): throw DaemonError(reason)
    case .refused(let reason), .denied(let reason, isRetried: false):
      entries[head]?.rejectedAt = .now
      guard entry.rejectedAt == nil else { return }
      logger.error(
        "the Git provider rejected the status of a pull request",
        metadata: ["commit": "\(head)", "reason": "\(reason)"])
    }
  }
}
