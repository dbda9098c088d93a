import ArgumentParser
import ConfigSyncClient
import Foundation
import GitSource
import RecordModel
import Records

extension HistoryPoint {
  /// Reads an argument. A time without a zone is local time, as in Git.
  init(_ text: String) {
    self.init(text, now: Int64(Date().timeIntervalSince1970)) { seconds in
      var time = time_t(seconds)
      var fields = tm()
      localtime_r(&time, &fields)
      return Int64(fields.tm_gmtoff)
    }
  }

  /// Returns the commit that a name has in a clone; nil if there is no clone, or it lacks the name.
  static func commit(named name: String, in options: RepositoryOptions? = nil) -> CommitID? {
    guard
      let repository = try? GitRepository(
        options?.repo ?? environment("REPO", "."), directory: options?.path ?? .root)
    else { return nil }
    return try? DirectoryHistory(of: repository).nearest(to: repository.resolve(name))
  }

  static func unknown(_ name: String) -> CommandFailure {
    CommandFailure(
      .unknown,
      "'\(printableLine(name))' is not a revision, a commit ID, a name in the current Git repository, "
        + "or a time such as \(TimeInput.examples)")
  }
}

extension ConfigClient {
  /// Returns the revision of a point in history. Outside a clone, `HEAD` is the latest applied commit.
  ///
  /// - Parameter source: the source whose records decide; nil for all.
  /// - Throws: `CommandFailure` if the store has no such point.
  func revision(named name: String, of source: String? = nil, in clone: RepositoryOptions? = nil)
    async throws -> Int64
  {
    switch HistoryPoint(name) {
    case .revision(let number):
      if name.count >= HistoryPoint.shortestCommitID,
        try await !records().commits(startingWith: name).isEmpty
      {
        return try await revision(ofCommit: name, of: source)
      }
      guard number > 0 else { throw CommandFailure(.unknown, "revisions start at 1") }
      return number
    case .commit(let prefix): return try await revision(ofCommit: prefix, of: source)
    case .time(let time):
      let when: String = timestamp(secondsSince1970: time.seconds.lowerBound)
      guard let revision: Int64 = try await moment(at: time.seconds.lowerBound, of: source).last
      else {
        throw CommandFailure(.no, "no commit had been applied by \(when)")
      }
      printError("configsync: the last revision that a source wrote by \(when) is \(revision)")
      return revision
    case .name:
      if let commit: CommitID = HistoryPoint.commit(named: name, in: clone) {
        return try await revision(ofCommit: commit.text, of: source)
      }
      guard name == "HEAD",
        let latest = try await records().latestCommits(1, of: source).commits.first
      else { throw HistoryPoint.unknown(name) }
      return latest.revision
    }
  }

  /// Returns the first revision of a range that starts at a point in history.
  func firstRevision(since name: String, of source: String? = nil) async throws -> Int64 {
    guard case .time(let time) = HistoryPoint(name) else {
      return try await revision(named: name, of: source)
    }
    return (try await moment(at: time.seconds.lowerBound - 1, of: source).last ?? 0) + 1
  }

  /// Returns the last revision of a range that ends at a point in history.
  func lastRevision(until name: String, of source: String? = nil) async throws -> Int64 {
    guard case .time(let time) = HistoryPoint(name) else {
      return try await revision(named: name, of: source)
    }
    return try await moment(at: time.seconds.upperBound, of: source).last ?? 0
  }

  func moment(at seconds: Int64, of source: String?) async throws -> RecordReader.Moment {
    let sources: [String] = if let source { [source] } else { try await records().sources() }
    return try await records().moment(at: seconds, of: sources)
  }

  private func revision(ofCommit name: String, of source: String?) async throws -> Int64 {
    let found: [AppliedCommit] = try await records().commits(startingWith: name).filter {
      $0.source == source ?? $0.source
    }
    // Several sources of one repository may have applied the commit. It is complete with the last.
    let count: Int = Set(found.map(\.record.facts.commit)).count
    if count == 1 { return found[0].revision }
    guard count == 0 else {
      throw CommandFailure(.unknown, "'\(name)' is ambiguous: it matches \(count) commits")
    }
    switch name.count < HistoryPoint.shortestCommitID
      ? .pending : try await records().fate(ofCommit: name)
    {
    case .staged, .queued, .rolloutFailed:
      throw CommandFailure(
        .no,
        "commit '\(name)' has not passed its rollout, so it has no revision: see 'configsync rollout status'"
      )
    case .refused:
      throw CommandFailure(
        .no, "commit '\(name)' was refused, so it has no revision: see 'configsync show \(name)'")
    default:
      throw CommandFailure(
        .no,
        "the store has no record of commit '\(name)'. It has not been applied yet, or its changes "
          + "may have gone live with a later commit: 'configsync log' lists the applied ones")
    }
  }
}

extension GitRepository {
  /// Returns a name that Git can resolve. For a revision or a time, the cluster is asked for the
  /// commit that was live then. A branch or tag of the same name takes precedence.
  func gitName(of name: String?, in cluster: ClusterOptions? = nil, source: String? = nil)
    async throws -> String?
  {
    guard let name, name.contains(where: \.isNumber) || (try? resolve(name)) == nil,
      reference(named: name) == nil
    else { return name }
    switch HistoryPoint(name) {
    case .commit, .name: return name
    case .revision where name.hasPrefix("0") || (try? resolve(name)) != nil: return name
    case .revision, .time: break
    }
    return try await (cluster ?? ClusterOptions.parse([])).withReadingClient { [self] client in
      let records: RecordReader = client.records()
      let revision: Int64 = try await client.revision(named: name, of: source)
      guard
        try await revision
          <= client.range(.key(Array(ReservedKeys.head(of: source ?? "").utf8))).revision
      else { throw HistoryPoint.unknown(name) }
      var found: Set<CommitID> = []
      let sources: [String] = if let source { [source] } else { try await records.sources() }
      for source in sources {
        guard let commit: CommitID = try await records.commit(before: revision + 1, of: source),
          try await records.commit(commit, of: source)?.record.directory == directory.path,
          try sources.count == 1 || holds(commit)
        else { continue }
        found.insert(commit)
      }
      guard found.count == 1, let commit: CommitID = found.first else {
        throw CommandFailure(
          .unknown,
          "\(found.count) commits of this clone were live at revision \(revision): pull, check --path, "
            + "or name a commit from 'configsync log --until \(revision)'")
      }
      return commit.text
    }
  }
}
