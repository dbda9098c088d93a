import Compiler
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

extension KeyEditor {
  private static let mergePollInterval: Duration = .seconds(2)

  /// Ends the report with whether the change is live, after waiting for that if the user wants to.
  func follow(
    _ commit: CommitID, at location: DeliveryProgress.Location, on remote: DeliveryBranch,
    of site: Delivery.Site, cache: CompileCache, in report: inout EditReport
  ) async throws {
    let sources: [SourceStatus] = report.coverage?.sources ?? []
    guard site.status == nil || !sources.isEmpty else {
      try report.finish("not confirmed: no source in this cluster is known to publish these keys")
      if flags.wait { throw CommandFailure(.unknown, "") }
      return
    }
    // The branch's latest commit may be held up for reasons that don't concern these keys.
    if report.edit.files.isEmpty, !sources.isEmpty, case .published = location,
      try await readKeys(of: report.edit, in: sources, at: nil) == .live
    {
      return try report.finish(.live, appliedAt: sources.compactMap(\.head?.revision).max())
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
      guard let merge: CommitID = try await merge(on: remote, until: deadline, cache: cache) else {
        try report.finish(progress.summary)
        throw CommandFailure(.unknown, "")
      }
      carrier = merge
    }
    try await wait(
      for: DirectoryHistory(of: site.repository).nearest(to: carrier), in: sources, until: deadline,
      report: &report)
  }

  private func wait(
    for commit: CommitID, in sources: [SourceStatus], until deadline: ContinuousClock.Instant,
    report: inout EditReport
  ) async throws {
    var last: (source: String, fate: CommitFate)?
    var check: LiveCheck.Result?
    do {
      last = try await delivery.fate(of: commit, in: sources, until: deadline)
      if let revision: Int64 = last?.fate.revision {
        // A later commit may have replaced the values since, but they were live.
        check = try await readKeys(
          of: report.edit, in: sources, at: report.edit.files.isEmpty ? nil : revision)
      }
    } catch {
      last = nil
      printError("configsync: can't follow the change: \(error)")
    }
    let fate: CommitFate = last?.fate ?? .pending
    let place: String = sources.count > 1 ? last.map { " (source \($0.source))" } ?? "" : ""
    if let check {
      try report.finish(check, appliedAt: fate.revision, remark: place)
    } else {
      try report.finish(fate.summary(ofChange: commit) + place)
    }
    guard flags.wait, report.revision == nil else { return }
    throw CommandFailure(
      check == nil && (fate == .pending || .now >= deadline) ? .unknown : .no, "")
  }

  /// Compares the named keys with the store, and returns the worst result among the sources.
  ///
  /// - Parameter revision: nil for the latest.
  private func readKeys(of edit: KeyEdit, in sources: [SourceStatus], at revision: Int64?)
    async throws
    -> LiveCheck.Result
  {
    try await cluster.withReadingClient { client in
      var results: [LiveCheck.Result] = []
      for status in sources {
        results.append(
          try await LiveCheck(of: edit, for: status).run(
            at: revision, reading: EtcdConfigTarget(client).items(under:at:)))
      }
      return results.first { $0.doubt != nil } ?? results.first { $0 != .live } ?? .live
    }
  }

  /// Returns the first tip of the branch that has the values, since a squash or rebase gives the commit another ID.
  private func merge(
    on remote: DeliveryBranch, until deadline: ContinuousClock.Instant, cache: CompileCache
  )
    async throws -> CommitID?
  {
    var request: KeyRequest = request
    request.isRepeated = true
    while .now < deadline {
      try await Task.sleep(for: Self.mergePollInterval)
      // A failed fetch is repeated, and a tip that refuses the edit lacks the values.
      guard let tip: CommitID = try? await remote.refetched().tip,
        let edit: KeyEdit = try? KeyEdit(
          request, in: remote.repository.tree(of: tip), cache: cache, sealer: sealer)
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
    case .live(let revision), .superseded(let revision): "applied as revision \(revision)"
    case .staged: "not live yet: the change is being rolled out to canaries; " + advice
    case .queued: "not live yet: the change waits behind another commit's rollout; " + advice
    case .pending, .undecided: "not live yet: " + advice
    case .stopped(let reason): "not live yet: \(reason). See 'configsync status'"
    case .refused, .rolloutFailed, .removed, .withdrawn:
      "not live: 'configsync show \(commit.short)' says why"
    }
  }
}
