package import RecordModel
import StoreModel

extension RecordReader {
  /// The place of a revision among those that have changed the keys of a failing program.
  private enum Place {
    /// It is the first after the keys that worked or, if none are known, the last before the failure.
    case cause
    case beforeFailure
    case afterFailure
  }

  /// The most revisions that are searched for another change of a failing program's keys. Beyond them, there is taken to be none.
  private static let searchedWrites: Int = 1_000

  /// Returns a source's verdict on what a commit has done to some keys. All arguments must be of this reader's revision.
  ///
  /// - Parameters:
  ///   - status: a result of `afterRestore`.
  ///   - isAncestor: true if Git shows that the live commit contains this one, which may be older than the source's records.
  ///   - now: seconds since 1970.
  ///   - keepsValues: returns true if Git shows that a later commit still has the values that this one gave the keys.
  package func verdict(
    on commit: CommitID, about keys: [ConfigPath], in status: SourceStatus, isAncestor: Bool,
    given instances: InstanceReports, now: Int64, keepsValues: (CommitID) -> Bool = { _ in false }
  ) async throws -> SourceVerdict {
    let evidence = try await evidence(of: commit.text, in: status, searching: .after(0))
    var outcome = SourceOutcome(evidence, under: keys.map(\.text))
    // The values of a refused commit go live with its repair, and a reference with the later value of its target.
    let isSkipped = if case .skipped = outcome { true } else { false }
    if outcome == .refused || isSkipped, evidence.isCarried,
      let repair = evidence.entry?.writtenCommit,
      repair != commit, keepsValues(repair)
    {
      return try await verdict(
        on: repair, about: keys, in: status, isAncestor: isAncestor, given: instances, now: now)
    }
    if outcome == .unseen, isAncestor {
      var cursor = commits(.newer, than: 0, of: status.name, pageSize: 1)
      if let first = try await cursor.next() { outcome = .live(revision: first.revision) }
    }
    var rejection: RejectionRecord?
    if outcome.appliedRevision == nil, !outcome.isPending {
      let all = try await latestRejections(of: status.name)
      rejection =
        all[commit]
        ?? all.sorted { $0.key.text < $1.key.text }.map(\.value).first {
          $0.includes?.contains(commit) == true
        }
    }
    guard let revision = outcome.liveRevision else {
      return SourceVerdict(outcome, rejection: rejection)
    }
    // Of a merge that `git pull` has made of a revert, only the revert's own changes go first.
    if status.liveFiles?.reverts.contains(commit) == true,
      !keys.allSatisfy({
        evidence.entry?.changedKeys.match(KeySpan(key: Array($0.text.utf8))) == .yes
      })
    {
      return .notYet("went first as a rollback, and the commits that it merges still wait")
    }
    let objection = try await objection(
      to: evidence.entry?.revision ?? revision, of: status.name, about: keys,
      among: instances.reading(keys),
      now: now)
    if let objection { return objection }
    if status.restore?.holdsConsumers == true {
      return .unknown(
        "may have been rolled back since the backup, and the source has yet to catch up")
    }
    return instances.hides(anyOf: keys)
      ? .unknown("is live, but your role doesn't show whether instances have rejected it") : .live
  }

  /// Returns nil if the instances say nothing against a live revision.
  private func objection(
    to revision: Int64, of source: String, about keys: [ConfigPath],
    among instances: InstanceReports, now: Int64
  )
    async throws -> SourceVerdict?
  {
    // These are the problems of the health report, which count even while the program is up again.
    for roster in try await addingCommits(to: instances.rosters, of: [source]) {
      for failure in roster.openFailures(now: now)
      where failure.problem != nil && failure.record.commits?.running?.revision == revision {
        return .harmful(
          "made \(oneLine(failure.instance.name, bytes: HealthLimits.nameBytes)) fail")
      }
    }
    var found: SourceVerdict?
    for complaint in instances.complaints
    where complaint.lastGood ?? 0 < revision && revision <= complaint.failed.upperBound {
      let hasPeer = instances.hasWorkingPeer(of: complaint, at: revision)
      switch try await place(of: revision, in: source, relativeTo: complaint) {
      case .cause where complaint.lastGood != nil || !hasPeer: return .harmful(complaint.text)
      case .afterFailure where !hasPeer:
        // Another value of a key that may have caused the failure has failed, too.
        let first = complaint.failed.lowerBound
        if try await hasChange(
          of: keys.map { KeySpan(key: Array($0.text.utf8)) }, in: source,
          after: complaint.lastGood ?? first - 1,
          through: revision - 1)
        {
          return .harmful(complaint.text)
        }
        found = .notYet("has not run, because instances have been failing since an earlier commit")
      case .cause, .afterFailure, .beforeFailure: continue
      }
    }
    return found
  }

  private func place(
    of revision: Int64, in source: String, relativeTo complaint: InstanceReports.Complaint
  )
    async throws -> Place
  {
    let first = complaint.failed.lowerBound
    guard revision <= first else { return .afterFailure }
    let read = [KeySpan(prefix: complaint.prefix.utf8)]
    if let good = complaint.lastGood {
      return try await hasChange(
        of: read, in: source, after: good, through: revision - 1)
        ? .afterFailure : .cause
    }
    return try await hasChange(of: read, in: source, after: revision, through: first)
      ? .beforeFailure : .cause
  }

  private func hasChange(
    of spans: [KeySpan], in source: String, after start: Int64, through end: Int64
  )
    async throws -> Bool
  {
    var cursor = writes(.newer, than: start, of: source)
    for _ in 0..<Self.searchedWrites where start < end {
      guard let entry = try await cursor.next(), entry.revision <= end else { break }
      if spans.contains(where: { entry.changedKeys.match($0) == .yes }) { return true }
    }
    return false
  }
}
