import Compiler
import Daemon
import GitSource
import Operations
import RecordModel
import Records

extension SetCommand {
  /// The most pushes of one change. Each one that loses a race is planned again, on top of the winner.
  private static let pushAttempts: Int = 20
  private static let mergePollInterval: Duration = .seconds(2)
  private static let committerCodes: [DiagnosticCode] = [
    .ownerDenied, .signatureMissing, .signatureUntrusted,
  ]

  /// Makes the edit on top of the remote's branch, and pushes or proposes it.
  func publish() async throws {
    let name: String = request.assignments[0].key
    let site: Delivery.Site = try await delivery.locate { _ in
      Delivery.Clues(key: ConfigPath(key: name.hasPrefix("/") ? name : "/" + name))
    }
    try await requireKnownBranch(at: site)
    let cache = CompileCache()
    var remote: Delivery.Destination = try await delivery.destination(at: site)
    for _ in 0..<Self.pushAttempts {
      let edit: KeyEdit = try await edit(
        site.repository.sourceTree(at: remote.tip.text), of: site.repository, cache: cache)
      var report = SetReport(edit, in: site.repository.directory, form: form, style: color.style())
      report.coverage = await delivery.coverage(
        of: edit.files.isEmpty ? edit.keys : edit.diff.changes.map(\.key), at: site)
      report.source = (report.coverage?.sources.first ?? site.status)?.name
      guard !edit.files.isEmpty else {
        guard flags.wait, !dryRun else {
          return try report.finish("nothing to change: '\(remote.branch)' has these values")
        }
        if report.coverage?.warning != nil { report.printChanges() }
        return try await follow(
          remote.tip, at: delivery.location(of: remote, at: site), of: site, cache: cache,
          in: &report)
      }
      let commit: CommitID = try await commit(
        edit, onto: remote.tip, in: site.repository,
        caches: (report.coverage?.filters ?? [.all]).map(cache.publishing(only:)))
      var location: DeliveryProgress.Location = delivery.location(of: remote, at: site)
      if dryRun {
        report.printChanges()
        return try report.finish("dry run: nothing was changed")
      } else if let provider: ForgeKind = flags.pullRequest {
        let (url, isNew) = try await delivery.propose(
          site.repository.facts(of: commit),
          purpose: edit.purpose, to: remote,
          at: provider)
        location = .pullRequest(url: url)
        report.pullRequest = url
        report.commit = isNew ? commit : nil
      } else if let moved: Delivery.Destination = try await delivery.push(
        commit, to: remote, at: site)
      {
        remote = moved
        continue
      } else {
        report.commit = commit
        report.pushedTo = remote.branch
      }
      report.printChanges()
      return try await follow(commit, at: location, of: site, cache: cache, in: &report)
    }
    throw CommandFailure(
      .unknown,
      "nothing was written: '\(printableLine(remote.branch))' got other commits during all \(Self.pushAttempts) attempts; retry"
    )
  }

  /// Without a source, a checked-out branch other than the default one may be a feature branch, or the followed one.
  private func requireKnownBranch(at site: Delivery.Site) async throws {
    guard flags.branch == nil, site.status?.branch == nil, site.clone == nil,
      let current: String = site.repository.upstreamBranch,
      // If the remote can't be reached, the next fetch reports that.
      let usual: String = try? await site.repository.fetch(branch: "HEAD").name, usual != current
    else { return }
    throw CommandFailure(
      .unknown,
      printableLine(
        "nothing was written: no cluster has named the branch that the source follows. Pass --branch \(usual) or --branch \(current)"
      ))
  }

  /// Writes a commit that no branch has, and validates it as the reconciler or the pull request's check would.
  ///
  /// - Parameter caches: the cache of each source that has to accept the commit.
  private func commit(
    _ edit: KeyEdit, onto tip: CommitID, in repository: GitRepository, caches: [CompileCache]
  ) async throws -> CommitID {
    let commit: CommitID = try await repository.writeCommit(
      tree: repository.writeTree(edit.tree, onto: tip), parent: tip,
      message: edit.message(reason: message))
    for cache in caches {
      var compilation: Compilation = try await JudgedTree(of: commit.text, in: repository, cache)
        .compilation
      // Whoever merges a pull request may own the keys, and signs the merge.
      if flags.pullRequest != nil,
        compilation.diagnostics.allSatisfy({
          $0.severity != .error || Self.committerCodes.contains($0.code)
        })
      {
        compilation.keySpace = edit.after.keySpace
      }
      try check(compilation, of: edit, in: repository)
    }
    return commit
  }

  /// Ends the report with whether the change is live, after waiting for that if the user wants to.
  private func follow(
    _ commit: CommitID, at location: DeliveryProgress.Location, of site: Delivery.Site,
    cache: CompileCache, in report: inout SetReport
  ) async throws {
    let sources: [SourceStatus] = report.coverage?.sources ?? []
    guard site.status == nil || !sources.isEmpty else {
      try report.finish("not confirmed: no source in this cluster is known to publish these keys")
      if flags.wait { throw CommandFailure(.unknown, "") }
      return
    }
    let slowest: SourceStatus? =
      sources.first { $0.reconciler == nil } ?? sources.first { $0.state != nil } ?? sources.first
    let progress = DeliveryProgress(of: delivery.noun, commit, at: location, source: slowest)
    guard progress.canGoLive, flags.wait || form.isInteractive && report.pushed else {
      let isOnItsWay: Bool = progress.canGoLive && report.pushed && slowest?.state == nil
      try report.finish(
        isOnItsWay
          ? "not live yet: follow it with 'configsync wait \(commit.short)'" : progress.summary)
      if flags.wait { throw CommandFailure(site.status == nil ? .unknown : .no, "") }
      return
    }
    let deadline: ContinuousClock.Instant = .now + Delivery.waitTimeout
    var carrier: CommitID = commit
    if let url: String = report.pullRequest {
      printError("configsync: waiting for the merge of \(url)")
      guard let merge: CommitID = try await merge(at: site, until: deadline, cache: cache) else {
        try report.finish(progress.summary)
        throw CommandFailure(.unknown, "")
      }
      carrier = merge
    }
    let own: CommitID = try DirectoryHistory(of: site.repository).nearest(to: carrier)
    var last: (source: String, fate: CommitFate)?
    do {
      last = try await delivery.fate(of: own, in: sources, until: deadline)
    } catch {
      printError("configsync: can't follow the change: \(error)")
    }
    let fate: CommitFate = last?.fate ?? .pending
    let place: String? = sources.count > 1 ? last.map { " (source \($0.source))" } : nil
    report.revision = fate.revision
    try report.finish(fate.summary(ofChange: own) + (place ?? ""))
    if flags.wait, fate.revision == nil {
      throw CommandFailure(fate == .pending || .now >= deadline ? .unknown : .no, "")
    }
  }

  /// Returns the first tip of the branch that has the values, since a squash or rebase gives the commit another ID.
  private func merge(
    at site: Delivery.Site, until deadline: ContinuousClock.Instant, cache: CompileCache
  ) async throws -> CommitID? {
    while .now < deadline {
      try await Task.sleep(for: Self.mergePollInterval)
      // A failed fetch is repeated, and a tip that refuses the edit lacks the values.
      guard let tip: CommitID = try? await delivery.refetched(at: site).tip,
        let edit: KeyEdit = try? KeyEdit(request, in: site.repository.tree(of: tip), cache: cache)
      else { continue }
      if edit.files.isEmpty, edit.after.keySpace != nil { return tip }
    }
    return nil
  }
}

extension CommitFate {
  /// Unlike that of a rollback, it offers no way around a rollout.
  func summary(ofChange commit: CommitID) -> String {
    let advice: String = "follow it with 'configsync wait \(commit.short)'"
    return switch self {
    case .live(let revision), .superseded(let revision): "live: applied as revision \(revision)"
    case .staged: "not live yet: the change is being rolled out to canaries; " + advice
    case .queued: "not live yet: the change waits behind another commit's rollout; " + advice
    case .pending, .undecided: "not live yet: " + advice
    case .stopped(let reason): "not live yet: \(reason). See 'configsync status'"
    case .refused, .rolloutFailed, .removed, .withdrawn:
      "not live: 'configsync show \(commit.short)' says why"
    }
  }
}
