import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

extension KeyEditor {
  /// The most pushes of one change. Each one that loses a race is planned again, on top of the winner.
  private static let pushAttempts: Int = 20
  private static let committerCodes: [DiagnosticCode] = [
    .ownerDenied, .signatureMissing, .signatureUntrusted,
  ]

  /// Makes the edit on top of the remote's branch, and pushes or proposes it.
  func publish() async throws {
    let name: String = request.assignments[0].key
    let site: Delivery.Site = try await delivery.locate { _ in
      Delivery.Clues(key: ConfigPath(key: name.hasPrefix("/") ? name : "/" + name))
    }
    let cache = CompileCache(for: .review)
    var remote: DeliveryBranch = try await delivery.destination(at: site)
    if site.status?.isContained(in: remote.tip, of: site.repository) == false {
      try await delivery.completeHistory(of: remote)
    }
    let firstTip: CommitID = remote.tip
    for _ in 0..<Self.pushAttempts {
      let edit: KeyEdit = try await edit(
        site.repository.sourceTree(at: remote.tip.text), of: site.repository, cache: cache)
      try checkLists(of: edit, at: site, firstTip: firstTip)
      var report: EditReport = report(of: edit, in: site.repository)
      report.coverage = await delivery.coverage(
        of: edit.diff.changes.isEmpty ? edit.keys : edit.diff.changes.map(\.key), at: site)
      report.source = (report.coverage?.sources.first ?? site.status)?.name
      var location: DeliveryProgress.Location = delivery.location(of: remote, at: site)
      guard !edit.files.isEmpty else {
        if !edit.warnings.isEmpty || flags.wait && report.coverage?.warning != nil {
          report.printChanges()
        }
        guard flags.wait, !dryRun else {
          return try report.finish("nothing to change: '\(remote.name)' has these values")
        }
        return try await follow(
          remote.tip, at: location, on: remote, of: site, cache: cache, in: &report)
      }
      let commit: CommitID = try await site.repository.writeCommit(
        tree: site.repository.writeTree(edit.tree, onto: remote.tip), parent: remote.tip,
        message: edit.message(with: message))
      report.forecasts = try await validate(commit, of: report, at: site, on: remote, cache: cache)
      if dryRun {
        report.printChanges()
        return try report.finish("dry run: nothing was changed")
      } else if let provider: ForgeKind = flags.pullRequest {
        let (url, isNew) = try await delivery.propose(
          site.repository.facts(of: commit), purpose: edit.purpose, to: remote, at: provider)
        location = .pullRequest(url: url)
        report.pullRequest = url
        report.commit = isNew ? commit : nil
      } else if let moved: DeliveryBranch = try await delivery.push(commit, to: remote) {
        remote = moved
        continue
      } else {
        report.commit = commit
        report.pushedTo = remote.name
      }
      report.printChanges()
      return try await follow(commit, at: location, on: remote, of: site, cache: cache, in: &report)
    }
    throw CommandFailure(
      .unknown,
      "nothing was written: '\(printableLine(remote.name))' got other commits during all \(Self.pushAttempts) attempts; retry"
    )
  }

  /// A list is given as a whole, so one that others have changed meanwhile would lose their items.
  ///
  /// - Parameter firstTip: the remote's commit when the command started, which stands in for a missing checkout.
  private func checkLists(of edit: KeyEdit, at site: Delivery.Site, firstTip: CommitID) throws {
    let repository: GitRepository = site.repository
    let unseen: [ConfigPath] = try edit.unseenLists {
      // A checkout may have no commit yet, or no history in common with the remote.
      guard site.clone == nil, !repository.isBare, let head: CommitID = try? repository.resolve()
      else { return [try repository.tree(of: firstTip)] }
      let base: CommitID? = try? repository.mergeBase(of: head, and: firstTip)
      return try [head, base].compactMap(\.self).map { try repository.tree(of: $0) }
    }
    guard !unseen.isEmpty else { return }
    throw CommandFailure(
      .no,
      printableLine(
        "nothing was written: the remote has a newer version of the list \(shortList(of: unseen.map(\.text))). Run 'git pull', and give the list again with its changes"
      ))
  }

  /// Validates a commit as each source that has to accept it would.
  ///
  /// - Returns: the forecasts of the sources whose live commit the branch contains.
  private func validate(
    _ commit: CommitID, of report: EditReport, at site: Delivery.Site, on remote: DeliveryBranch,
    cache: CompileCache
  ) async throws -> [ChangeForecast] {
    let (edit, repository) = (report.edit, remote.repository)
    var forecasts: [ChangeForecast] = []
    var unchecked: [KeyFilter] = report.coverage?.filters ?? [.all]
    for status in report.coverage?.sources ?? [] {
      let forecast: ChangeForecast? = try await cluster.withReadingClient { client in
        try await ChangeForecast(
          of: commit, changing: edit.changedFields,
          for: StoredSource(status: status, records: client.records()), in: repository,
          clock: .system,
          cache: cache)
      }
      guard let forecast else { continue }
      forecasts.append(forecast)
      unchecked.removeAll { $0 == status.scope.only }
    }
    var results: [Compilation] = forecasts.map(\.compilation)
    for filter in unchecked {
      results.append(
        try await JudgedTree(of: commit.text, in: repository, cache.publishing(only: filter))
          .compilation)
    }
    for result in results {
      // Whoever merges a pull request may own the keys, and signs the merge.
      let isUpToMerger: Bool =
        flags.pullRequest != nil
        && result.diagnostics.allSatisfy {
          $0.severity != .error || Self.committerCodes.contains($0.code)
        }
      if !isUpToMerger { try check(result, of: edit, in: repository) }
    }
    for forecast in forecasts { try forecast.checkRejections() }
    for peer in await delivery.forecastsOfPeers(for: commit, at: site, cache: cache) {
      try peer.checkRejections()
    }
    return forecasts
  }
}
