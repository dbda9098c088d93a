package import RecordModel

/// Turns a number, a commit, a Git name or a time into a revision, for all commands and the console.
package struct HistoryResolver {
  package enum Failure: Error, Equatable {
    case unknownName(String)
    case notPositive
    case ambiguous(String, count: Int)
    /// No source had applied a commit by this time.
    case tooEarly(time: String)
    /// A restore has lost the records between this revision and the time.
    case inGap(after: Int64)
    case notApplied(commit: String, outcome: SourceOutcome)
    case otherSource(revision: Int64, source: String)
  }

  /// The meaning of a commit that has two revisions: one in which it went first, and a later one with its ancestors.
  package enum Aspect: Sendable {
    /// The keys of the commit, as in Git. That is the later revision, if there is one.
    case state
    /// The change that the commit makes, which is in the revision that went first.
    case change
  }

  /// A shorter number is most likely a revision, and not worth a search among merged commits.
  private static let searchedDigits: Int = 9

  private let records: RecordReader
  private let source: String?
  private let aspect: Aspect
  private let commitNamed: (String) -> CommitID?

  /// - Parameters:
  ///   - source: the source whose records decide; nil for all.
  ///   - commitNamed: resolves a name in the user's clone. Without one, `HEAD` is the latest commit.
  package init(
    records: RecordReader, source: String?, meaning aspect: Aspect,
    commitNamed: @escaping (String) -> CommitID? = { _ in nil }
  ) {
    self.records = records
    self.source = source
    self.aspect = aspect
    self.commitNamed = commitNamed
  }

  /// Returns the revision of a point.
  package func revision(of point: HistoryPoint) async throws -> Int64 {
    switch point {
    case .revision(let number):
      let digits = String(number)
      if digits.count >= HistoryPoint.shortestCommitID,
        let found: Int64 = try await digits.count < Self.searchedDigits
          ? ownRevision(ofCommit: digits) : revision(ofCommit: digits)
      {
        return found
      }
      guard number > 0 else { throw Failure.notPositive }
      return number
    case .commit(let prefix):
      if let found: Int64 = try await revision(ofCommit: prefix) { return found }
      throw Failure.notApplied(commit: prefix, outcome: try await obstacle(of: prefix))
    case .time(let time):
      let sources: [String] = if let source { [source] } else { try await records.sources() }
      guard
        let last: Int64 = try await records.moment(at: time.seconds.lowerBound, of: sources).last
      else {
        throw Failure.tooEarly(time: timestamp(secondsSince1970: time.seconds.lowerBound))
      }
      if try await records.hasGap(after: last, at: time.seconds.lowerBound, of: sources) {
        throw Failure.inGap(after: last)
      }
      return last
    case .name(let name):
      if let commit: CommitID = commitNamed(name) {
        return try await revision(of: .commit(commit.text))
      }
      guard name == "HEAD",
        let latest = try await records.latestCommits(1, of: source).commits.first
      else { throw Failure.unknownName(name) }
      return latest.revision
    }
  }

  /// Returns a refusal or a rollout that keeps a commit from having a revision; `unseen` if there is none.
  private func obstacle(of commit: String) async throws -> SourceOutcome {
    guard commit.count >= HistoryPoint.shortestCommitID else { return .unseen }
    let sources: [String] = if let source { [source] } else { try await records.sources() }
    for source in sources {
      let outcome: SourceOutcome = try await records.outcome(of: commit, in: source)
      switch outcome {
      case .refused, .rolloutFailed, .staged, .queued: return outcome
      case .unseen, .waiting, .live, .skipped, .rolledBack, .removed, .stopped, .unknown: continue
      }
    }
    return .unseen
  }

  /// Does the same as `revision(of:)`, but refuses a revision that another source wrote.
  package func sourceRevision(of point: HistoryPoint) async throws -> Int64 {
    let revision: Int64 = try await revision(of: point)
    // A team may be allowed to read only the records of its own source.
    if let source, let other: String = try? await records.entries(at: [revision])[revision]?.source,
      other != source
    {
      throw Failure.otherSource(revision: revision, source: other)
    }
    return revision
  }

  /// Returns the revision of a commit, or of the later one that made it live; nil if there is none.
  package func revision(ofCommit prefix: String) async throws -> Int64? {
    if let own: Int64 = try await ownRevision(ofCommit: prefix) { return own }
    guard prefix.count >= HistoryPoint.shortestCommitID else { return nil }
    return try await records.entry(carrying: prefix, of: source)?.revision
  }

  /// Returns the revision that was applied for a commit; nil if it has none of its own.
  package func ownRevision(ofCommit prefix: String) async throws -> Int64? {
    let found: [AppliedCommit] = try await records.commits(startingWith: prefix, of: source)
    let count: Int = Set(found.map(\.record.facts.commit)).count
    guard count <= 1 else { throw Failure.ambiguous(prefix, count: count) }
    // Several sources of one repository may have applied the commit. It is complete with the last.
    let complete = found.first { $0.record.files == nil }
    guard let wentFirst = found.first(where: { $0.record.files?.isAhead == true }) else {
      return complete?.revision
    }
    // A later commit's revision may carry it, but has that commit's values too.
    return aspect == .state ? (complete ?? wentFirst).revision : wentFirst.revision
  }
}

extension HistoryResolver.Failure: CustomStringConvertible {
  /// True if the point is well-formed, and the store does not have it.
  package var isDefinite: Bool {
    switch self {
    case .tooEarly, .notApplied, .otherSource: true
    case .unknownName, .notPositive, .ambiguous, .inGap: false
    }
  }

  package var description: String {
    switch self {
    case .unknownName(let name):
      "'\(oneLine(name))' is not a revision, a commit ID, a name in the current Git repository, "
        + "or a time such as \(TimeInput.examples)"
        + (name.contains(":") && name.contains("/")
          ? ". For a past value, use 'configsync get KEY --rev COMMIT'" : "")
    case .notPositive: "revisions start at 1"
    case .inGap(let revision):
      "the values at that time are unknown: the store was restored from a backup, whose last record is revision \(revision)"
    case .ambiguous(let name, let count): "'\(name)' is ambiguous: it matches \(count) commits"
    case .tooEarly(let time): "no commit had been applied by \(time)"
    case .otherSource(let revision, let source):
      "revision \(revision) belongs to another source, '\(oneLine(source))'. "
        + "'configsync log --source NAME' lists the revisions of one source. If the keys have moved since, name the revision's commit"
    case .notApplied(let name, .staged), .notApplied(let name, .queued),
      .notApplied(let name, .rolloutFailed):
      "commit '\(name)' has not passed its rollout, so it has no revision: see 'configsync rollout status'"
    case .notApplied(let name, .refused):
      "commit '\(name)' was refused, so it has no revision: see 'configsync show \(name)'"
    case .notApplied(let name, _):
      "the store has no record of commit '\(name)'. It has not been applied yet, or its changes "
        + "may have gone live with a later commit: 'configsync log' lists the applied ones"
    }
  }
}
